"""How long does a consumer group of a real Kafka stall, and what does it repeat, when one of two consumers fails?

A trial has one broker and six groups: each failure under each group protocol. They mostly wait, so they run at once.
"""

from __future__ import annotations

import itertools
from typing import TYPE_CHECKING

from bench.faults.notation import parse_fault
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import pairs, unfolded
from bench.trial import Result, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

FAILURES = {"killed": "crash {} at 2s for 2s", "hung": "action hang {} at 2s", "slow": "action slow {} at 2s"}
PROTOCOLS = {"classic": "classic", "consumer": "new"}
"""The values of ``group.protocol``, and their names in tables."""
GROUPS = {
    group: (f"n{2 * number + 2}", f"n{2 * number + 3}")
    for number, group in enumerate(itertools.product(FAILURES, PROTOCOLS))
}
"""(failure, protocol) -> the consumer that fails, and the healthy one."""
METRICS = ("stall_s", "healthy_stall_s", "repeated", "failed_commits")
RATE = 5.0
"""Records per second and partition."""
MARGIN_S = 12.0
"""Of the load, for the time before the fault, a heartbeat, and the rebalance itself."""


def trial(session_timeout_s: float, max_poll_interval_s: float, max_poll_records: int, slow_s: float) -> Trial:
    """The load outlasts both timeouts in a row, and the time in which a slow consumer gets to finish a full batch."""
    longest_s = max(session_timeout_s + max_poll_interval_s, 1.5 * max_poll_records * slow_s)
    return Trial(
        protocol="kafka-groups",
        runtime="ray",
        nodes=1 + 2 * len(GROUPS),
        duration=nanoseconds(longest_s + MARGIN_S),
        params={
            "group_protocol": "both",
            "session_timeout_s": session_timeout_s,
            "max_poll_interval_s": max_poll_interval_s,
            "max_poll_records": max_poll_records,
            "slow_s": slow_s,
            "request_timeout_s": 5.0,
        },
        workload=Workload(kind="effects", clients=2, rate=RATE * 2 * len(GROUPS)),
        faults=tuple(parse_fault(FAILURES[failure].format(failing)) for (failure, _), (failing, _) in GROUPS.items()),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float]:
    """The metrics of each group, from what its consumers processed."""

    def of(metric: str, *consumers: str) -> float:
        return sum(result.figures[f"groups.{metric}.{each}"] for each in consumers)

    found = {"skipped": of("skipped", *itertools.chain(*GROUPS.values()))}
    for (failure, protocol), (failing, healthy) in GROUPS.items():
        found[f"{protocol}.stall_s.{failure}"] = of("stall_s", failing)
        found[f"{protocol}.healthy_stall_s.{failure}"] = of("stall_s", healthy)
        found[f"{protocol}.repeated.{failure}"] = of("repeated", failing, healthy)
        found[f"{protocol}.failed_commits.{failure}"] = of("failed_commits", failing, healthy)
    return found


def _by_failure(df: pd.DataFrame) -> pd.DataFrame:
    """A row for each trial and failure, with the name of its case."""
    rows = unfolded(df, [f"{each}.{metric}" for each in PROTOCOLS for metric in METRICS], "failure", list(FAILURES))
    rows = rows.sort_values(["failure", "cell"], kind="stable")
    names = rows["failure"].astype(str) + rows["session_timeout_s"].map(", session {:g} s".format)
    names += rows["max_poll_interval_s"].map(", poll interval {:g} s".format)
    for axis, form in (("max_poll_records", ", {:g} records"), ("slow_s", ", {:g} s per record")):
        if df[axis].nunique() > 1:
            names += rows[axis].map(form.format)
    # Panels put their rows in the order of the cells.
    return rows.assign(case=names, cell=range(len(rows)))


def _answer(df: pd.DataFrame) -> str:
    """The stalls with the longest timeouts, beside which the rebalance itself counts least."""
    timeouts = ["session_timeout_s", "max_poll_interval_s"]
    (session_s, poll_s), rows = list(df.groupby(timeouts))[-1]

    def stalls(failure: str) -> list[str]:
        return [shown(rows[f"{protocol}.stall_s.{failure}"].median(), "s") for protocol in PROTOCOLS]

    killed, hung = stalls("killed"), stalls("hung")
    skipped = f"{df['skipped'].sum():g} records were" if df["skipped"].any() else "No record was"
    return (
        f"With a session of {session_s:g} s and a poll interval of {poll_s:g} s, a killed consumer's partition stalled "
        f"for {killed[0]} (classic protocol) or {killed[1]} (new), and a hung one's for {hung[0]} or {hung[1]}. "
        f"{skipped} skipped."
    )


def _commits(df: pd.DataFrame) -> list[str]:
    """How often a slow consumer's commit failed, by whether its full batch fits into the poll interval."""
    fits = df["max_poll_records"] * df["slow_s"] < df["max_poll_interval_s"]
    return [
        f"Where a slow consumer's full batch took {'less' if fit else 'no less'} than the poll interval, a commit "
        f"failed in {(rows[f'{protocol}.failed_commits.slow'] > 0).sum()} of {len(rows)} trials of the {name} protocol."
        for fit, rows in df.groupby(fits)
        for protocol, name in PROTOCOLS.items()
    ]


def conclude(result: SweepResult) -> Conclusion:
    """What each failure costs under each protocol."""
    df = result.complete("skipped")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    rows = _by_failure(df)
    shows = (("stall_s", "stall", "s"), ("healthy_stall_s", "healthy partition", "s"), ("repeated", "repeated", ""))
    columns = {
        f"{heading}, {name}": statistic(f"{protocol}.{metric}", unit)
        for metric, heading, unit in shows
        for protocol, name in PROTOCOLS.items()
    }
    plots = (
        ("stall_s", "Stall of the failed consumer's partition", "stall of the failed consumer's partition [s]"),
        ("healthy_stall_s", "Stall of the healthy consumer's partition", "stall of the healthy partition [s]"),
        ("repeated", "Records that were processed more than once", "repeated records"),
    )
    panels = [
        pairs(rows, "case", {f"group.protocol={each}": f"{each}.{metric}" for each in PROTOCOLS}, title=title,
              x_label=label)
        for metric, title, label in plots
    ]  # fmt: skip
    table = compared(rows, "case", columns, heading="one of two consumers is")
    return Conclusion(answer=_answer(df), table=table, details=_commits(df), panels=panels)


def _allowed(session_timeout_s: float, max_poll_interval_s: float, **others: float) -> bool:
    """librdkafka refuses a poll interval below the session."""
    return max_poll_interval_s >= session_timeout_s


sweep = Sweep(
    name="rebalances",
    question="How long does a consumer group of a real Kafka stall, and what does it repeat, when a consumer fails?",
    grid={
        "session_timeout_s": [6.0, 20.0],
        "max_poll_interval_s": [10.0, 30.0],
        "max_poll_records": [20],
        "slow_s": [1.0],
    },
    where=_allowed,
    trial=trial,
    measure=measure,
    seeds=0,
    live=3,
    metric="classic.stall_s.killed",
    axes={
        "session_timeout_s": "Time without a heartbeat after which a consumer is removed: session.timeout.ms, or the "
        "broker's group.consumer.session.timeout.ms with the new protocol. Kafka's default is 45 s.",
        "max_poll_interval_s": "Time without a poll after which a consumer gives up its partitions. Values below the "
        "session are left out, because librdkafka refuses them. Kafka's default is 300 s.",
        "max_poll_records": "Largest number of records that a consumer processes between two polls.",
        "slow_s": "Time that the slow consumer takes per record.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
