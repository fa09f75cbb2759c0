"""Which election timeout should a Raft cluster use, given the round trip between its servers?

The leader stalls once, as long as leaders do in use, and is killed later, under open-loop load. A short timeout notices
the crash sooner; it also deposes a leader that merely stalls, and on a slow link it splits more votes. The choice
rests on the simulated trials, and a few live ones show whether the simulation can be believed.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from bench.faults.spec import Crash, Pause
from bench.faults.stalls import SOURCE, stall_s
from bench.metrics.recovery import leader_at
from bench.network import Lognormal, Network
from bench.results.grid import show, spaced
from bench.sweep import Conclusion, Panel, Sweep, SweepResult, observed
from bench.theory import divergence
from bench.theory.votes import outage
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import open_loop
from bench.trial.record import writes_again
from bench.units import nanoseconds, plural

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

    from bench.trial.record import RunRecord

Timeout = tuple[float, float]

RATE = 150.0
"""Operations a second, arriving at random."""
JITTER = 0.3
"""Sigma of the logarithm of each one-way delay: the 99.9th percentile is 2.5 times the median."""
STALL_AT_S, REST_S = 0.3, 0.7
"""When the leader stalls, and how long it is left alone before it is killed."""


def trial(nodes: int, rtt_s: float, election_timeout_s: Timeout, seed: int) -> Trial:
    """The leader stalls, comes back, and dies; the load goes on until the slowest timeout has long run out."""
    stalled_s = stall_s(seed)
    crash_s = STALL_AT_S + stalled_s + REST_S
    after_s = max(1.8, 1.3 * election_timeout_s[1] + 0.4)
    return open_loop(
        "raft",
        RATE,
        clients=8,
        warmup_s=0.0,
        load_s=crash_s + after_s,
        nodes=nodes,
        network=Network(latency=Lognormal(nanoseconds(rtt_s / 2), JITTER)),
        params={"election_timeout_s": election_timeout_s, "retry_s": 0.1},
        service=ServiceTimes(byte=0.0),  # values of 16 bytes: beside a message, copying them costs nothing
        faults=(
            Pause(at=nanoseconds(STALL_AT_S), target="leader", length=nanoseconds(stalled_s)),
            Crash(at=nanoseconds(crash_s), target="leader", down=nanoseconds(after_s - 0.4)),
        ),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The outage after the crash alone, and whether it hit a leader: the longest one of a trial may be the stall."""
    crash = next((fault for fault in record.faults if fault.kind == "crash"), None)
    if crash is None:
        return {}
    hit = leader_at(record.leaders, crash.start) in crash.targets
    return {
        "crash_hit": float(hit),
        "back_s": writes_again(record.history, [crash.start]) if hit else None,
        "deposed": float(result.leader_changes > 1),
        "silent": float(result.unavailable_censored),
    }


def usable(df: pd.DataFrame) -> pd.DataFrame:
    """Complete trials in which the crash hit a leader, and those that had not recovered when the load ended.

    The latter count whomever the crash hit: where a timeout lets nobody become leader, there is none to be hit.
    """
    if "back_s" in df:
        df = df.assign(leader_hit=df["crash_hit"] > 0, unavailable_s=df["back_s"].fillna(df["unavailable_s"]))
    asked = df["leader_hit"] | df["unavailable_censored"].astype(bool)
    return df[(df["trial"] == "complete") & asked & df["unavailable_s"].notna()]


def inside_band(df: pd.DataFrame) -> tuple[int, int]:
    """(live trials inside the middle 90% of their cell's simulated outages, live trials that have such a band)."""
    inside = total = 0
    rows = usable(df)
    for _, group in rows.groupby("cell"):
        simulated = observed(group[group["runtime"] == "sim"], "unavailable_s")
        live = observed(group[group["runtime"] == "ray"], "unavailable_s")
        if len(simulated):
            # a band that ends among trials that had not recovered has no upper end
            low, high = (float(np.quantile(simulated.replace(np.inf, 1e12), share)) for share in (0.05, 0.95))
            inside += int(((live >= low) & ((live <= high) | (high > 1e9))).sum())
            total += len(live)
    return inside, total


def conclude(result: SweepResult) -> Conclusion:
    """What the choice assumes, whether the simulation can be believed, and the outages at each round trip."""
    df = result.frame()
    trips = sorted(df["rtt_s"].unique())
    span = " to ".join(dict.fromkeys(map(spaced, (trips[0], trips[-1]))))
    rows = usable(df)
    return Conclusion(
        answer=f"This assumes round trips of {span}, and leaders that stall as in one etcd cluster with a slow disk "
        "(mostly under 1 s).",
        details=[*_against_live(df), *_against_model(rows[rows["runtime"] == "sim"])],
        panels=[_panel(df, rtt) for rtt in trips],
        invitation="now break it: bench run raft --runtime sim --mutant vote-not-persisted\n"
        "for your own cluster: bench ask election-timeout network=rtt.csv stalls=gc.log",
    )


def _against_live(df: pd.DataFrame) -> list[str]:
    if (df["runtime"] == "sim").all():
        return ["No live trial was run, so the simulation was not checked against real processes."]
    inside, total = inside_band(df)
    if not total:
        return []
    return [
        f"{inside} of {plural(total, 'live trial')} ({inside / total:.0%}) lie inside the middle 90% of the "
        "simulated outages of their cell; about 90% would, if the simulation were exact."
    ]


def model(nodes: int, rtt_s: float, timeout: Timeout) -> np.ndarray[Any, np.dtype[np.float64]]:
    """Outages in s without split votes, lost messages, queues and the clients' retries.

    Followers hear from the leader at every operation, and at least every half of the shortest timeout.
    """
    return outage(nodes - 1, timeout, rtt_s, heartbeat_s=min(timeout[0] / 2, 1 / RATE), client_s=rtt_s)


def _against_model(simulated: pd.DataFrame) -> list[str]:
    """How far the simulated medians are from what the timeout, the last message and the round trips make."""
    found = []
    for (nodes, rtt, timeout), rows in simulated.groupby(["nodes", "rtt_s", "election_timeout_s"]):
        seen = observed(rows, "unavailable_s")
        if len(seen):
            where = f"{nodes} nodes, {spaced(rtt)}, {show('election_timeout_s', timeout)}"
            found.append((divergence(model(nodes, rtt, timeout), seen), where))
    if not found:
        return []
    found.sort(key=lambda each: abs(each[0].ratio - 1))
    (near, here), (far, there) = found[0], found[-1]
    return [
        "A model of the timeout, the leader's last message and four round trips (PreVote, vote, commit, client), "
        f"without split votes and the clients' retries: the simulated median is closest at {here}, {near}, and "
        f"farthest at {there}, {far}."
    ]


def _panel(df: pd.DataFrame, rtt_s: float) -> Panel:
    def draw() -> Figure:
        from bench.report.plots import Series, distribution

        rows = usable(df[df["rtt_s"] == rtt_s])
        timeouts = sorted(rows["election_timeout_s"].unique())
        series = [
            Series(
                label=f"{nodes} nodes",
                simulated=[_values(rows, "sim", nodes, timeout) for timeout in timeouts],
                live=[_values(rows, "ray", nodes, timeout) for timeout in timeouts],
                model=[float(np.median(model(nodes, rtt_s, timeout))) for timeout in timeouts],
            )
            for nodes in sorted(rows["nodes"].unique())
        ]
        ticks = [show("election_timeout_s", timeout) for timeout in timeouts]
        label = f"election timeout, with a round trip of {spaced(rtt_s)}"
        return distribution(series, ticks, x_label=label, y_label="outage after the crash [s]")

    return Panel(
        title=f"Outage after the leader's crash, round trip {spaced(rtt_s)}",
        caption="Dots: simulated trials. Thin line: their middle 90%; thick line: the middle half; tick: the median. "
        "Diamonds: live trials. Triangles: the median that a model without split votes and retries predicts. A trial "
        "that had not recovered when the load ended stands at what was seen of its outage.",
        draw=draw,
    )


def _values(rows: pd.DataFrame, runtime: str, nodes: int, timeout: Timeout) -> list[float]:
    mask = (rows["runtime"] == runtime) & (rows["nodes"] == nodes) & (rows["election_timeout_s"] == timeout)
    return [float(value) for value in rows[mask]["unavailable_s"]]


sweep = Sweep(
    name="election_timeout",
    question="Which election timeout should a Raft cluster use, given the round trip between its servers?",
    grid={
        "nodes": "@small",
        "rtt_s": [0.001, 0.020],
        "election_timeout_s": [(0.15, 0.3), (0.5, 1.0), (1.0, 2.0)],
    },
    trial=trial,
    seeds=100,
    live=1,
    live_where=lambda nodes, **_: nodes == 3,  # most of the time is for simulation: advice needs many crashes
    budget_s=190.0,
    measure=measure,
    choose=("election_timeout_s",),
    want="deposed <= 2%, silent <= 2%, then back_s",
    shares=("deposed", "silent"),
    titles={
        "deposed": "stalls that cause an election",
        "silent": "trials without a recovery",
        "back_s": "outage after a crash",
    },
    axes={
        "nodes": "Number of servers in the cluster.",
        "rtt_s": "Typical round-trip time between two servers.",
        "election_timeout_s": "Range from which a follower draws how long it waits for its leader before it starts an "
        "election. A longer timeout rides out longer stalls, and makes the outage after a crash longer.",
    },
    conclude=conclude,
    biases=(
        f"Each message is delayed by half the round trip, lognormal with sigma {JITTER}, independently of the others: "
        "real networks also have bursts, which punish short timeouts more.",
        f"Each leader stalls once, for as long as was counted elsewhere: {SOURCE}. That cluster's disk was slow: "
        "`bench measure` finds the stalls of yours, and `bench ask election-timeout` takes them.",
        "PreVote and CheckQuorum are on, as by default; the published figures of Raft are without them.",
        "An outage that outlasts the load is measured to its end if the cluster recovers by itself while a client "
        "waits. Otherwise it is drawn up to the end of the load, and ranked behind all that ended.",
        "Clients ask another server after 100 ms without an answer: an outage shorter than that may be seen as longer.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
