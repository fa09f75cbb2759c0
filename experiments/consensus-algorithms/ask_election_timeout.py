"""Which election timeout keeps my leader in office through its stalls, and still replaces a dead one soon?

A formula gives the needless elections of each setting, because they are too rare to count. Trials then stall and hang
the leader under the few settings that it leaves. The systems' keys and their sources are in ``bench.tune.timeouts``.
"""

from __future__ import annotations

import math
from dataclasses import astuple, dataclass

import numpy as np

from bench.errors import UsageError
from bench.network.latency import Empirical
from bench.questions import (
    Choice,
    Comparison,
    Configuration,
    Decision,
    Distribution,
    Links,
    Panel,
    Question,
    Trials,
    inputs,
    number,
    shown,
)
from bench.questions.forms import or_auto, or_milliseconds, or_pairs
from bench.questions.plots import Curve, over_setting
from bench.questions.rounding import tolerance
from bench.questions.subjects.election_search import MARGIN, NEVER, WIDE_MARGIN, Search
from bench.questions.subjects.failover import Cluster, Tried, confirm, median_s, simulate
from bench.report.results.answer import Source
from bench.theory.elections import Timers
from bench.theory.stalls import NETWORK, STALLS, SYNCS, Cause, Stalls
from bench.tune import timeouts
from bench.tune.timeouts import SYSTEMS, Setting

DEFAULT_STALLS, DEFAULT_SYNCS = "..200ms", "p50:2ms,p99:10ms"
RETRANSMISSION_S = 0.2
"""The least that TCP on Linux waits before it sends a lost packet again."""


@dataclass(frozen=True)
class Situation:
    """A cluster, what delays its leader, its present setting, and the user's bounds."""

    system: str = inputs.choice("etcd", "The system whose keys the answer uses.", tuple(SYSTEMS))
    members: int = inputs.count("3", "Voting members, or the replicas of a range.", 3, 9, also=("nodes", "servers"))
    network: Links = or_pairs(inputs.network("1ms", "Round trips between the members."))
    stalls: Distribution = inputs.durations(
        DEFAULT_STALLS, "How long the leader's process stops: GC pauses, CPU starvation, VM migrations. Give a single "
        "slow fsync from a log line here.", "stall", 3600, also=("stall", "pauses", "gc"),
    )  # fmt: skip
    stall_rate: float | None = or_auto(
        inputs.frequency("auto", "How often the leader stalls. Auto is the file's rate, or 10/day.", "day", 1e-4, 1e8)
    )
    syncs: Distribution = inputs.durations(
        DEFAULT_SYNCS, "How long all fsyncs of the log take, fast ones included, such as etcd's /metrics saved to a "
        "file. One value means that every fsync takes so long.", "sync", 600,
        also=("sync", "fsync", "wal_fsync", "disk"),
    )  # fmt: skip
    sync_rate: float | None = or_auto(
        inputs.frequency(
            "auto", "How often the leader syncs its log. Auto is the file's rate, or 10/s.", "s", 1e-9, 1e5
        )
    )
    allowed: float = inputs.frequency("1/month", "The most needless elections that you accept.", "month", 0, 1e5)
    failover: float = inputs.duration(
        {"etcd": "20s", "consul": "30s", "zookeeper": "60s", "cockroachdb": "20s"},
        "The longest time without a leader that you accept, in nine of ten failures.", 0.05, 600, also=("outage",),
    )  # fmt: skip
    election_timeout: float = or_milliseconds(
        inputs.duration({"etcd": "1000ms"}, "The present --election-timeout.", 0.005, 50, also=("timeout", "current"))
    )
    heartbeat_interval: float = or_milliseconds(
        inputs.duration({"etcd": "100ms"}, "The present --heartbeat-interval.", 0.001, 10, also=("heartbeat",))
    )
    raft_multiplier: int = inputs.count({"consul": "5"}, "The present performance.raft_multiplier.", 1, 10)
    tick_time: float = or_milliseconds(
        inputs.duration({"zookeeper": "2000ms"}, "The present tickTime.", 0.01, 60, also=("tickTime",))
    )
    sync_limit: int = inputs.count({"zookeeper": "5"}, "The present syncLimit, in ticks.", 1, 1000, also=("syncLimit",))
    init_limit: int = inputs.count(
        {"zookeeper": "10"}, "The present initLimit, in ticks.", 1, 10**5, also=("initLimit",)
    )
    leases: str = inputs.choice(
        {"cockroachdb": "leader"},
        "The kind of range leases: leader if kv.raft.leader_fortification.fraction_enabled is 1, and epoch otherwise.",
        ("leader", "epoch"),
    )
    support_duration: float = inputs.duration(
        {"cockroachdb": "3s"}, "The present support duration of store liveness, for leader leases.", 1.5, 60,
        also=("COCKROACH_STORE_LIVENESS_SUPPORT_DURATION",),
    )  # fmt: skip
    election_ticks: int = inputs.count(
        {"cockroachdb": "4"}, "The present election timeout in ticks of 500 ms, for epoch leases.", 4, 120,
        also=("COCKROACH_RAFT_ELECTION_TIMEOUT_TICKS",),
    )  # fmt: skip

    def __post_init__(self) -> None:
        """Refuse what the system would refuse, and a key that has no effect."""
        if self.system == "etcd" and round(self.election_timeout * 1e3) < timeouts.ETCD_LEAST_BEATS * round(
            self.heartbeat_interval * 1e3
        ):
            raise UsageError(
                f"heartbeat-interval {shown(self.heartbeat_interval, 's')} is invalid: etcd allows at most a fifth of "
                f"election-timeout {shown(self.election_timeout, 's')}"
            )
        if self.leases == "leader" and self.election_ticks != 4:
            raise UsageError(
                f"election-ticks {self.election_ticks} needs leases=epoch; otherwise give support-duration"
            )
        if self.leases == "epoch" and self.support_duration != 3:
            raise UsageError(
                f"support-duration {self.support_duration:g}s needs leases=leader; otherwise give election-ticks"
            )


def settings_of(given: Situation) -> tuple[Setting, list[Setting]]:
    """The present setting, and the round ones to choose from in ascending order."""
    if given.system == "etcd":
        timeout_ms, beat_ms = round(given.election_timeout * 1e3), round(given.heartbeat_interval * 1e3)
        return timeouts.etcd(timeout_ms, beat_ms), timeouts.etcd_choices(beat_ms, median_s(given.network))
    if given.system == "consul":
        return timeouts.consul(given.raft_multiplier), [timeouts.consul(each) for each in range(1, 11)]
    if given.system == "zookeeper":
        tick_ms = round(given.tick_time * 1e3)
        current = timeouts.zookeeper(tick_ms, given.sync_limit, given.init_limit)
        return current, timeouts.zookeeper_choices(tick_ms, given.init_limit)
    seconds = (3, 4, 5, 6, 8, 10, 12, 15, 20, 30)
    if given.leases == "leader":
        return timeouts.cockroach_support(given.support_duration), [timeouts.cockroach_support(s) for s in seconds]
    return timeouts.cockroach_ticks(given.election_ticks), [timeouts.cockroach_ticks(2 * s) for s in (2, *seconds)]


def stalls_of(given: Situation) -> Stalls:
    """What delays the heartbeats of this system's leader."""

    def cause(name: str, lengths: Distribution, per_s: float | None, typical: float) -> Cause:
        per_day = lengths.measured.per_day if lengths.measured else None
        return Cause(name, lengths, per_s or (per_day / 86_400 if per_day else typical))

    causes = [cause(STALLS, given.stalls, (given.stall_rate or 0) / 86_400, 10 / 86_400)]
    if SYSTEMS[given.system].waits_for_disk:
        causes.append(cause(SYNCS, given.syncs, given.sync_rate, 10.0))
    latency = given.network.network.latency
    lossy = isinstance(latency, Empirical) and latency.loss > 0
    # A heartbeat is late by one slow trip at most. Consul's leader also needs the answer, to renew its lease.
    delay_s = given.network.longest_s / (1 if given.system == "consul" else 2)
    return Stalls(causes, given.members - 1, delay_s + lossy * (RETRANSMISSION_S + given.network.rtt_s), latency)


def search_of(given: Situation) -> Search:
    """The situation as the formulas and the trials need it."""
    system, stalls = SYSTEMS[given.system], stalls_of(given)
    stall_s = float(f"{stalls.longest_s(max(given.allowed, 1e-3)):.2g}")
    current, choices = settings_of(given)
    left_out = {
        "stalls": given.stalls.assumed,
        "syncs": given.syncs.assumed and system.waits_for_disk,
    }
    return Search(
        system=system,
        cluster=Cluster(given.system, given.members, given.network, given.syncs.quantile(0.5), stall_s),
        stalls=stalls,
        current=current,
        choices=choices,
        allowed=given.allowed,
        failover_s=given.failover,
        defaulted=[name for name, missing in left_out.items() if missing],
    )


def table(search: Search, best: Setting | None, tried: dict[Setting, Tried]) -> Comparison:
    """A row for each setting that was tried. The tail of a distribution that percentiles describe is extrapolated."""
    open_ended = {each.name for each in search.stalls.causes if math.isinf(each.lengths.longest)}
    source: Source = "extrapolated" if search.cause(search.current) in open_ended else "computed"
    rows = []
    for each, found in tried.items():
        rate = search.stalls.elections(each.timers)
        metrics = (
            number(float(f"{rate:.2g}") * (rate > NEVER), "/month", source),
            tolerance(search.tolerated(each)),
            *([found.deposed] if found.deposed else []),
            found.failover,
        )
        rows.append(Choice(each.label, metrics, each == search.current, each == best))
    stalled = [f"timed out by {shown(search.cluster.stall_s, 's')}"] * bool(tried[search.current].deposed)
    return Comparison(("needless elections", "tolerates", *stalled, "failover, p90"), tuple(rows))


def plot(search: Search, best: Setting | None, tried: list[Setting]) -> Panel:
    """Needless elections over the timeout, with and without the margin."""
    low, high = tried[0].timeout_s / 5, tried[-1].timeout_s * 1.5
    near = {each.timeout_s: each for each in (*search.choices, *tried, search.current) if low <= each.timeout_s <= high}
    known = sorted(near)
    xs = sorted({*known, *np.geomspace(known[0], known[-1], 120).tolist()})
    fields = np.array([astuple(near[x].timers) for x in known])
    timers = [Timers(*(float(np.interp(x, known, each)) for each in fields.T)) for x in xs]
    curves = [
        Curve(label, xs, [search.stalls.elections(each, margin) for each in timers])
        for label, margin in (("stalls as given", 1.0), (f"{search.margin:g} times as long", search.margin))
    ]
    floor = 10.0 ** round(math.log10(min(1.0, max(search.allowed or 1.0, 1e-3))) - 2)
    return Panel(
        "Needless elections by timeout",
        "Computed by the formula. The failover time grows in proportion to the timeout.",
        lambda: over_setting(
            curves, x=(search.system.timeout, "s"), y=("needless elections", "/month"), log_x=True, floor=floor,
            current=search.current.timeout_s, recommended=best.timeout_s if best else None, bound=search.allowed,
        ),
    )  # fmt: skip


def rests_on(given: Situation, search: Search, best: Setting | None, rates: list[str]) -> dict[str, str]:
    """The inputs that decide, for the case that they are defaults."""
    current, stalls, cause = search.current, search.stalls, search.cause(search.current)
    lengths = {"stalls": "stalls of up to 200 ms"} | ({"syncs": "a fast disk"} if search.system.waits_for_disk else {})
    if stalls.elections(current.timers) <= max(given.allowed, NEVER):
        if best and best.timeout_s > current.timeout_s:  # for the margin that a short file needs
            return {}
        slow = best != current and search.cluster.expected_s(current.timers) > 0.9 * given.failover
        return lengths | ({"failover": f"failover={given.failover:g}s"} if slow else {})
    if cause == NETWORK:
        return {}
    name, at = ("stall", 0) if cause == STALLS else ("sync", 1)
    measured = stalls.causes[at].lengths.measured
    return {f"{name}s": lengths[f"{name}s"]} | ({} if measured and measured.per_day else {f"{name}-rate": rates[at]})


def decide(given: Situation, trials: Trials) -> Decision:
    """The first preferred setting that the trials confirm."""
    search = search_of(given)
    tried = simulate(search.cluster, search.finalists(), trials)
    best, current, system = search.best(tried), search.current, search.system
    rates = [
        f"{shown(each.per_s)} {noun} per second"
        if each.per_s >= 0.1
        else f"{shown(each.per_s * 86_400)} {noun} per day"
        for each, noun in zip(search.stalls.causes, ("stalls", "syncs"), strict=False)
    ]
    assumes = [
        f"The leader has {' and '.join(rates)}; the network adds {shown(search.stalls.delay_s, 's')} to each. "
        "Every timeout counts as an election, although PreVote stops some, so the rate is an upper estimate."
    ]
    if best and best != current:
        margin = next((f"{each:g} times as long" for each in (WIDE_MARGIN, MARGIN) if search.safe(best, each)), "")
        assumes.append(f"The advice holds for stalls {margin}." if margin else "The advice has little margin.")
    unseen = "Longer stalls than those given, and long outages of the network."
    if search.short:
        unseen = "Your file covers less than a month or an unknown time, so longer stalls may occur than it shows."
    live = confirm(search.cluster, {each: tried[each] for each in (current, best or current)}, trials, system.name)
    return Decision(
        recommendation=search.advice(tried),
        table=table(search, best, tried),
        plot=plot(search, best, list(tried)),
        system=system.name,
        configuration=[Configuration(system.where, best.lines)] if best else [],
        assumes=[*assumes, *system.assumes],
        not_covered=[unseen, *system.not_covered],
        # Each kind of leases has a key of its own. The input is only there for CockroachDB.
        rests_on={"leases": "leader leases"} | rests_on(given, search, best, rates),
        confirmed=live.text,
        checks=live.checks,
    )


question = Question(
    name="election-timeout",
    title="Which election timeout stops needless leader elections?",
    systems=tuple(each.name for each in SYSTEMS.values()),
    symptoms=("frequent leader elections", "the leader keeps changing", "failover is slow"),
    situation=Situation,
    decide=decide,
    sweeps=("election_timeout", "heartbeat_interval", "etcd_stalls"),
    examples=(
        "network=us-eu:80ms,us-ca:25ms,eu-ca:95ms stalls=900ms",
        "syncs=p50:8ms,p99:150ms election-timeout=1000 heartbeat-interval=100",
        "system=consul members=5 stalls=..100ms",
        "system=zookeeper stalls=2s..12s stall-rate=2/day",
    ),
    keywords=("Raft", "Kubernetes", "heartbeat", "pre-vote", "flapping", "lost", "leadership", "fsync"),
)
