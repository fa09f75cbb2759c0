"""How many replicas should a commit wait for, and what is lost when the primary fails?

What a setting can lose comes from the protocol's promise or from a bound, in ``bench.questions.subjects.commits``.
Trials measure the write latency, cut the primary off, and kill replicas. They can only refute a bound.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace
from typing import NamedTuple

from bench.errors import UsageError
from bench.questions import Choice, Comparison, Configuration, Decision, Links, Metric, Panel, Question, Trials, inputs
from bench.questions.forms import or_milliseconds, or_seconds
from bench.questions.plots import by_setting
from bench.questions.subjects import commits, live_commits, primaries
from bench.questions.subjects.commits import Commit
from bench.questions.subjects.leases import DAY, with_words
from bench.questions.subjects.primaries import NAMES, for_patroni
from bench.report.results.answer import averaged, number, shown, words
from bench.units import plural

CUT_S, CUT_WRITES, DOWN_S = 90.0, 300, 40.0
RATES = (50.0, 2000.0)
"""The least and the most writes per second that are simulated."""
MOST = primaries.MOST_REPLICAS


@dataclass(frozen=True)
class Situation:
    """A cluster, its present setting, and the user's bounds."""

    system: str = primaries.system_input()
    replicas: int = primaries.replicas_input()
    network: Links = primaries.network_input()
    rate: float = inputs.frequency("100/s", "Writes that are committed.", "s", 1e-4, 1e7, also=("writes",))
    loss: float = with_words(
        inputs.duration("", "How much of the latest acknowledged writes a failover may lose.", 0, DAY, also=("rpo",)),
        "nothing", {"nothing": 0.0, "none": 0.0, "0": 0.0}, "nothing",
    )  # fmt: skip
    p99: float | None = inputs.duration(
        "any", "The longest p99 of a write that you accept.", 1e-5, 60, none=("any",), also=("latency",)
    )
    down: int = inputs.count("1", "Replicas that may be down while writes go on.", 0, MOST)
    fsync: float = inputs.duration("1ms", "The median time that a flush of the log takes.", 1e-6, 0.1)
    lag: float = inputs.duration(
        {"mongodb": "1s", "redis": "1s"}, "The most that replicas are behind if writes do not wait for them.", 0, 3600
    )
    synchronous_mode: str = inputs.choice(
        for_patroni("off"), "Patroni's present mode.", ("off", "on", "quorum", "false", "true")
    )
    synchronous_mode_strict: bool = inputs.flag(
        for_patroni("no"), "Whether writes block today when no standby is connected.", also=("strict",)
    )
    synchronous_node_count: int = inputs.count(for_patroni("1"), "The present number of synchronous standbys.", 1, MOST)
    synchronous_commit: str = inputs.choice(
        for_patroni("on"), "PostgreSQL's present value.", ("off", "local", "remote_write", "on", "remote_apply")
    )
    ttl: float = or_seconds(
        inputs.duration(for_patroni("30s"), "The time to live of Patroni's leader key, at least 20 s.", 1, 600)
    )
    maximum_lag_on_failover: int = inputs.count(
        for_patroni("1048576"), "The bytes of WAL that a standby may lack and still be promoted.", 0, 10**12
    )
    semi_sync: bool = inputs.flag(
        {"mysql": "no"}, "Whether semi-synchronous replication is on today.",
        also=("rpl_semi_sync_source_enabled", "rpl_semi_sync_master_enabled"),
    )  # fmt: skip
    wait_for_replica_count: int = inputs.count(
        {"mysql": "1"}, "The replicas that a semi-synchronous commit waits for today.", 1, MOST,
        also=("rpl_semi_sync_source_wait_for_replica_count", "rpl_semi_sync_master_wait_for_slave_count"),
    )  # fmt: skip
    fallback: float | None = or_milliseconds(
        inputs.duration(
            {"mysql": "10s"}, "The wait after which semi-sync becomes asynchronous. A day or more counts as never.",
            0.001, 1e17, none=("never",), also=("rpl_semi_sync_source_timeout", "rpl_semi_sync_master_timeout"),
        )
    )  # fmt: skip
    w: str = inputs.choice(
        {"mongodb": "auto"},
        "The present write concern. Auto is MongoDB's default: majority, but 1 with replicas=1, which has an arbiter.",
        ("auto", "majority", *map(str, range(1, MOST + 2))), also=("write_concern",),
    )  # fmt: skip
    election_timeout: float = or_milliseconds(
        inputs.duration({"mongodb": "10s"}, "The replica set's timeout.", 3, 600, also=("electionTimeoutMillis",))
    )
    min_replicas_to_write: int = inputs.count(
        {"redis": "0"}, "The replicas without which the master refuses writes today.", 0, MOST
    )
    min_replicas_max_lag: int = inputs.count(
        {"redis": "10"}, "The seconds of silence after which a replica no longer counts for that.", 1, 600
    )
    wait: int = inputs.count({"redis": "0"}, "The replicas that a WAIT after each write asks for today.", 0, MOST)

    def __post_init__(self) -> None:
        """Refuse a setting that the system does not use, or that needs more replicas than there are."""
        if self.ttl is not None and self.ttl < 20:
            raise UsageError(f"ttl {self.ttl:g}s is below Patroni's minimum: 3.2 and later raise it, so give ttl=20")
        primaries.check_network(self.network)
        for name in ("down", "synchronous_node_count", "wait_for_replica_count", "min_replicas_to_write", "wait"):
            if (value := getattr(self, name) or 0) > self.replicas:
                key = inputs.plain_name(name)
                raise UsageError(f"{key} {value} is out of range: at most the number of replicas, {self.replicas}")
        if self.w not in (None, "auto", "majority") and int(self.w) > self.replicas + 1:
            raise UsageError(f"w {self.w} is out of range: at most the members with data, {self.replicas + 1}")

    @property
    def write_concern(self) -> int | None:
        """MongoDB's present w, or None for a majority."""
        if self.w == "auto":
            return 1 if self.replicas == 1 else None
        return None if self.w == "majority" else int(self.w)

    def serves(self, commit: Commit) -> bool:
        """Whether writes go on while ``down`` replicas are down."""
        return commit.needs <= self.replicas - self.down


def _patroni(given: Situation) -> list[Commit]:
    window_s = given.ttl + given.maximum_lag_on_failover / (given.rate * commits.WAL_BYTES)
    mode = {"false": "off", "true": "on"}.get(given.synchronous_mode, given.synchronous_mode)
    count, commit = given.synchronous_node_count, given.synchronous_commit
    fastest = "quorum" if given.replicas > 1 else "on"
    rows = [
        (mode, given.synchronous_mode_strict, count, commit),
        (fastest if mode == "off" else mode, True, count, commit if commit == "remote_apply" else "on"),
        (fastest, True, 1, "on"),
        (fastest, False, 1, "on"),
        ("off", False, 1, "on"),
    ]
    timers = {"ttl_s": given.ttl, "loop_wait_s": min(10, given.ttl / 3), "retry_timeout_s": min(10, given.ttl / 3)}
    return [replace(each, params={**each.params, **timers}) for each in (commits.patroni(*e, window_s) for e in rows)]


def _mysql(given: Situation) -> list[Commit]:
    count, fallback = given.wait_for_replica_count, given.fallback if (given.fallback or DAY) < DAY else None
    rows = [(count * given.semi_sync, fallback), (count, None), (1, None), (1, fallback or 10.0), (0, None)]
    return [commits.mysql(*each) for each in rows]


def _mongodb(given: Situation) -> list[Commit]:
    now, window_s = given.write_concern, given.lag + given.election_timeout
    found = (commits.mongodb(each, given.replicas, window_s) for each in (now, None, 1))
    return [replace(each, params={**each.params, "election_timeout_s": given.election_timeout}) for each in found]


def _redis(given: Situation) -> list[Commit]:
    # A short lag makes the master refuse writes whenever its replicas stall, so it is as long as the bound allows.
    room_s, least = given.loss - given.lag - commits.REDIS_SLACK_S, commits.redis_majority(given.replicas)
    lag_s = max(1, min(given.min_replicas_max_lag, math.floor(room_s)))
    rows = [(given.min_replicas_to_write, given.min_replicas_max_lag, given.wait)]
    rows += [(least, lag_s, wait) for wait in (given.wait, 0, least)]
    return [commits.redis(*each, given.replicas, given.lag) for each in rows]


def candidates(given: Situation) -> list[Commit]:
    """The present setting, and then the others in the order in which they are recommended: the safest first."""
    listed = {"Patroni": _patroni, "MySQL": _mysql, "MongoDB": _mongodb, "Redis": _redis}[NAMES[given.system]]
    return list(dict.fromkeys(listed(given)))


class Seen(NamedTuple):
    """What the trials of a setting showed: the seconds of writes that a cut lost, the p99, and the stall."""

    lost_s: float
    p99: Metric
    stall: Metric


def cut_s(now: Commit) -> float:
    """A cut that outlasts the failover."""
    return max(CUT_S, 30 * math.ceil((primaries.failover_s(now.params) + 15) / 30))


def simulate(given: Situation, listed: list[Commit], trials: Trials) -> dict[Commit, Seen]:
    """Each setting without a fault, with the primary cut off, and with replicas down."""
    same = {"replicas": given.replicas, "network": given.network.text}
    cells = [same | {"params": primaries.packed(each.params)} for each in listed]
    load = {"rate": min(max(given.rate, RATES[0]), RATES[1]), "fsync_s": given.fsync}
    load["writes"] = 500 if trials.scale >= 0.5 else 100
    steady = trials.run([each | load for each in cells], trial=primaries.steady, seeds=6, least=3, until=0.5)
    every_s = cut_s(listed[0]) / CUT_WRITES
    cut = {"fault": "cut", "length_s": cut_s(listed[0]), "every_s": every_s}
    cuts = trials.run([each | cut for each in cells], trial=primaries.failure, measure=primaries.measure, seeds=2)
    stalls = dict.fromkeys(listed, words("blocked" if given.down else "-"))
    serving = [each for each in listed if given.down and given.serves(each)]
    down = same | {"fault": "replica-down", "length_s": DOWN_S, "every_s": 1.0, "down": given.down}
    cells = [down | {"params": primaries.packed(each.params)} for each in serving]
    frames = trials.run(cells, trial=primaries.failure, measure=primaries.measure, seeds=4)
    for each, frame in zip(serving, frames, strict=True):
        worst = frame["outage_s"].max()
        stalled = number(float(f"{worst:.2g}"), "s", "simulated", "over" if worst >= DOWN_S - 1 else "")
        stalls[each] = stalled if worst > max(0.1, 2 * given.network.longest_s) else number(0, "s", "simulated")
    return {
        each: Seen(lost["lost"].max() * every_s, averaged(calm["p99_s"], "s"), stalls[each])
        for each, calm, lost in zip(listed, steady, cuts, strict=True)
    }


def can_lose(given: Situation, commit: Commit) -> Metric:
    """The bound, as a cell."""
    loses_s = commit.loses_s(given.replicas)
    if commit.gap and loses_s in (0, math.inf):
        return words("no guarantee" if loses_s else "a lone primary's writes")
    if not loses_s:
        return Metric(text="nothing", value=0.0, unit="s", source="computed")
    return number(loses_s, "s", "computed", "up to")


def verdict(given: Situation, now: Commit, seen: Seen) -> str:
    """The first sentence, without its full stop."""
    loses_s = max(now.loses_s(given.replicas), seen.lost_s)
    writes = shown(float(f"{loses_s * given.rate:.2g}"))
    amount = f"up to {shown(loses_s, 's')} of acknowledged writes (about {writes})"
    if not now.within(given.loss, given.replicas) or seen.lost_s > given.loss:
        if now.gap:
            return f"Not guaranteed: {now.gap}"
        if math.isinf(loses_s):
            falls_back = " falls back to asynchronous and" * ("rpl_semi_sync_source_timeout_s" in now.params)
            return f"Unsafe: a primary that is cut off{falls_back} keeps acknowledging writes, which a failover loses"
        return f"Unsafe: a failover can lose {amount}"
    if not given.serves(now):
        return f"Safe from loss, but writes stop with {plural(given.down, 'replica')} down"
    if not fast(given, seen):
        slow = "Too slow" if (seen.p99.low or 0) > (given.p99 or 0) else "Too close to your p99"
        return f"{slow}: writes have a p99 of {shown(seen.p99.value or 0, 's')}"
    if loses_s:
        return f"Within your bound: a failover can lose {amount}"
    tool = " that promotes the most advanced replica" * (given.system == "mysql")
    return f"Safe: a failover{tool} loses no acknowledged write"


def fast(given: Situation, seen: Seen) -> bool:
    """Whether the whole interval of the p99 is within the budget."""
    return given.p99 is None or seen.p99.at_most(given.p99)


def remedy(given: Situation, seen: dict[Commit, Seen]) -> str:
    """The second sentence if no setting meets every bound."""
    safe = [each for each in seen if each.within(given.loss, given.replicas)]
    if not safe and given.system == "redis":
        least = shown(min(each.window_s for each in seen), "s")
        return f"No Redis setting guarantees less than {least}: WAIT with min-replicas-to-write only makes a loss rare."
    serving = [each for each in safe if given.serves(each)]
    if not serving:
        more = "add a replica" if given.replicas == given.down == 1 else "add replicas"
        if given.system == "mongodb" and given.replicas == 1:  # beside the arbiter, it would raise the majority to 3
            more = "replace the arbiter with a replica"
        down = given.replicas - min(each.needs for each in safe)
        return f"No setting meets all your bounds: {more}, or accept blocked writes with down={down}."
    p99 = shown(min(seen[each].p99.high or seen[each].p99.value or 0 for each in serving), "s")
    closer = ""
    if quick := [each.loses_s(given.replicas) for each in seen if fast(given, seen[each])]:
        closer = f", move a replica closer, or allow {'unlimited' if math.isinf(min(quick)) else 'more'} loss"
    return f"No setting meets all your bounds: accept a p99 of {p99}{closer}."


def advice(given: Situation, best: Commit | None, seen: dict[Commit, Seen]) -> str:
    """Whether the present setting is safe, and what to do."""
    now = next(iter(seen))
    if best is None:
        step = remedy(given, seen)
    elif best == now:
        step = "Keep your setting."
    else:
        loses_s = best.loses_s(given.replicas)
        loses = f"at most {shown(loses_s, 's')}" if loses_s else "nothing"
        tool = " if the most advanced replica is promoted" * (given.system == "mysql")
        p99 = shown(seen[best].p99.value or 0, "s")
        step = f'Use "{best.label}": a failover then loses {loses}{tool}, and writes have a p99 of {p99}.'
    return f"{verdict(given, now, seen[now])}. {step}"


ASSUMES = {
    "Patroni": "The bound of asynchronous mode is the manual's: ttl, plus maximum_lag_on_failover at your rate and "
    f"{commits.WAL_BYTES} bytes of WAL per write.",
    "MySQL": "MySQL has no failover of its own. Your tool or operator compares enough replicas to include one that "
    "acknowledged each write (all of them, at a count of 1), and promotes the most advanced. In the cut, that takes "
    "70 s.",
    "MongoDB": "Every member votes, and writeConcernMajorityJournalDefault is on. Below a majority, the bound is the "
    "lag plus the election timeout.",
    "Redis": "Each server has a Sentinel and an append-only file. The bound is the lag, plus min-replicas-max-lag, "
    f"plus {commits.REDIS_SLACK_S:g} s because Redis checks whole seconds once per second.",
}
NOT_COVERED = {
    "Patroni": "A commit whose wait is cancelled reports success with a warning, and a session may lower "
    "synchronous_commit. Such writes can be lost, as can any after a forced failover to a lagging standby.",
    "MySQL": "A source that crashed may hold transactions that no replica has, so rebuild it. A replica that restarts "
    "with relay_log_recovery discards what it acknowledged but has not applied.",
    "MongoDB": "A write that ends in wtimeout may still take effect, and reads below read concern majority can see "
    "writes that are rolled back.",
    "Redis": "WAIT is no guarantee, whatever the trials show, and if it returns too few the write's outcome is "
    "unknown. A master without persistence that restarts before the failover comes back empty, and its replicas copy "
    "that.",
}


def assumptions(given: Situation) -> list[str]:
    """What the answer rests on beside the inputs."""
    name, rate = NAMES[given.system], min(max(given.rate, RATES[0]), RATES[1])
    return [
        f"The table comes from a model with the keys of {name}, not from the real server. 'Can lose' is its promise "
        "or a bound, not a count of trials.",
        ASSUMES[name],
        f"The p99 is that of the commit alone, at {shown(rate)} writes per second from clients next to the primary. "
        "Delays vary, and a late message holds back those behind it. In the cut, clients still reach the primary.",
        *["A third server only votes: a member of etcd, an arbiter or a Sentinel."] * (given.replicas == 1),
    ]


def compromise(given: Situation, safe: list[Commit], listed: list[Commit]) -> tuple[Commit, str]:
    """What to set if no setting meets every bound, and the bound that it misses, if it helps. The loss comes first."""
    if serving := [each for each in safe if given.serves(each)]:
        return serving[0], "slower than your p99"
    if safe:
        return min(safe, key=lambda each: each.needs), f"writes stop with {plural(given.down, 'replica')} down"
    if given.system == "redis":
        return next(each for each in reversed(listed) if each.gap), "no guarantee"
    return listed[0], ""


def nearest(given: Situation, safe: list[Commit], listed: list[Commit]) -> list[Configuration]:
    """The lines of the compromise. Each place names the bound that it misses."""
    found, misses = compromise(given, safe, listed)
    return [Configuration(f"{each.where} ({misses})", each.lines) for each in found.configuration if misses]


def decide(given: Situation, trials: Trials) -> Decision:
    """Take the first setting that keeps to the loss by construction, and to the p99 in trials."""
    listed, name = candidates(given), NAMES[given.system]
    now, seen = listed[0], simulate(given, listed, trials)
    safe = [each for each in listed if each.within(given.loss, given.replicas) and seen[each].lost_s <= given.loss]
    best = next((each for each in safe if given.serves(each) and fast(given, seen[each])), None)
    configuration = list(best.configuration) if best else nearest(given, safe, listed)
    stalls_s = {each: seen[each].stall.value for each in (now, best or compromise(given, safe, listed)[0])}
    live = live_commits.confirm(name, stalls_s, given.replicas, given.down, given.network, trials)

    def row(each: Commit) -> Choice:
        lost = number(float(f"{seen[each].lost_s:.2g}"), "s", "simulated")
        metrics = (can_lose(given, each), lost, seen[each].p99, seen[each].stall)
        return Choice(each.label, metrics, each == now, each == best)

    rests_on = {}
    if given.loss and now.within(given.loss, given.replicas) and now.loses_s(given.replicas):
        rests_on = {"rate": "100 writes per second"} if name == "Patroni" else {"lag": "a lag of up to 1 s"}
    elif not now.within(given.loss, given.replicas):
        rests_on = {"loss": "that nothing may be lost"} if now.within(DAY, given.replicas) else {}
    elif name == "MongoDB":
        rests_on = {"w": "the write concern majority"}
    if name == "MongoDB" and given.write_concern:
        rests_on["w"] = "w: 1"
    if given.p99:
        rests_on["network"] = "round trips of 1 ms"
    columns = ("can lose", f"lost in a {cut_s(now):g} s cut", "write p99", f"stall, {given.down} down")
    bars = [(each.label, seen[each].p99, each == now, each == best) for each in listed]
    return Decision(
        recommendation=advice(given, best, seen),
        table=Comparison(columns, tuple(map(row, listed))),
        plot=Panel(
            "What each setting costs a write",
            "Means over simulated trials without faults, with their 95% intervals. The table has what each can lose.",
            lambda: by_setting(bars, ("write p99", "s"), given.p99),
        ),
        system=name,
        configuration=configuration,
        assumes=assumptions(given),
        not_covered=[
            "The loss of the primary together with the replicas that acknowledged a write, as when they share a zone. "
            "While one of those is unreachable, a safe failover has to wait.",
            NOT_COVERED[name],
            *["After a failover, writes stop until the old primary is back as a replica."]
            * (best is not None and best.needs == given.replicas),
        ],
        rests_on=rests_on,
        confirmed=live.text,
        checks=live.checks,
    )


question = Question(
    name="sync-replicas",
    title="How many synchronous replicas do I need, and what do I lose when the primary fails?",
    systems=primaries.SYSTEMS,
    symptoms=("writes were lost in a failover", "commits hang when a replica is down", "synchronous commits are slow"),
    situation=Situation,
    decide=decide,
    sweeps=("sync_replicas",),
    examples=(
        "system=postgresql replicas=2 rtt=2ms rate=500/s p99=20ms",
        "system=mysql semi-sync=yes fallback=10s",
        "system=mongodb w=1 rtt=70ms loss=30s p99=20ms",
        "system=redis loss=10s",
    ),
    keywords=("postgres", "RPO", "semi-sync", "write concern", "rollback", "WAIT", "standby", "data loss", "arbiter"),
)
