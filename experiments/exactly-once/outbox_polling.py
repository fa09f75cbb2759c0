"""How often should the relay of an outbox poll, for how many rows, and by which query?

Simulated, in three parts: the lag and the load on the database, the highest rate of a relay that sleeps even after a
full batch, and the events that the query ``id > last`` skips.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from bench.durations import FromFile
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.results.grid import spaced
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.theory.outbox import skipped_share
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

PARTS = {"lag": ("batch",), "cap": ("batch",), "skips": ("reads",)}


def trial(
    part: str,
    poll_s: float,
    rate: float,
    transaction_s: float,
    duration_s: float,
    batch: int = 10_000,
    reads: str = "pending",
) -> Trial:
    """Orders for so many accounts that hardly any waits for a lock."""
    if reads == "cursor":
        duration_s *= 5  # skips are rare
    params = {"poll_s": poll_s, "batch": batch, "reads": reads, "transaction_s": transaction_s, "drain": part != "cap"}
    return Trial(
        protocol="outbox",
        duration=nanoseconds(duration_s),
        liveness=nanoseconds(10 + 2 * poll_s * (1 + duration_s * rate / max(batch, 1))),  # for the backlog
        network=Network(latency=Constant(nanoseconds(0.0005))),
        service=ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=nanoseconds(0.0005)),
        params=params,
        workload=Workload(kind="effects", clients=4, keys=1000, rate=rate),
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float]:
    """The lag, the relay's statements and rows a second during the load, and the share of orders that never arrive."""
    spec, figures = result.spec, result.figures
    statements = [mark for mark in record.marks if mark.name in ("polled", "marked") and 0 <= mark.at < spec.duration]
    published = sum(mark.fields["rows"] for mark in statements if mark.name == "marked")
    found = {
        "lag_s": figures["effects.lag_s"],
        "statement_rate": len(statements) / (spec.duration / 1e9),
        "publish_rate": published / (spec.duration / 1e9),
        "skipped": figures["effects.lost"] / figures["effects.requests"],
    }
    if spec.params["reads"] == "cursor":
        found["predicted"] = skipped_share(spec.params["transaction_s"], spec.workload.rate, spec.params["poll_s"])
    return found


def _lag(rows: pd.DataFrame) -> str:
    each = rows.groupby("poll_s")["lag_s"].median()
    if len(each) == 1:
        return f"Polling every {spaced(each.index[0])} gave a mean lag of {shown(each.iloc[0], 's')}."
    return (
        f"Choose the poll interval by the lag that you accept: its mean was {shown(each.iloc[0], 's')} with the "
        f"shortest interval and {shown(each.iloc[-1], 's')} with the longest."
    )


def _skips(rows: pd.DataFrame) -> str:
    most = rows.groupby(["reads", "poll_s"])["skipped"].mean().groupby("reads").max()
    told = [f"by {way} skipped up to {shown(share, 'share')} of the events" for way, share in most[most > 0].items()]
    if len(whole := list(most.index[most == 0])):
        told.append(f"by {' or '.join(whole)} skipped {'none' if told else 'no event'}")
    return f"Reading {', and reading '.join(told)}."


def _cap(rows: pd.DataFrame) -> str:
    worst = rows.loc[rows["lag_s"].idxmax()]
    return (
        f"A relay that sleeps {worst.poll_s:g} s after each batch of {worst.batch:g} publishes "
        f"{worst.publish_rate:.0f} of {worst.rate:g} events per second."
    )


def _panels(lag: pd.DataFrame, cap: pd.DataFrame, skips: pd.DataFrame) -> list[Panel]:
    plots: list[tuple[pd.DataFrame, str, str, str, dict[str, Any]]] = [
        (lag, "lag_s", "From an order to its effect", "mean lag of an event [ms]", {"scale": 1e3, "log_y": True}),
        (skips, "skipped", "Events that are never published", "events skipped [%]", {"scale": 100.0, "mean": True}),
        (lag, "statement_rate", "The relay's load on the database", "SQL statements per second", {"log_y": True}),
        (cap, "publish_rate", "A relay that sleeps after a full batch", "events published per second", {}),
    ]
    return [
        lines(rows, "poll_s", metric, by="reads" if rows is skips else "batch", title=title, y_label=label,
              log_x=True, x_label="poll interval [s]", **more)
        for rows, metric, title, label, more in plots
        if len(rows)
    ]  # fmt: skip


def conclude(result: SweepResult) -> Conclusion:
    """What each poll interval costs, in each part."""
    df = result.complete("lag_s")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    lag, cap, skips = (df[df["part"] == part] for part in PARTS)
    large, small = lag[lag["batch"] == lag["batch"].max()], cap[cap["batch"] == cap["batch"].min()]
    told = [say(rows) for say, rows in ((_lag, large), (_skips, skips), (_cap, cap)) if len(rows)]
    metrics = {}
    if len(lag):
        metrics[f"mean lag, batch of {large['batch'].max():g}"] = large["lag_s"], "s"
        metrics["statements per second"] = large["statement_rate"], ""
    if len(cap):
        metrics[f"mean lag, sleeping after each batch of {small['batch'].min():g}"] = small["lag_s"], "s"
    if len(skips):
        way = skips.groupby("reads")["skipped"].mean().idxmax()
        metrics[f"events skipped by {way}"] = skips[skips["reads"] == way]["skipped"], "share"
    table = compared(
        df.assign(poll_interval_s=df["poll_s"], **{name: values for name, (values, _) in metrics.items()}),
        ["poll_interval_s", "rate", "transaction_s", "duration_s", "runtime"],
        {name: statistic(name, unit, "mean") for name, (_, unit) in metrics.items()},
    )
    return Conclusion(answer=" ".join(told[:2]), table=table, details=told[2:], panels=_panels(lag, cap, skips))


sweep = Sweep(
    name="outbox-polling",
    question="How often should the relay of an outbox poll, for how many rows, and by which query?",
    grid={
        "part": list(PARTS),
        "poll_s": [0.01, 0.03, 0.1, 0.3, 1.0],
        "batch": [10, 500],
        "reads": ["cursor", "watermark", "pending"],
        "rate": [100.0],
        "transaction_s": [0.01],
        "duration_s": [20.0],
    },
    parts=PARTS,
    named=("reads",),
    trial=trial,
    measure=measure,
    seeds=3,
    metric="lag_s",
    files={"transaction_s": FromFile("job", "mean")},
    axes={
        "part": "The experiment: lag has a relay that polls again at once after a full batch, cap has one that sleeps "
        "after every batch, and skips compares the queries.",
        "poll_s": "Time that the relay sleeps between two polls. A shorter interval lowers the lag and sends more "
        "statements to the database.",
        "batch": "Largest number of rows that one poll returns.",
        "reads": "The relay's query: cursor reads ids above the last one published, watermark also stays below the "
        "ids of open transactions, and pending reads every row that is not yet published.",
        "rate": "Orders per second, arriving at random.",
        "transaction_s": "Mean time from taking an event's id to its commit. The longer it is, the more events a "
        "cursor skips.",
        "duration_s": "Simulated time for which orders arrive. Trials of the cursor run five times as long, as skips "
        "are rare.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
