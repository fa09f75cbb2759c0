"""For how long do members disagree about who is in the group, under SWIM and with agreed views?

One member crashes. Ten seconds later another may lie for five seconds: it says that a live member is dead, or that the
dead one is alive. The member lists of the honest members are compared at every moment.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from bench.faults.spec import Byzantine, Crash
from bench.metrics.detection import disagreement
from bench.network import Lognormal, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.subsets import one_world
from bench.trial import Result, Trial
from bench.units import listed, nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

    from bench.trial.record import RunRecord

SYSTEMS: dict[str, tuple[str, dict[str, Any]]] = {
    "SWIM": ("swim", {}),
    "quick SWIM": (
        "swim",
        {
            "probe_interval_s": 0.1,
            "probe_timeout_s": 0.05,
            "gossip_interval_s": 0.02,
            "push_pull_s": 3.0,
            "reconnect_s": 3.0,
        },
    ),
    "views": ("views", {}),
}
"""memberlist's defaults for a local network; a tenth of all its times, which notices a crash about as soon as the views
do; agreed views with their defaults."""
LIES = {"nobody lies": "", "the living are dead": "slander", "the dead live": "ghosts"}
CRASH_S, LIE_S, LIES_FOR_S, LOAD_S = 2.0, 12.0, 5.0, 22.0
DISAGREED, WRONG = "disagreed_s", "wrong_s"


def trial(system: str, lie: str) -> Trial:
    """Ten members: the last one dies for good, the third may lie."""
    protocol, params = SYSTEMS[system]
    crash = Crash(at=nanoseconds(CRASH_S), target="n10", down=None)
    told = LIES[lie]
    lying = Byzantine(at=nanoseconds(LIE_S), target="n3", behaviour=told, length=nanoseconds(LIES_FOR_S))
    return Trial(
        protocol=protocol,
        nodes=10,
        params=params,
        duration=nanoseconds(LOAD_S),
        liveness=nanoseconds(10),
        invariants=False,
        network=Network(latency=Lognormal(nanoseconds(0.001), 0.3)),
        workload=Workload(clients=1, rate=2.0),
        faults=(crash, lying) if told else (crash,),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """For how long lists differed, and for how long one was wrong."""
    return {**disagreement(record, result.nodes)}


def conclude(result: SweepResult) -> Conclusion:
    """Medians of both times."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df)
    medians = df.groupby(["lie", "system"], sort=False)[[DISAGREED, WRONG]].median()
    lies = list(df["lie"].unique())
    differ = [f"{shown(took, 's')} with {system}" for system, took in medians[DISAGREED][lies[0]].items()]
    when = "After a crash" if not LIES[lies[0]] else f"If a member claims that {lies[0]}"
    answer = f"{when}, member lists differ for {listed(differ)}."
    if (lying := [lie for lie in lies if LIES[lie]]) and not LIES[lies[0]]:
        answer += (
            f" If a member also lies for {LIES_FOR_S:g} s, some list is wrong for at least "
            f"{shown(medians.loc[lying, WRONG].min(), 's')} with each of them."
        )
    columns = {"member lists differ for": statistic(DISAGREED, "s"), "some list is wrong for": statistic(WRONG, "s")}
    table = compared(df, ["lie", "system"], columns)
    return Conclusion(answer=answer, table=table, panels=[panel(df)])


def panel(df: pd.DataFrame) -> Panel:
    """Both times, by who is asked and what the liar says."""

    def draw() -> Figure:
        from bench.report.drawings.theme import INK
        from bench.report.plots import dots

        rows = []
        for lie in [lie for lie in LIES if lie in set(df["lie"])]:
            for system in [system for system in SYSTEMS if system in set(df["system"])]:
                here = df[(df["system"] == system) & (df["lie"] == lie)]
                rows.append((f"{lie}: {system}", [float(v) for v in here[DISAGREED]], [float(v) for v in here[WRONG]]))
        names = ("member lists differ", "some list is wrong")
        figure = dots(rows, x_label=f"total time in a trial of {LOAD_S:g} s [s]", names=names)
        axes = figure.axes[0]
        axes.set_xscale("log")
        axes.set_xlim(0.001, LOAD_S)
        ticks = [0.001, 0.01, 0.1, 1, 10]
        axes.set_xticks(ticks, [f"{tick:g}" for tick in ticks])
        for after in range(df["system"].nunique(), len(rows), df["system"].nunique()):
            axes.axhline(after - 0.5, color=INK, linewidth=0.8)
        return figure

    return Panel(
        title="For how long lists of members differ, and for how long at least one is wrong",
        caption="One of ten members dies; later one lies for 5 s. Medians over trials with their 95% intervals. Only "
        "members that are up and do not lie are asked.",
        draw=draw,
    )


sweep = Sweep(
    name="disagreement",
    question="For how long do members disagree about who is in the group, under SWIM and with agreed views?",
    grid={"lie": list(LIES), "system": list(SYSTEMS)},
    trial=trial,
    measure=measure,
    seeds=20,
    metric=DISAGREED,
    conclude=conclude,
    axes={
        "lie": "What one member claims for 5 s, starting 10 s after another has crashed: nothing false (nobody lies), "
        "that a live member is dead (the living are dead), or that the crashed one is alive (the dead live).",
        "system": "The membership protocol: SWIM has memberlist's defaults, quick SWIM has all its times cut to a "
        "tenth, and views agrees on each list of members by consensus.",
    },
    biases=(
        "The lie differs by protocol: in SWIM it is news on each message, and with views it is a next view on which "
        "nobody has agreed. Neither protocol promises anything against a liar.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
