"""Do I need a lock, or does compare-and-set or a single writer do better?

All clients update one key, each as fast as it can: read, work, write. A lock makes the others wait, compare-and-set
makes them work again, a single writer queues them; idempotent and mergeable updates run side by side. Both locks poll
at the same interval, ``poll_s``, because that decides their fairness and their defaults differ.
"""

from __future__ import annotations

from typing import Any

import numpy as np

from bench.durations import FromFile
from bench.history import OK
from bench.history.readers.columns import operations_of
from bench.network import Lognormal, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import contenders
from bench.sweep.lockless import WAYS as LOCKLESS
from bench.sweep.panels import lines, pairs
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

WAYS: dict[str, tuple[str, dict[str, Any]]] = {
    "lock": ("setnx", {"fence": True}),
    "redlock": ("redlock", {}),
    **{way: ("lockless", {"way": way}) for way in (*LOCKLESS, "leased-writer")},
}
NAMES = {"cas": "compare-and-set", "single-writer": "single writer", "leased-writer": "single writer with a lease"}


def trial(way: str, clients: int, work_s: float, poll_s: float = 0.005) -> Trial:
    """A closed loop on one key, with round trips of 1 ms, for as long as 200 updates take in turn."""
    protocol, params = WAYS[way]
    duration_s = 200 * (work_s + 0.003)
    lock = {} if protocol == "lockless" else {"ttl_s": 1 + 2 * work_s, "poll_s": poll_s}
    return Trial(
        protocol=protocol,
        nodes=5,
        duration=nanoseconds(duration_s),
        liveness=nanoseconds(10 + duration_s),
        network=Network(latency=Lognormal(nanoseconds(0.0005), 0.2), fifo=True),
        params=params | lock | {"work_s": work_s, "operation_timeout_s": 5 + duration_s},
        workload=Workload(clients=clients, keys=1),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """How often the work was done for one update, the longest wait, and the busiest client's share of the updates."""
    history = record.history
    ok = history.outcome == OK
    served = np.bincount(history.process[ok & (history.completed <= nanoseconds(result.duration_s))])
    updates = sum(each.function == "update" and each.outcome == OK for each in operations_of(history))
    return {
        "work_an_update": 1 + result.coverage.get("conflict", 0) / updates,
        "longest_s": float((history.completed - history.invoked)[ok].max()) / 1e9,
        "busiest_share": float(served.max() / served.sum()),
    }


def conclude(result: SweepResult) -> Conclusion:
    """The ways at the highest contention."""
    df = result.complete()
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    df = df.assign(general=~df["way"].isin(("idempotent", "merge")), way=df["way"].replace(NAMES))
    if df["poll_s"].nunique() > 1:
        polled = df["way"] + df["poll_s"].map(lambda poll_s: f", polled every {poll_s * 1e3:g} ms")
        df = df.assign(way=polled.where(df["way"].isin(("lock", "redlock")), df["way"]))
    most = df["clients"].max()
    busiest = df[df["clients"] == most]
    longest = busiest[busiest["work_s"] == busiest["work_s"].max()]
    rates = longest.groupby("way")["throughput_ops_s"].median()
    best, general = rates.idxmax(), rates[longest[longest["general"]]["way"].unique()]
    load = f"{plural(int(most), 'client')} on one key{' and the longest work' * (len(longest) < len(busiest))}"
    answer = contenders(longest, "way", "throughput_ops_s", highest=True).claim(
        f"With {load}, the fastest way tried is '{best}', at {shown(rates[best])} updates per second.",
        f"the fastest way with {load} ({shown(rates[best])} updates per second)",
        repr,
    )
    if len(general) and best not in general:
        otherwise = "updates are not idempotent and cannot be merged"
        answer += " " + contenders(longest[longest["general"]], "way", "throughput_ops_s", highest=True).claim(
            f"If {otherwise}, it is '{general.idxmax()}', at {shown(general.max())}.",
            f"the fastest if {otherwise} ({shown(general.max())})",
            repr,
        )
    columns = {
        "updates per second": statistic("throughput_ops_s"),
        "runs of the work per update": statistic("work_an_update"),
        "slowest update": statistic("longest_s", "s"),
        "busiest client's share of the updates": statistic("busiest_share", "share"),
    }
    ends = {plural(int(count), "client"): count for count in (df["clients"].min(), most)}
    rate = {name: df["throughput_ops_s"].where(df["clients"] == count) for name, count in ends.items()}
    first = pairs(df.assign(**rate), "way", {name: name for name in ends}, log=True,
                  title="Throughput with the fewest and the most clients",
                  x_label="updates per second of one key")  # fmt: skip
    panels = [
        lines(df, "clients", y, by="way", log_x=True, log_y=True, title=title, x_label="clients on one key",
              y_label=label)
        for y, title, label in (
            ("throughput_ops_s", "Throughput by contention", "updates per second"),
            ("longest_s", "The longest wait", "slowest update [s]"),
        )
    ]  # fmt: skip
    details = ["A lock's busiest client takes more the longer the others wait between polls (poll_s)."]
    table = compared(busiest, ["way", "work_s", "runtime"], columns)
    return Conclusion(answer=answer, table=table, details=details, panels=[first, *panels])


sweep = Sweep(
    name="lock-contention",
    question="Do I need a lock, or does compare-and-set or a single writer do better?",
    grid={"way": list(WAYS), "clients": [1, 2, 4, 16], "work_s": [0.005], "poll_s": [0.005]},
    named=("way",),
    files={"work_s": FromFile("job", "mean")},
    trial=trial,
    measure=measure,
    seeds=5,
    metric="throughput_ops_s",
    axes={
        "way": "How updates are kept apart: lock is one Redis key with a fence, and redlock uses five servers. The "
        "ways without a lock are cas (compare-and-set), single-writer, idempotent and merge, and leased-writer, a "
        "single writer with a successor.",
        "clients": "Number of clients that update the one key, each as fast as it can.",
        "work_s": "Time between an update's read and its write. A lock is held for this long, and a failed "
        "compare-and-set repeats it.",
        "poll_s": "Interval at which a client asks again for a busy lock. A longer one lets the last holder take the "
        "lock again more often.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
