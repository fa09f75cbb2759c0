"""How long should a coordinator wait for votes?

Simulated. The time that a participant needs for its vote is exponentially distributed, so its quantiles are known. The
coordinator waits until one of these quantiles, and aborts every transaction with a later vote, although nothing failed.
"""

from __future__ import annotations

from math import log
from typing import TYPE_CHECKING

from bench.network import Constant, Exponential, Network
from bench.results.answer import number
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import comparable
from bench.sweep.panels import lines
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import commits
from bench.units import nanoseconds

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

DELAY_S, FORCE_S, VOTE_S = 0.0005, 0.00025, 0.005
"""One way; a sync; the mean time that a vote takes beside them."""
RATE = 200.0


def timeout(quantile: float) -> float:
    """Seconds until so many of a participant's votes are there."""
    return 2 * DELAY_S + FORCE_S - VOTE_S * log(1 - quantile)


def needless(quantile: float, participants: int) -> float:
    """The share of transactions of which at least one vote is later than that."""
    return 1 - quantile**participants


def quantile_for(aborts: float, participants: int) -> float:
    """Which quantile of a single participant's votes to wait for, if so many needless aborts are allowed."""
    return 1 - aborts / participants


def trial(participants: int, quantile: float, load_s: float) -> Trial:
    """Nothing goes wrong, and nobody meets anybody."""
    return commits(
        "commit",
        participants,
        RATE,
        network=Network(
            latency=Constant(nanoseconds(DELAY_S)), by_message=(("Vote", Exponential(nanoseconds(VOTE_S))),)
        ),
        load_s=load_s,
        service=ServiceTimes(message=0, byte=0.0, wakeup=0, fsync=nanoseconds(FORCE_S)),
        params={
            "vote_s": timeout(quantile),
            "coordinator": f"n{participants + 1}",
            "backoff_s": 0.05,
            "operation_timeout_s": 0.5,  # else retries outlast the run, and whether they end is unknown
        },
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The share of attempts that were aborted under the load; what follows it asks for the same keys."""
    ended = [mark.name for mark in record.marks if mark.at < result.spec.duration]
    aborted, committed = ended.count("aborted"), ended.count("committed")
    return {"aborted": aborted / (aborted + committed)}


def conclude(result: SweepResult) -> Conclusion:
    """The rule, and whether it holds."""
    df = comparable(result, "aborted")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    df = df.assign(
        model=[needless(row.quantile, row.participants) for row in df.itertuples()],
        waited=[f"timeout at p{100 * quantile:g}" for quantile in df["quantile"]],
    )
    most = df["participants"].max()
    columns = {
        "vote timeout": lambda rows: number(timeout(rows["quantile"].iloc[0]), "s", "computed"),
        f"attempts aborted, {most} participants": statistic("aborted", "share", "mean"),
        "predicted": statistic("model", "share", source="computed"),
    }
    answer = (
        "If a share a of transactions may abort needlessly, wait for the quantile 1 - a/N of one participant's vote "
        f"time. For 0.1% and N = {most}, that is the quantile {quantile_for(0.001, most):.5f}."
    )
    panel = lines(df, "participants", "aborted", by="waited", model="model", title="Aborts without a failure",
                  scale=100.0, y_label="attempts aborted needlessly [%]", mean=True)  # fmt: skip
    table = compared(df[df["participants"] == most], "quantile", columns, heading="quantile of the vote time")
    return Conclusion(answer=answer, table=table, panels=[panel])


sweep = Sweep(
    name="vote-timeout",
    question="How long should a coordinator wait for votes?",
    grid={"participants": [2, 5, 10, 20], "quantile": [0.9, 0.99, 0.999], "load_s": [5.0]},
    trial=trial,
    measure=measure,
    seeds=5,
    metric="aborted",
    conclude=conclude,
    axes={
        "participants": "Number of servers that each transaction writes to. One late vote aborts it, so more "
        "participants mean more aborts.",
        "quantile": "The vote timeout, as the share of one participant's votes that arrive within it, between 0 and "
        "1. A higher one aborts fewer transactions and notices a crash later.",
        "load_s": "Length of the load in each trial, in seconds. A longer load gives more precise averages.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
