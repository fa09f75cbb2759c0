"""What does a smaller replication quorum gain a Paxos cluster, and what does it cost?

Of five servers, Q2 must vote for a value, and a leader needs promises from 6 - Q2. Every quorum of one phase then
intersects every quorum of the other, which is all that safety needs (Howard, Malkhi and Spiegelman, 2016). The sweep
measures operations and elections across three continents, and latency and outages on a local network while some servers
are slow or down.
"""

from __future__ import annotations

from collections.abc import Callable
from functools import cache
from typing import TYPE_CHECKING

import numpy as np

from bench.faults.spec import AnyFault, Crash, SlowLink
from bench.history import OK
from bench.network.latency import Constant
from bench.network.presets import network
from bench.results.answer import Comparison, Source, number, shown
from bench.run import run_trial
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared, statistic
from bench.sweep.panels import one_world, tables
from bench.theory.quorums import quorum_round_trip
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

SERVERS = 5
REGIONS = ("VA", "OR", "CA", "EU", "JP")
SETTINGS = ("continents", "followers slow", "followers down", "leader down")
SLOW_MS = 20
DOWN_S = 2.0
DIES = nanoseconds(4)
"""When the leader dies, between continents."""
MIX = (("read", 0.5), ("write", 0.5))
"""Reads go through the log as writes do, and take as long."""


def trial(setting: str, phase2: int, affected: int, seed: int) -> Trial:
    """Five operations a second from each region until the leader dies; or 50 on a local network, where so many servers
    are slow, or down."""
    if setting == "continents":
        return Trial(
            protocol="paxos",
            nodes=SERVERS,
            duration=nanoseconds(8),
            network=network("ec2-2013"),
            params={"phase2_quorum": phase2, "election_timeout_s": (1.0, 2.0), "retry_s": 2.0},
            faults=(Crash(at=DIES, target="leader", down=nanoseconds(3)),),
            workload=Workload(clients=5, keys=50, rate=25.0, mix=MIX),
            service=ServiceTimes(fsync=100_000, byte=0.0),
        )
    leader = first_leader(phase2, seed)
    others = [name for name in (f"n{number}" for number in range(1, SERVERS + 1)) if name != leader]
    victims = ([leader] if setting == "leader down" else []) + others
    if setting == "followers slow":
        extra = Constant(nanoseconds(SLOW_MS / 1e3))
        late = [
            SlowLink(at=0, target=name, extra=extra, length=nanoseconds(1), clients="all")
            for name in victims[:affected]
        ]
        return rack(phase2, seed, 1.0, *late)
    down = [Crash(at=nanoseconds(0.5), target=name, down=nanoseconds(DOWN_S)) for name in victims[:affected]]
    return rack(phase2, seed, 3.5, *down)


def rack(phase2: int, seed: int, duration_s: float, *faults: AnyFault) -> Trial:
    """50 operations a second on a local network."""
    return Trial(
        protocol="paxos",
        nodes=SERVERS,
        seed=seed,
        duration=nanoseconds(duration_s),
        network=network("lan"),
        params={"phase2_quorum": phase2},
        faults=faults,
        workload=Workload(clients=8, keys=50, rate=50.0, mix=MIX),
    )


@cache
def first_leader(phase2: int, seed: int) -> str:
    """Who leads when the load begins: the same in every trial on that network with that seed, whatever happens then."""
    _, record = run_trial(rack(phase2, seed, 0.001))
    return record.leaders[-1][1]


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Between continents the leader's region, as its place among them, and the median operation of its own client.

    None where leadership changed while it was measured.
    """
    if result.spec.network.regions is None or any(0 < when < DIES for when, _ in record.leaders):
        return {"leader": None}
    place = int(next(node for when, node in reversed(record.leaders) if when <= 0)[1:]) - 1
    history = record.history
    chosen = (history.client == place) & (history.outcome == OK) & (history.completed < DIES)
    times = (history.completed - history.invoked)[chosen]
    return {"leader": float(place), "beside_s": float(np.median(times)) / 1e9}


def predicted_ms(region: str, phase2: int) -> float:
    """What the quorum's last round trip takes, and the client's own within the region."""
    trips = quorum_round_trip(network("ec2-2013"), SERVERS, phase2, REGIONS.index(region), 20_000)
    return float(np.median(trips)) * 1e3 + 0.6


def _survives(phase2: int) -> int:
    """How many servers may be down with the leader among them: both quorums must remain."""
    return SERVERS - max(phase2, SERVERS + 1 - phase2)


def _answer(beside_s: dict[int, float], smallest: int) -> str:
    """The quorum nearest to a majority against the majority, in latency and in failures that it survives."""
    majority = SERVERS // 2 + 1
    phase2 = min(beside_s, key=lambda each: (each == majority, abs(each - majority), each), default=smallest)
    name = f"With a replication quorum of {phase2}"
    price = f"the cluster survives the loss of any {plural(_survives(phase2), 'server')}"
    price += f", instead of {_survives(majority)}" * (phase2 != majority)
    if not _survives(phase2):
        price = "the cluster stops until a failed leader is back"
    if not beside_s:
        return f"{name}, {price}. Latency between continents was not measured."
    rival = f", against {shown(beside_s[majority], 's')} with a majority" if {majority} < set(beside_s) else ""
    return f"{name}, a client beside the leader waits {shown(beside_s[phase2], 's')}{rival}. {price.capitalize()}."


def _table(df: pd.DataFrame, beside_s: dict[int, float]) -> Comparison:
    """Latency and elections between continents, or else the outages; and the failures that each quorum survives."""

    def of_quorum(value: Callable[[int], float], unit: str, source: Source) -> Column:
        return lambda rows: number(value(int(rows["phase2"].iloc[0])), unit, source)

    columns = {"longest outage": statistic("unavailable_s", "s", "max")}
    if beside_s:
        source: Source = "simulated" if df["runtime"].iloc[0] == "sim" else "measured"
        columns = {
            "latency beside the leader": of_quorum(lambda phase2: beside_s.get(phase2, np.nan), "s", source),
            "election takes": lambda rows: statistic("elect_s", "s")(rows.dropna(subset="leader")),
        }
    columns["followers that may be down"] = of_quorum(lambda phase2: SERVERS - phase2, "", "computed")
    columns["any servers that may be down"] = of_quorum(_survives, "", "computed")
    return compared(df, "phase2", columns, heading="replication quorum")


def same_regions(far: pd.DataFrame) -> pd.DataFrame:
    """The trials of the regions that led with every quorum, if any did: the region matters as much as the quorum."""
    everywhere = far.groupby("region")["phase2"].transform("nunique") == far["phase2"].nunique()
    return far[everywhere] if everywhere.any() else far


def conclude(result: SweepResult) -> Conclusion:
    """What each size of the phase 2 quorum brings beside the leader, and which failures it tolerates."""
    df = one_world(result.complete("leader", "beside_s", "elect_s"))
    df["unavailable_s"] = df["unavailable_s"].fillna(0.0)
    beside_s, details, panels = {}, [], []
    far = df.dropna(subset="leader")
    far = same_regions(far.assign(region=[REGIONS[int(place)] for place in far["leader"]]))
    for phase2, rows in far.groupby("phase2"):
        medians = rows.groupby("region")["beside_s"].median() * 1e3
        beside_s[int(phase2)] = medians.mean() / 1e3
        told = ", ".join(f"{region} {ms:.1f} ({predicted_ms(region, phase2):.1f})" for region, ms in medians.items())
        elected = rows["elect_s"].dropna() * 1e3
        details.append(
            f"Q2 = {phase2}, Q1 = {SERVERS + 1 - phase2}: an operation beside the leader takes {told} ms (the "
            f"model in brackets); {f'an election {elected.median():.0f} ms' if len(elected) else 'nobody was elected'}."
        )
    axis = "replication quorum, of 5 servers"
    if len(far):
        far["region"] = far["region"].astype("category").cat.set_categories(REGIONS)
        beside = {"latency for a client beside the leader [ms]": lambda rows: 1e3 * rows["beside_s"].median()}
        panels.append(tables(far, "region", "phase2", beside, title="What a smaller quorum saves between continents",
                             x_label=axis, y_label="leader's region"))  # fmt: skip
    near = df[df["setting"] != "continents"]
    if len(near):

        def of(setting: str, column: str, scale: float) -> object:
            return lambda rows: scale * rows[rows["setting"] == setting][column].median()

        values = {
            f"latency while followers answer {SLOW_MS} ms late [ms]": of("followers slow", "p50_s", 1e3),
            f"outage, followers down for {DOWN_S:g} s [s]": of("followers down", "unavailable_s", 1),
            f"outage, leader and others down for {DOWN_S:g} s [s]": of("leader down", "unavailable_s", 1),
        }
        panels.append(tables(near, "affected", "phase2", values, title="Slow and failed servers", x_label=axis,
                             y_label="servers affected"))  # fmt: skip
    return Conclusion(
        answer=_answer(beside_s, int(df["phase2"].min())),
        table=_table(df, beside_s),
        details=details,
        panels=panels,
    )


sweep = Sweep(
    name="flexible-paxos",
    question="What does a smaller replication quorum gain a Paxos cluster, and what does it cost?",
    grid={"setting": list(SETTINGS), "phase2": [1, 2, 3, 4], "affected": [0, 1, 2, 3, 4]},
    named=("setting",),
    where=lambda setting, phase2, affected: (setting == "continents") == (affected == 0),
    enough=lambda setting, phase2, affected: None if setting == "continents" else 6,
    trial=trial,
    measure=measure,
    seeds=30,
    conclude=conclude,
    axes={
        "setting": "What happens: the servers are in five regions and the leader dies (continents), or on a local "
        "network some followers answer 20 ms late (followers slow) or are down for 2 s without the leader (followers "
        "down) or with it (leader down).",
        "phase2": "Replication quorum: how many of the five servers must vote for a value. An election then needs 6 "
        "minus that many, so a smaller quorum makes operations faster and elections harder.",
        "affected": "Number of servers that are slow or down. The setting continents takes 0, and the others at "
        "least 1.",
    },
    biases=(
        "The leader is wherever the first election puts it. Latency is the mean over the regions that led with every "
        "quorum.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
