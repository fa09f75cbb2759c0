"""What does two-phase commit over Raft groups cost, and how long are rows blocked after a crash?

Simulated, on 5 servers with 3 replicas per group, a round trip of 10 ms and 0.25 ms per sync. Two clients take turns
to write the same key in every group. A crash hits the first client's last transaction, and the second client begins
its next one 60 ms after that one began, when the locks would normally be gone. Its latency shows how long the rows
were blocked. The groups emit no votes, and abandoned locks stay until somebody needs them, so there is no time in
doubt to measure apart from this.
"""

from __future__ import annotations

from itertools import count
from typing import TYPE_CHECKING

import numpy as np

from bench.errors import UsageError
from bench.faults.spec import Crash
from bench.history.history import OK
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import comparable
from bench.sweep.panels import pairs
from bench.sweep.subsets import only
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Call, Workload
from protocols.partitioning.replicated.placing import group_of

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

FIRST_S, HIT_S, NEXT_S, DOWN_S = 1.0, 3.4, 3.46, 8.0
"""When the first transaction, the one that is hit and the next one begin, and how long the crash lasts."""
FAILURES = {
    "none": None,
    "deciding group's leader": ("n1", 0.018),
    "another group's leader": ("n2", 0.018),
    "client, before the decision": ("c1", 0.018),
    "client, after the decision": ("c1", 0.030),
}
"""Who crashes, and how many seconds into the transaction. All groups have prepared after 16 ms."""


def trial(failure: str, participants: int, abandoned_s: float) -> Trial:
    """Each participant is a group. Group 0 keeps the decision and is led by n1; group 1 is led by n2."""
    if participants < 2:
        raise UsageError(f"participants {participants} is out of range: at least 2, as one group commits alone")
    keys = [
        next(f"k{number}" for number in count() if group_of(f"k{number}", participants) == group)
        for group in range(participants)
    ]
    times = [*(FIRST_S + 0.1 * turn for turn in range(24)), HIT_S, NEXT_S]
    script = tuple(
        Call(at=nanoseconds(at), client=turn % 2, function="txn", key=-1,
             argument=tuple(("append", key, turn + 1) for key in keys))
        for turn, at in enumerate(times)
    )  # fmt: skip
    crash = FAILURES[failure]
    return Trial(
        protocol="raftcommit",
        nodes=5,
        duration=nanoseconds(NEXT_S + DOWN_S),
        network=Network(latency=Constant(nanoseconds(0.005))),
        service=ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=250_000),
        params={"groups": participants, "abandoned_s": abandoned_s, "operation_timeout_s": 60.0},
        workload=Workload(clients=2, kind="transactions", script=script),
        faults=(Crash(at=nanoseconds(HIT_S + crash[1]), target=crash[0], down=nanoseconds(DOWN_S)),) if crash else (),
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The median latency before the crash, and the latency of the next transaction after it, if that committed."""
    history = record.history
    took = np.where(history.outcome == OK, history.completed - history.invoked, np.nan) / 1e9
    following = took[np.argmax(history.invoked >= nanoseconds(NEXT_S))]
    return {
        "commit_s": float(np.nanmedian(took[history.invoked < nanoseconds(HIT_S)])),
        "next_s": None if np.isnan(following) else float(following),
    }


def conclude(result: SweepResult) -> Conclusion:
    """Latency, and the wait after each kind of crash, for the most participants."""
    df = comparable(result, "next_s")
    df = df[df["abandoned_s"] == df["abandoned_s"].max()]
    most = df[df["participants"] == df["participants"].max()]
    waits = most[most["failure"] != "none"].groupby("failure", sort=False)["next_s"].median().dropna()
    answer = f"Over {most['participants'].max()} groups a commit takes {shown(most['commit_s'].median(), 's')}."
    if len(waits):
        answer += (
            f" After the worst crash tried ({waits.idxmax()}), the next transaction on the same rows takes "
            f"{shown(waits.max(), 's')}."
        )
    df = df.assign(crashed=df["failure"].replace({"none": "nothing"}))
    sizes = sorted(df["participants"].unique())
    columns = {
        f"latency of the next transaction, {groups} groups": only(statistic("next_s", "s"), participants=groups)
        for groups in sizes
    }
    ends = {f"{groups} groups": df["next_s"].where(df["participants"] == groups) for groups in (sizes[0], sizes[-1])}
    panel = pairs(
        df.assign(**ends, crashed=df["crashed"].replace({"nothing": "no crash"})), "crashed",
        {name: name for name in ends}, title="The next transaction on the same rows, by what crashes",
        x_label="latency of the next transaction [s]",
    )  # fmt: skip
    return Conclusion(
        answer=answer,
        table=compared(df, "crashed", columns, heading="what crashes"),
        details=[
            "Assumes a round trip of 10 ms, election timeouts of 150 to 300 ms, a majority of every group alive, and "
            f"that a client ends a transaction that has been in its way for {df['abandoned_s'].max():g} s."
        ],
        panels=[panel],
    )


sweep = Sweep(
    name="commit-over-raft",
    question="What does two-phase commit over Raft groups cost, and how long are rows blocked after a crash?",
    grid={"failure": list(FAILURES), "participants": [2, 5], "abandoned_s": [0.5]},
    named=("failure",),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="next_s",
    conclude=conclude,
    axes={
        "failure": "What crashes during a transaction: nothing (none), the leader of the group that stores the "
        "decision, the leader of another group, or the coordinating client, before or after the decision is stored.",
        "participants": "Number of Raft groups that each transaction writes to, at least 2. A dead client's locks "
        "are cleared group by group, so more groups block rows for longer.",
        "abandoned_s": "Time for which a client waits for another transaction's lock before it ends that "
        "transaction, in seconds. It is the least time for which a dead client blocks rows.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
