"""How do SWIM's detection, dissemination and load change with the size of the group?

One member is killed. The sweep measures when the first of the others declares it dead, when all know, and how many
messages each member sends. The paper predicts that the first missed probe and the load per member do not depend on the
size, and that dissemination grows with its logarithm.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.faults.spec import Crash
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.subsets import one_world, only
from bench.trial import ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload
from protocols.membership.swim import formulas

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

LOAD_S, CRASH_S = 60.0, 10.0
DIRECT = {
    "suspicion": False,
    "lifeguard_probe": False,
    "lifeguard_suspicion": False,
    "lifeguard_buddy": False,
    "gossip_nodes": 0,
    "push_pull_s": 0.0,
    "reconnect_s": 0.0,
}
"""Bare SWIM as the paper analyses it: who misses a probe is dead, and news ride on probes alone."""
FORMS = {"bare": DIRECT, "memberlist": {}}


def trial(form: str, nodes: int) -> Trial:
    """60 s; one member dies for good at 10 s."""
    return Trial(
        protocol="swim",
        nodes=nodes,
        params=dict(FORMS[form]),
        duration=nanoseconds(LOAD_S),
        liveness=nanoseconds(5),
        invariants=False,
        network=Network(latency=Constant(nanoseconds(0.0005))),
        service=ServiceTimes(byte=0.0),
        workload=Workload(clients=1, rate=1.0),
        faults=(Crash(at=nanoseconds(CRASH_S), target="n2", down=None),),
    )


def expected_first(form: str, nodes: int) -> float:
    """Seconds from the crash to the first declaration: the first probe at random phases, the rest of its period, and
    with suspicion the shortest timeout (as soon as enough members have confirmed)."""
    first = formulas.first_probe(nodes) + 1.0
    return first if form == "bare" else first + formulas.suspicion_min(4, nodes, 1.0)


def conclude(result: SweepResult) -> Conclusion:
    """Medians by size, beside the formulas."""
    df = result.complete()
    if not len(df):
        return Conclusion(answer="No complete trial: nothing is known.")
    df = one_world(df)
    df = df.assign(load=df["messages_server"] / df["nodes"] / LOAD_S)
    rows = df.groupby(["form", "nodes"])[["detection_first_s", "spread_s", "load", "mistakes"]]
    table = rows.agg({"detection_first_s": "mean", "spread_s": "mean", "load": "mean", "mistakes": "sum"}).reset_index()
    details = [
        f"{row['form']}, {row['nodes']} members: declared after {row['detection_first_s']:.2f} s "
        f"(formula {expected_first(row['form'], int(row['nodes'])):.2f}), known to all after {row['spread_s']:.2f} s, "
        f"{row['load']:.2f} messages per member per second, {row['mistakes']:.0f} mistakes."
        for _, row in table.iterrows()
    ]
    sizes = table[table["form"] == table["form"].iloc[-1]]
    small, large = sizes.iloc[0], sizes.iloc[-1]
    name = "bare SWIM" if large["form"] == "bare" else "memberlist's defaults"
    answer = f"With {name}, a group of {large['nodes']:,} knows of a crash after {shown(large['spread_s'], 's')}"
    if len(sizes) > 1:
        answer += f", against {shown(small['spread_s'], 's')} in a group of {small['nodes']:,}"
    columns = {}
    for form in df["form"].unique():
        columns[f"{form}: known to all after"] = only(statistic("spread_s", "s", "mean"), form=form)
        columns[f"{form}: messages per member per second"] = only(statistic("load", how="mean"), form=form)
    return Conclusion(
        answer=f"{answer}. This assumes that no message is lost and no member is slow.",
        table=compared(df, "nodes", columns, heading="members"),
        details=details,
        panels=[panel(df)],
    )


def panel(df: pd.DataFrame) -> Panel:
    """Times and load by size."""

    def draw() -> Figure:
        from matplotlib.figure import Figure

        from bench.report.drawings.theme import INK
        from bench.report.plotting.scales import plain_log
        from bench.report.plotting.style import style

        with style() as palette:
            figure = Figure(figsize=(5.4, 5.6))
            upper, lower = figure.subplots(2, 1, sharex=True, height_ratios=(1.6, 1))
            for i, form in enumerate(FORMS):
                here = df[df["form"] == form]
                if here.empty:
                    continue
                lines = (("detection_first_s", "-", "first declaration"), ("spread_s", "--", "known to all"))
                for metric, line, label in lines:
                    means = here.groupby("nodes")[metric].mean()
                    upper.plot(means.index, means, line, marker="o", ms=4, color=palette[i], label=f"{form}: {label}")
                sizes = sorted(here["nodes"].unique())
                upper.plot(sizes, [expected_first(form, int(n)) for n in sizes], ":", color=INK, linewidth=1,
                           label="predicted first declaration" if i == 0 else None)  # fmt: skip
                load = here.groupby("nodes")["load"].mean()
                lower.plot(load.index, load, marker="o", ms=4, color=palette[i], label=form)
            upper.set_ylabel("time after the crash [s]")
            upper.set_ylim(bottom=0)
            lower.set_ylabel("messages per member\nper second")
            lower.set_ylim(0, 1.15 * df["load"].max())
            plain_log(lower, "x", list(df["nodes"].unique()))
            lower.set_xlabel("members in the group")
            figure.legend(*upper.get_legend_handles_labels(), loc="outside upper left", ncols=2, handlelength=3,
                          fontsize=8)  # fmt: skip
            return figure

    return Panel(
        title="Time until the first declares a crash and until all know, and load, by the size of the group",
        caption="Means over trials. Dotted: first probe at random phases, the rest of its period, and the shortest "
        "suspicion timeout. The load counts all messages between members, those after the 60 s too, so it is a few "
        "percent high.",
        draw=draw,
    )


sweep = Sweep(
    name="swim_scale",
    question="How do SWIM's detection, dissemination and load change with the size of the group?",
    grid={"form": list(FORMS), "nodes": [10, 30, 100, 300, 1000]},
    trial=trial,
    seeds=6,
    metric="detection_first_s",
    conclude=conclude,
    axes={
        "form": "The variant of SWIM: bare declares a member dead after one missed probe and spreads news only on "
        "probes. The variant memberlist adds suspicion, Lifeguard and gossip, with that library's defaults.",
        "nodes": "Number of members. The time for news to spread and memberlist's suspicion timeout grow with its "
        "logarithm.",
    },
    biases=(
        "Every message takes half a millisecond and none is lost. The sweep lifeguard covers slow members.",
        "For 10,000 members, run: bench sweep swim_scale nodes=10000 --seeds 1.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
