"""What does EPaxos gain across continents, and what if clients write the same keys?

Each of five regions has one replica and one client, with the round trips measured on EC2 in 2013. With EPaxos a client
uses the replica of its region, and with Raft the leader. Nine operations in ten are writes; the fewer keys there are,
the more often two conflict. EPaxos answers once a command is executed, which can be later than its commit, because the
commands that it depends on are executed first.
"""

from __future__ import annotations

from itertools import takewhile
from typing import TYPE_CHECKING, Any

import msgspec
import numpy as np

from bench.history import OK
from bench.history.history import WRITE
from bench.network.presets import EC2_2013, network
from bench.results.answer import Metric, number, shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared, statistic
from bench.sweep.panels import one_world, tables, unfolded
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload
from protocols.consensus.epaxos.quorum import fast_quorum

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

REGIONS = ("VA", "OR", "CA", "EU", "JP")
WITHIN_MS = 0.6
KEYS = (1000, 20, 5, 1)
PARAMS: dict[str, dict[str, Any]] = {
    "epaxos": {"recovery_s": 3.0, "retry_s": 5.0, "operation_timeout_s": 20.0},
    "raft": {"election_timeout_s": (1.0, 2.0), "retry_s": 2.0},
}


def meets(keys: int) -> float:
    """The share of operations on a key that another of the five clients uses at the same time.

    >>> [round(meets(keys), 3) for keys in KEYS]
    [0.004, 0.185, 0.59, 1.0]
    """
    return 1 - (1 - 1 / keys) ** (len(REGIONS) - 1)


def by_table_ms(region: str) -> float:
    """A commit on the fast path by the table: the round trip to the last member of the region's fast quorum."""
    others = [EC2_2013.get((region, other), EC2_2013.get((other, region), 0.0)) for other in REGIONS if other != region]
    return sorted(others)[fast_quorum(len(REGIONS)) - 2]


def trial(protocol: str, keys: int, sigma: float | None = None) -> Trial:
    """A closed loop of one client a region, for twelve seconds of which the first three are not counted.

    ``sigma``: of the delays' logarithm, where not the network's own.
    """
    where = network("ec2-2013")
    if sigma is not None and where.regions is not None:
        where = msgspec.structs.replace(where, regions=msgspec.structs.replace(where.regions, sigma=sigma))
    return Trial(
        protocol=protocol,
        nodes=5,
        duration=nanoseconds(12),
        warmup=nanoseconds(3),
        liveness=nanoseconds(30),
        network=where,
        params=PARAMS[protocol],
        workload=Workload(clients=5, keys=keys, mix=(("read", 0.1), ("write", 0.9))),
        service=ServiceTimes(fsync=100_000, byte=0.0),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """By the client's region when writes were committed and answered; the slow path's share; where Raft's leader is.

    Each replica of EPaxos has one client, with one operation under way. So what the replica marks between the begin and
    the end of an operation is that operation's commit; a client told of it then would know half a round trip later.
    """
    leaders = {node for _, node in record.leaders}
    leaderless = result.protocol == "epaxos"
    if len(leaders) != (0 if leaderless else 1):
        return {"leader": None}  # leadership changed while it was measured
    found: dict[str, float | None] = {"leader": -1.0 if leaderless else float(leaders.pop()[1:]) - 1}
    history = record.history
    slow = []
    for client, region in enumerate(REGIONS):
        chosen = (history.client == client) & (history.function == WRITE) & (history.outcome == OK)
        chosen &= history.invoked >= result.spec.warmup
        invoked, completed = history.invoked[chosen], history.completed[chosen]
        if len(invoked) < 3:
            continue
        found[f"answered_s.{region}"] = found[f"committed_s.{region}"] = float(np.median(completed - invoked)) / 1e9
        if leaderless:
            marks = [each for each in record.marks if each.node == f"n{client + 1}" and each.name.endswith("_path")]
            at = np.array([each.at for each in marks])
            first = np.searchsorted(at, invoked)
            found[f"committed_s.{region}"] = float(np.median(at[first] - invoked)) / 1e9 + WITHIN_MS / 2e3
            slow.append(float(np.mean([marks[place].name == "slow_path" for place in first])))
    return {**found, "slow": float(np.mean(slow)) if slow else None}


def setting(protocol: str, keys: int, leader: float) -> str:
    """What is compared."""
    if protocol == "raft":
        return f"Raft, leader in {REGIONS[int(leader)]}"
    return f"EPaxos, {meets(keys):.{1 if meets(keys) < 0.01 else 0}%} conflict"


def _mean_s(rows: pd.DataFrame, metric: str) -> float:
    """The mean over the clients' regions of the median over trials."""
    return float(rows.groupby("client", observed=True)[metric].median().mean())


def _over_regions(metric: str) -> Column:
    def cell(rows: pd.DataFrame) -> Metric:
        return number(_mean_s(rows, metric), "s", "simulated" if rows["runtime"].iloc[0] == "sim" else "measured")

    return cell


def _winner(long: pd.DataFrame) -> str:
    """Up to which share of conflicts EPaxos answers sooner than Raft with its best leader."""
    times = {name: _mean_s(rows, "answered_s") for name, rows in long.groupby("setting", observed=True)}
    best = min(times, key=lambda name: times[name])
    raft = [times[name] for name in long[long["protocol"] == "raft"]["setting"].unique()]
    keys = sorted(long[long["protocol"] == "epaxos"]["keys"].unique(), reverse=True)
    if not raft or not keys:
        return f"Writes are answered soonest, after {shown(times[best], 's')}, by {best}."
    faster = list(takewhile(lambda each: times[setting("epaxos", each, -1)] < min(raft), keys))
    rival = f"Raft with the best leader tried ({shown(min(raft), 's')})"
    if not faster:
        return f"Even with the fewest conflicts tried, EPaxos answers writes no sooner than {rival}."
    return (
        f"EPaxos answers writes sooner than {rival} with up to {shown(meets(faster[-1]), 'share')} of the operations "
        f"in conflict{', but not at the next higher share tried' * (len(faster) < len(keys))}."
    )


def conclude(result: SweepResult) -> Conclusion:
    """Each setting on average over the regions."""
    df = one_world(result.complete("leader", "slow")).dropna(subset="leader")
    if df.empty:
        return Conclusion(answer="The leader changed in every trial, so there is nothing to compare.")
    df = df.assign(setting=[setting(*row) for row in zip(df["protocol"], df["keys"], df["leader"], strict=True)])
    df = df.sort_values(["leader", "cell"], kind="stable")
    df["setting"] = df["setting"].astype("category").cat.set_categories(df["setting"].unique())
    long = unfolded(df, ["committed_s", "answered_s"], "client", REGIONS)
    columns = {
        "write committed after": _over_regions("committed_s"),
        "write answered after": _over_regions("answered_s"),
        "writes on the slow path": statistic("slow", "share", "mean"),
    }
    return Conclusion(
        answer=f"{_winner(long)} Times are averages over five regions with one client each.",
        table=compared(long, "setting", columns),
        panels=[
            tables(long, "setting", "client",
                   {f"write {what} after [ms]": lambda rows, what=what: 1e3 * rows[f"{what}_s"].median()},
                   title=f"When a write is {what}", x_label="client's region", y_label=" ")
            for what in ("answered", "committed")
        ],
    )  # fmt: skip


sweep = Sweep(
    name="epaxos-wan",
    question="What does EPaxos gain across continents, and what if clients write the same keys?",
    grid={"protocol": ["epaxos", "raft"], "keys": list(KEYS)},
    where=lambda protocol, keys: protocol == "epaxos" or keys == KEYS[0],  # Raft does not care
    enough=lambda protocol, keys: 10 if protocol == "epaxos" else None,  # Raft's trials are grouped by their leader
    trial=trial,
    measure=measure,
    seeds=30,
    metric="p50_s",
    conclude=conclude,
    axes={
        "protocol": "The protocol: with epaxos each client uses the replica of its own region, and with raft all "
        "clients use the leader.",
        "keys": "Number of keys that the five clients share. With fewer keys more operations conflict, which slows "
        "EPaxos but not Raft.",
    },
    biases=("Raft's leader is wherever the first election puts it, so with few seeds some regions never lead.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
