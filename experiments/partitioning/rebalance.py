"""How long does it take to move a fifth of the data to a new server, and what do clients notice?

A fifth server joins four others after four seconds. Each byte costs 10 ns of simulated CPU time, so copying competes
with serving. Data moves in chunks, and a pause after each chunk throttles the move.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import numpy as np

from bench.history import OK
from bench.network import Lognormal, Network
from bench.results.answer import Metric, shown, words
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.sweep.subsets import one_world
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

JOIN_S = 4.0
BEFORE, LEAST = nanoseconds(2), nanoseconds(0.2)
"""How long before the join latencies are compared with, and for how long after it at least."""
LIVE = ((64, 64, 0.0), (64, 64, 0.01), (64, 4, 0.0))
"""Partitions, pairs in a part and the pause of what is run live too."""


def trial(chunk: int, pause_s: float, partitions: int, rate: float, keys: int) -> Trial:
    """Half of the operations write 16 KiB; data moves in parts of ``chunk`` pairs with a pause after each."""
    return Trial(
        protocol="partitioned",
        nodes=5,
        duration=nanoseconds(10),
        network=Network(latency=Lognormal(nanoseconds(0.0005), 0.2)),
        service=ServiceTimes(message=50_000, byte=10.0),
        params={"partitions": partitions, "initial": 4, "join_at_s": JOIN_S, "chunk": chunk, "pause_s": pause_s},
        workload=Workload(
            clients=8,
            rate=rate,
            keys=keys,
            value_bytes=16384,
            distribution="uniform",
            mix=(("read", 0.5), ("write", 0.5)),
        ),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """How many partitions moved and for how long, and the latencies before and meanwhile."""
    joined = next(mark.at for mark in record.marks if mark.name == "joined")
    begun = sum(mark.name == "move_begun" for mark in record.marks)
    moved = [mark.at for mark in record.marks if mark.name == "moved"]
    done = max(moved) if moved and len(moved) == begun else None
    history = record.history

    def latencies(begin: int, end: int) -> np.ndarray:
        inside = (history.outcome == OK) & (history.intended >= begin) & (history.intended < end)
        return (history.completed - history.intended)[inside] / 1e9

    calm = latencies(joined - BEFORE, joined)
    busy = latencies(joined, max(done or record.load_end, joined + LEAST))
    return {
        "moved": float(len(moved)),
        "moving_s": (done - joined) / 1e9 if done else float("inf"),
        "p99_before_s": float(np.quantile(calm, 0.99)),
        "p99_during_s": float(np.quantile(busy, 0.99)),
        "max_before_s": float(calm.max()),
        "max_during_s": float(busy.max()),
    }


def moving(rows: pd.DataFrame) -> Metric:
    """The median time of the move, which is infinite if it outlasted the trial."""
    return statistic("moving_s", "s")(rows) if np.isfinite(rows["moving_s"].median()) else words("not finished")


def conclude(result: SweepResult) -> Conclusion:
    """What clients notice, by how data moves."""
    df = result.complete()
    cells = df.groupby(["cell", "runtime", "trial", "chunk", "partitions", "pause_s"], as_index=False)
    medians = cells.median(numeric_only=True)
    details = [
        f"{'Live, with' if row.runtime == 'ray' else 'With'} {row.partitions} partitions, {row.chunk} keys per chunk "
        f"and pauses of {shown(row.pause_s, 's')}, the p99 during the move is {shown(row.p99_during_s, 's')} and the "
        f"slowest operation takes {shown(row.max_during_s, 's')}."
        for row in medians.itertuples()
    ]
    worst = one_world(medians).groupby("chunk")["p99_during_s"].max()
    answer = f"While data moves in chunks of {worst.idxmin()} keys, the p99 is at most {shown(worst.min(), 's')}"
    if len(worst) > 1:
        answer += f", against up to {shown(worst.max(), 's')} with chunks of {worst.idxmax()}"
    trials = one_world(df)
    settings = [
        f"{row.partitions} partitions, {row.chunk} keys per chunk, pause {shown(row.pause_s, 's')}"
        for row in trials.itertuples()
    ]
    columns = {
        "duration of the move": moving,
        "p99 before the move": statistic("p99_before_s", "s"),
        "p99 during the move": statistic("p99_during_s", "s"),
    }
    medians["how"] = [f"{row.partitions} partitions, {row.chunk} keys per chunk" for row in medians.itertuples()]
    panel = lines(
        medians, "moving_s", "p99_during_s", by="how", scale=1e3, log_x=True, title="What clients notice of a move",
        caption="Along a line, the pause grows from left to right.", y_label="p99 during the move [ms]",
        x_label="duration of the move, lengthened by pauses [s]",
    )  # fmt: skip
    return Conclusion(
        answer=f"{answer}. This assumes values of 16 KiB, and that copying and serving share each server's CPU.",
        table=compared(trials.assign(setting=settings), "setting", columns),
        details=details,
        panels=[panel],
    )


sweep = Sweep(
    name="rebalance",
    question="How long does it take to move a fifth of the data to a new server, and what do clients notice?",
    grid={
        "partitions": [64, 8, 512],
        "chunk": [4, 64],
        "pause_s": [0.0, 0.002, 0.01, 0.05],
        "rate": [3000.0],
        "keys": [6000],
    },
    where=lambda partitions, chunk, pause_s, **_: partitions == 64 or (chunk, pause_s) == (64, 0.0),
    live_where=lambda partitions, chunk, pause_s, **_: (partitions, chunk, pause_s) in LIVE,
    trial=trial,
    measure=measure,
    seeds=5,
    metric="p99_during_s",
    conclude=conclude,
    axes={
        "partitions": "Fixed number of partitions, of which a fifth move to the new server. Numbers other than 64 run "
        "only with chunk=64 and no pause.",
        "chunk": "Number of key-value pairs that a server copies in one chunk of a move. It answers nobody meanwhile, "
        "so larger chunks raise the p99.",
        "pause_s": "Pause after each chunk of a move. A longer pause throttles the move and makes it take longer.",
        "rate": "Operations per second from all clients, of which half are writes.",
        "keys": "Number of keys, each with a value of 16 KiB. The amount of data to move grows with it.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
