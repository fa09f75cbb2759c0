"""How many fewer healthy members are declared dead with each of Lifeguard's extensions?

A few members are slow: their messages wait for seconds, as they do when CPU is short, and they blame healthy members
for the replies that they miss. The sweep counts how often a live member is declared dead, and how long a real crash
goes unnoticed, with each extension alone and with all three.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from bench.durations import FromFile
from bench.faults.spec import AnyFault, Crash, SlowLink
from bench.network import Exponential, Lognormal, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.findings import contenders
from bench.sweep.subsets import one_world
from bench.trial import ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

NODES = 24
LOAD_S, CRASH_S, WARM_S = 130.0, 90.0, 10.0
EXTENSIONS: dict[str, dict[str, bool]] = {
    name: {f"lifeguard_{each}": each in chosen for each in ("probe", "suspicion", "buddy")}
    for name, chosen in {
        "SWIM": (),
        "probe": ("probe",),
        "suspicion": ("suspicion",),
        "buddy": ("buddy",),
        "Lifeguard": ("probe", "suspicion", "buddy"),
    }.items()
}


def slowness(slow: int, late_s: float) -> tuple[AnyFault, ...]:
    """Every message to or from a slow member takes that much longer, on average: its queues are never empty."""
    length = nanoseconds(CRASH_S - WARM_S)
    extra = Exponential(nanoseconds(late_s))
    return tuple(
        SlowLink(at=nanoseconds(WARM_S), target=f"n{number + 1}", extra=extra, length=length) for number in range(slow)
    )


def trial(extension: str, slow: int, late_s: float) -> Trial:
    """Slow members for 80 s; then a healthy one crashes among healthy ones."""
    params: dict[str, Any] = {
        "suspicion_mult": 5,
        "suspicion_max_mult": 6,
        "reconnect_s": 5.0,
        **EXTENSIONS[extension],
    }
    return Trial(
        protocol="swim",
        nodes=NODES,
        params=params,
        duration=nanoseconds(LOAD_S),
        liveness=nanoseconds(10),
        invariants=False,
        network=Network(latency=Lognormal(nanoseconds(0.0005), 0.3)),
        service=ServiceTimes(byte=0.0),
        workload=Workload(clients=1, rate=1.0),
        faults=(*slowness(slow, late_s), Crash(at=nanoseconds(CRASH_S + 5), target=f"n{NODES}", down=None)),
    )


# --- what follows ---------------------------------------------------------------------------------------------------


def frame(result: SweepResult) -> pd.DataFrame:
    """Complete trials, with ``healthy``: wrong declarations of members that were well, at whomever."""
    import pandas as pd

    rows = []
    for row in result.rows:
        found = row.result.detection
        if row.result.trial != "complete" or found is None:
            continue
        well = [f"n{number}" for number in range(int(row.point["slow"]) + 1, NODES + 1)]
        healthy = sum(found.mistaken.get(name, 0) for name in well)
        metrics = {"healthy": healthy, "all": found.mistakes, "detection_s": found.detection}
        rows.append({**row.point, **metrics, "runtime": row.result.runtime})
    return pd.DataFrame(rows)


def conclude(result: SweepResult) -> Conclusion:
    """Mistakes per trial with each extension, and with all of them compared with plain SWIM."""
    df = frame(result)
    if df.empty:
        return Conclusion(answer="No complete trial: nothing is known.")
    df = one_world(df).sort_values("extension", key=lambda names: names.map(list(EXTENSIONS).index), kind="stable")
    means = df.groupby("extension")["healthy"].mean()
    swim, whole = means.get("SWIM"), means.get("Lifeguard")
    better = swim is not None and whole is not None and whole < swim
    fewest = contenders(df, "extension", "healthy", how="mean")
    if swim is None or whole is None:
        answer = "Nothing to compare: SWIM and Lifeguard need complete trials, both of them."
    elif not swim:
        answer = "SWIM itself made no mistake about healthy members here: there is nothing to reduce."
    else:
        found = f"healthy members were declared dead {shown(swim)} times per trial with plain SWIM, and "
        found += f"{shown(whole)} times with Lifeguard" if whole else "never with Lifeguard"
        tie = fewest.claim("", "the fewest such mistakes")
        answer = (
            f"{'The extensions help' if better else 'The extensions did not help'}: {found}. "
            f"{tie or 'This counts only members that were not slow themselves.'}"
        )
    columns = {
        "healthy members declared dead per trial": statistic("healthy", how="mean"),
        "trials with such a mistake": share_of("healthy"),
        "slow members declared dead per trial": statistic("of_slow", how="mean"),
        "crash noticed after": statistic("detection_s", "s"),
    }
    table = compared(
        df.assign(of_slow=df["all"] - df["healthy"]),
        "extension",
        columns,
        recommended={"extension": fewest.winner} if fewest.winner else None,
    )
    return Conclusion(answer=answer, table=table, panels=[panel(df)])


def panel(df: pd.DataFrame) -> Panel:
    """Wrong declarations with each extension."""

    def draw() -> Figure:
        from matplotlib.figure import Figure

        from bench.report.plots import style

        with style() as palette:
            figure = Figure(figsize=(5.4, 3.4))
            axes = figure.subplots()
            cases = sorted({(slow, late) for slow, late in zip(df["slow"], df["late_s"], strict=True)})
            for i, (slow, late) in enumerate(cases):
                here = df[(df["slow"] == slow) & (df["late_s"] == late)]
                for j, name in enumerate(EXTENSIONS):
                    values = here[here["extension"] == name]["healthy"]
                    x = j + (i - (len(cases) - 1) / 2) * 0.3
                    label = f"{slow} slow of {NODES}, messages {late:g} s late" if j == 0 else None
                    axes.bar([x], [values.mean()], width=0.26, color=palette[i], alpha=0.6, label=label)
                    axes.scatter([x] * len(values), values, s=14, color=palette[i], zorder=3)
            axes.set_xticks(range(len(EXTENSIONS)), list(EXTENSIONS))
            axes.set_ylabel("healthy members declared dead per trial")
            axes.set_ylim(bottom=0)
            figure.legend(loc="outside upper left", ncols=2, fontsize=8, handlelength=1.0)
            return figure

    return Panel(
        title="Healthy members declared dead, without and with Lifeguard's extensions",
        caption="Bars: means per trial, with 80 s of slow members; dots: trials. Declarations by all members count. "
        "Slow members that others declare dead are not shown.",
        draw=draw,
    )


sweep = Sweep(
    name="lifeguard",
    question="How many fewer healthy members are declared dead with each of Lifeguard's extensions?",
    grid={"extension": list(EXTENSIONS), "slow": [4], "late_s": [10.0, 15.0]},
    trial=trial,
    seeds=5,
    metric="mistakes",
    files={"late_s": FromFile("stall", "mean")},
    conclude=conclude,
    axes={
        "extension": "Which of Lifeguard's extensions are on: SWIM has none and Lifeguard all three. With probe a "
        "member that misses replies probes more patiently, with suspicion the timeout starts long and shrinks as "
        "others confirm, and with buddy a suspect is told that it is suspected.",
        "slow": "Number of slow members among the 24. More of them accuse more healthy members.",
        "late_s": "Mean extra delay of every message to or from a slow member. A delay beyond the suspicion timeout "
        "makes refutations arrive too late.",
    },
    biases=(
        "Each message of a slow member is delayed independently; real CPU starvation delays all of them together.",
        "Slow members that others declare dead are counted separately, because no detector can prevent that.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
