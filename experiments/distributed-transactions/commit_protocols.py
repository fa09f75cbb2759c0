"""What does each commit protocol cost, and how long are participants in doubt if the coordinator dies?

Simulated. Each transaction writes a key on every participant and conflicts with no other. Its coordinator is a separate
server, or in Percolator the client. That server is not an acceptor of Paxos Commit, unless the protocol's name says so.
A disk takes 0.25 ms to sync, and a message takes 5 us of a server's time.

- *quiet*: nothing fails. Measures the latency and the messages of a commit.
- *crash*: the coordinator dies and restarts later. Measures how long participants are in doubt.
- *crashes*: the coordinator and each participant die in turn. Measures latency, throughput, aborts and time in doubt.
"""

from __future__ import annotations

from statistics import mean, median
from typing import TYPE_CHECKING, Any

from bench.errors import UsageError
from bench.faults.spec import Crash
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import alone, comparable, contenders
from bench.sweep.panels import lines, tables
from bench.sweep.subsets import only
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import commits
from bench.units import nanoseconds

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

FORCE_S = 0.00025
RATE = 100.0
CRASH_S = 0.6
"""Seconds into the load at which the coordinator dies."""
RESTART_S = 0.25
"""Seconds that each is down, where they die in turn."""
ON_ACCEPTOR = "Paxos Commit, faster, on an acceptor"
"""The way whose coordinator runs on the first acceptor's server, so that one crash takes both."""
WAYS: dict[str, tuple[str, dict[str, Any]]] = {
    "2PC, presumed abort": ("commit", {"presume": "abort"}),
    "2PC, presumed commit": ("commit", {"presume": "commit"}),
    "3PC": ("threephase", {}),
    "Paxos Commit": ("paxoscommit", {}),
    "Paxos Commit, faster": ("paxoscommit", {"faster": True}),
    ON_ACCEPTOR: ("paxoscommit", {"faster": True}),
    "Percolator": ("percolator", {}),
}
DELAYS = {
    "2PC, presumed abort": (4, 2),
    "2PC, presumed commit": (4, 3),
    "3PC": (6, 4),
    "Paxos Commit": (5, 2),
    "Paxos Commit, faster": (5, 2),
    ON_ACCEPTOR: (5, 2),
    "Percolator": (10, 2),
}
"""One-way delays and syncs that a client waits for."""


def predicted(way: str, rtt_s: float) -> float:
    """Seconds until the client knows, on an idle cluster."""
    delays, syncs = DELAYS[way]
    return delays * rtt_s / 2 + syncs * FORCE_S


def trial(
    part: str, way: str, rtt_s: float = 0.01, participants: int = 5, down_s: float = 0.0, crash_rate: float = 0.0
) -> Trial:
    """Transactions at equal distances; and a crash in the middle, or one of everybody."""
    protocol, params = WAYS[way]
    servers = [f"n{number + 1}" for number in range(participants + 1)]
    spare = servers.pop(0 if way == ON_ACCEPTOR else -1)
    patient = {"vote_s": 0.3 + 2 * rtt_s, "retry_s": max(0.1, 3 * rtt_s)}
    if protocol == "percolator":
        patient = {"lock_s": 0.3 + 6 * rtt_s, "ask_again_s": 0.1 + 3 * rtt_s}
    else:
        patient |= {"coordinator": spare}
        if protocol != "commit":
            patient |= {"patience_s": 0.6 + 4 * rtt_s}
    coordinator = "c1" if protocol == "percolator" else spare
    faults: tuple[Crash, ...] = ()
    load_s = 1.0
    if part == "crash":
        faults = (Crash(at=nanoseconds(CRASH_S), target=coordinator, down=nanoseconds(down_s)),)
        load_s = CRASH_S + down_s + 1.0
    elif part == "crashes":
        if not 0 < crash_rate <= 1 / RESTART_S:
            raise UsageError(f"crash_rate {crash_rate:g} is out of range: above 0, up to {1 / RESTART_S:g} a second")
        targets = (coordinator, *servers)
        faults = tuple(
            Crash(at=nanoseconds((turn + 0.25) / crash_rate), target=target, down=nanoseconds(RESTART_S))
            for turn, target in enumerate(targets)
        )
        load_s = len(targets) / crash_rate
    return commits(
        protocol,
        participants,
        RATE,
        network=Network(latency=Constant(nanoseconds(rtt_s / 2))),
        load_s=load_s,
        spare_first=way == ON_ACCEPTOR,
        service=ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=nanoseconds(FORCE_S)),
        params={**params, **patient},
        measure=("atomic-commitment",),
        invariants=False,
        trace=part == "quiet",
        faults=faults,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """How long participants were in doubt, and whether they agreed in the end.

    Averages are over the load. The final read that follows it is many more transactions, of one participant each.
    """
    end = result.spec.duration
    voted: dict[tuple[str, str], int] = {}
    committed: dict[str, bool] = {}
    waits = []
    for event in record.emitted:
        name = str(event.fields.get("transaction"))
        if event.name == "Voted" and event.fields["yes"] and event.at < end:
            voted.setdefault((event.node, name), event.at)
        elif event.name == "Decided" and (event.at < end or (event.node, name) in voted):
            committed[name] = bool(event.fields["commit"])
            if (event.node, name) in voted:
                waits.append((event.at - voted.pop((event.node, name))) / 1e9)
    steady = range(end // 2, end)  # as many transactions begin in it as end
    sent = sum(event.kind == "send" and event.node != event.peer and event.at in steady for event in record.trace or ())
    return {
        "blocked_s": result.figures["atomic-commitment.blocking_max_s"],
        "in_doubt_s": median(waits),
        "doubt_s": sum(waits) / len(committed),
        "aborted": 1 - mean(committed.values()),
        "split": float(result.measured.get("atomic-commitment", "valid") == "invalid"),
        "sent": sent / (RATE * len(steady) / 1e9) if sent else None,
    }


def conclude(result: SweepResult) -> Conclusion:
    """The quickest way, and the one that is blocked least."""
    df = comparable(result, "blocked_s")
    quiet, crash, crashes = (df[df["part"] == part] for part in PARTS)
    answers, panels = [], []
    columns = {}
    if len(quiet):
        far = quiet[quiet["rtt_s"] == quiet["rtt_s"].max()]
        rtt_s, count = far["rtt_s"].max(), quiet["participants"].max()
        fastest = contenders(far, "way", "p50_s")
        answers.append(fastest.claim(f"Commit latency is lowest with {fastest.text()}.", "the lowest commit latency"))
        columns[f"latency at {shown(rtt_s, 's')} round trip"] = only(statistic("p50_s", "s"), part="quiet", rtt_s=rtt_s)
        columns[f"messages per commit, {count} participants"] = only(
            statistic("sent"), part="quiet", participants=count
        )
        quiet = quiet.assign(model=[predicted(row.way, row.rtt_s) for row in quiet.itertuples()])
        panels.append(
            lines(
                quiet,
                "rtt_s",
                "p50_s",
                by="way",
                model="model",
                title="Latency of a commit",
                scale=1e3,
                log_x=True,
                log_y=True,
                from_zero=False,
                x_label="round trip [s]",
                y_label="median latency of a commit [ms]",
            )
        )
        panels.append(
            lines(
                quiet,
                "participants",
                "sent",
                by="way",
                title="Messages per commit",
                x_label="participants",
                y_label="messages per transaction",
            )
        )
    if len(crash):
        longest = crash[crash["down_s"] == crash["down_s"].max()]
        down_s, blocked = longest["down_s"].max(), longest.groupby("way")["blocked_s"].median()
        shortest, took = contenders(longest, "way", "blocked_s"), shown(blocked.min(), "s")
        dies = f"the coordinator dies for {shown(down_s, 's')} after it has asked all participants"
        answers.append(
            shortest.claim(
                f"If {dies}, they are in doubt for the shortest time with {shortest.text()} ({took}).",
                f"the shortest time in doubt ({took}) if {dies}",
            )
        )
        columns[f"in doubt, coordinator down {shown(down_s, 's')}"] = only(
            statistic("blocked_s", "s"), part="crash", down_s=down_s
        )
        panels.insert(
            0,
            # A row per protocol: as lines over the outage, those with the same timeout hide each other.
            tables(
                crash,
                "way",
                "down_s",
                {"longest time in doubt [s]": lambda rows: round(rows["blocked_s"].median(), 2)},
                title="How long participants are in doubt",
                caption="The longest time in each trial, as the median over the round trips.",
                x_label="the coordinator is down for",
                y_label="protocol",
            ),
        )
    if len(crashes):
        most = crashes[crashes["crash_rate"] == crashes["crash_rate"].max()]
        rate, top = most["crash_rate"].max(), contenders(most, "way", "throughput_ops_s", highest=True)
        won = f"Under repeated crashes, throughput is highest with {top.text()}."
        answers.append(top.claim(won, "the highest throughput under repeated crashes"))
        columns[f"transactions per second, of {RATE:g}, at {rate:g} crashes per second"] = only(
            statistic("throughput_ops_s"), part="crashes", crash_rate=rate
        )
        per_second = "crashes per second"
        panels += [
            lines(crashes, "crash_rate", y, by="way", title=title, x_label=per_second, y_label=label, scale=scale)
            for y, title, label, scale in (
                ("throughput_ops_s", "Throughput by crash rate", "transactions per second", 1.0),
                ("p50_s", "Latency by crash rate", "median latency [ms]", 1e3),
                ("aborted", "Aborts by crash rate", "attempts that abort [%]", 100.0),
                ("doubt_s", "Time in doubt, summed over the participants", "time in doubt per attempt [ms]", 1e3),
            )
        ]
    details = [
        "Three-phase commit is safe only if no message is ever later than its timeout.",
        "Assumes that a coordinator's messages to all participants leave together. For a crash between them, and for "
        "Paxos Commit that asks all acceptors, see `bench sweep in_doubt`.",
        "Assumes 5 us of work per message. For a slower coordinator, see `bench sweep commit_fanout`.",
    ]
    answer = alone(df, "way") or " ".join(answers[:2])
    table = compared(df, "way", columns, heading="protocol")
    return Conclusion(answer=answer, table=table, details=[*answers[2:], *details], panels=panels)


PARTS = {
    "quiet": ("way", "participants", "rtt_s"),
    "crash": ("way", "rtt_s", "down_s"),
    "crashes": ("way", "crash_rate"),
}
sweep = Sweep(
    name="commit-protocols",
    question="What does each commit protocol cost, and how long are participants in doubt if the coordinator dies?",
    grid={
        "part": list(PARTS),
        "way": list(WAYS),
        "participants": [2, 5, 10],
        "rtt_s": [0.0005, 0.01, 0.1],
        "down_s": [1.0, 5.0],
        "crash_rate": [0.5, 1.0, 2.0],
    },
    parts=PARTS,
    named=("way",),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="p50_s",
    conclude=conclude,
    axes={
        "part": "The scenario: no faults (quiet), one crash of the coordinator (crash), or the coordinator and every "
        "participant crashing in turn (crashes).",
        "way": "The commit protocol; 2PC and 3PC are two-phase and three-phase commit, and the presumption is the "
        "outcome assumed of a transaction that has no record. In the faster Paxos Commit, acceptors tell the "
        "participants directly; 'on an acceptor' puts the coordinator on an acceptor's server.",
        "participants": "Number of servers that each transaction writes to. Only the part 'quiet' varies it.",
        "rtt_s": "Round-trip time between any two nodes, in seconds. Commit latency grows in proportion to it.",
        "down_s": "Time for which the coordinator is down in the part 'crash', in seconds. Two-phase commit blocks "
        "for all of it.",
        "crash_rate": "Crashes per second in the part 'crashes', at most 4. Each node is down for 0.25 s.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
