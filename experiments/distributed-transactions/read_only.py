"""What does the read-only optimisation of two-phase commit save?

Simulated, with 5 participants of which some only read, a round trip of 10 ms, and a coordinator without keys. A reader
may leave with its vote only after all participants have done their work, so the optimisation needs a round for the
work and another one for the votes. An interactive SQL transaction has these two rounds anyway.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from bench.durations import FromFile
from bench.errors import UsageError
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import ahead, comparable
from bench.sweep.panels import lines
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import commits
from bench.units import nanoseconds, plural

if TYPE_CHECKING:
    from matplotlib.figure import Figure

    from bench.trial.record import RunRecord

PARTICIPANTS = 5
WAYS: dict[str, dict[str, Any]] = {
    "one round": {},
    "two rounds": {"work": "first"},
    "two rounds, readers leave": {"work": "first", "readers": "leave"},
}


def trial(way: str, readers: int, fsync_s: float) -> Trial:
    """One transaction at a time, so that no two share a sync."""
    if not 0 <= readers <= PARTICIPANTS:
        raise UsageError(f"readers {readers} is out of range: 0 to {PARTICIPANTS}, the number of participants")
    if not 0 <= fsync_s <= 0.015:
        raise UsageError(f"fsync_s {fsync_s:g} is out of range: 0 to 0.015 seconds, or transactions would overlap")
    writing = commits(
        "commit", PARTICIPANTS, 5.0, network=Network(latency=Constant(nanoseconds(0.005))), load_s=6.0, warmup_s=0.2,
        clients=1, service=ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=nanoseconds(fsync_s)),
        params={"coordinator": f"n{PARTICIPANTS + 1}", **WAYS[way]}, trace=True,
    )  # fmt: skip
    script = tuple(
        replace(call, argument=(*(("r", key, None) for _, key, _ in call.argument[:readers]), *call.argument[readers:]))
        for call in writing.workload.script
    )
    return replace(writing, workload=replace(writing.workload, script=script))


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Messages between servers and forced writes per transaction of the load."""
    begin, end = result.spec.warmup, result.spec.duration
    transactions = sum(begin <= call.at for call in result.spec.workload.script)
    sent = [event for event in record.trace or () if event.kind == "send" and begin <= event.at < end]
    return {
        "sent": sum(event.node[0] == event.peer[0] == "n" for event in sent) / transactions,
        "forced": sum(mark.name == "forced" and begin <= mark.at < end for mark in record.marks) / transactions,
    }


def _whole(panel: Panel) -> Panel:
    """The panel with ticks only at whole participants."""

    def draw() -> Figure:
        figure = panel.draw()
        figure.axes[0].locator_params(axis="x", integer=True)
        return figure

    return Panel(title=panel.title, caption=panel.caption, draw=draw)


def conclude(result: SweepResult) -> Conclusion:
    """Each way with the most readers."""
    df = comparable(result, "forced")
    df = df[df["fsync_s"] == df["fsync_s"].max()]
    readers = int(df["readers"].max())
    most = df[df["readers"] == readers]
    costs = most.groupby("way")[["p50_s", "sent", "forced"]].median()
    if {"two rounds", "two rounds, readers leave"} <= set(costs.index):
        saved = costs.loc["two rounds"] - costs.loc["two rounds, readers leave"]
        latency = f"{shown(saved['p50_s'], 's')} of latency" if saved["p50_s"] >= 0.0005 else "no latency"
        found = (
            f"the optimisation saves {saved['sent']:.0f} messages, {saved['forced']:.0f} forced writes and {latency}"
        )
    else:
        found = f"the fewest forced writes are {costs['forced'].min():.0f}"
        if winner := ahead(most, "way", "forced"):
            found += f", with {winner}"
    columns = {
        "median latency": statistic("p50_s", "s"),
        "messages between servers per transaction": statistic("sent"),
        "forced writes per transaction": statistic("forced"),
    }
    x_label = f"participants that only read, of {PARTICIPANTS}"
    panels = [
        _whole(lines(df, "readers", column, by="way", title=title, x_label=x_label, y_label=label, scale=scale))
        for column, title, label, scale in (
            ("forced", "Forced writes", "forced writes per transaction", 1.0),
            ("p50_s", "Latency", "median latency [ms]", 1e3),
            ("sent", "Messages between servers", "messages per transaction", 1.0),
        )
    ]
    return Conclusion(
        answer=f"In a transaction with {plural(readers, 'reader')}, {found}. Readers can leave early only if the work "
        "has a round of its own before the vote.",
        table=compared(most, "way", columns, heading="work and vote take"),
        details=[
            f"Assumes {PARTICIPANTS} participants, presumed abort, a round trip of 10 ms, and "
            f"{1e3 * df['fsync_s'].max():g} ms per sync."
        ],
        panels=panels,
    )


sweep = Sweep(
    name="read-only",
    question="What does the read-only optimisation of two-phase commit save?",
    grid={"way": list(WAYS), "readers": [0, 2, 4], "fsync_s": [0.001]},
    named=("way",),
    files={"fsync_s": FromFile("sync", "median")},
    trial=trial,
    measure=measure,
    seeds=1,
    metric="p50_s",
    conclude=conclude,
    axes={
        "way": "How a transaction runs: work and vote in one message (one round), the work before the vote (two "
        "rounds), or two rounds in which participants that only read drop out with their vote (readers leave).",
        "readers": "Number of the 5 participants that only read. Each one that leaves early saves messages and "
        "forced writes.",
        "fsync_s": "Time that one forced write to disk takes, in seconds, at most 0.015.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
