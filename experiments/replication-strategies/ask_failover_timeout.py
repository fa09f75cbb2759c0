"""Which failover timeout replaces a dead primary soon, and not one that only pauses?

A formula gives the false failovers of each setting, because they are too rare to count, and another its outage. Trials
then pause the primary and silence it for good. The keys are in ``bench.questions.subjects.failover_timers``.
"""

from __future__ import annotations

import math
from dataclasses import dataclass

from bench.errors import UsageError
from bench.questions import (
    Choice,
    Comparison,
    Decision,
    Distribution,
    Links,
    Metric,
    Panel,
    Question,
    Trials,
    averaged,
    counted,
    inputs,
    number,
    shown,
)
from bench.questions.forms import or_auto, or_milliseconds, or_seconds
from bench.questions.plots import Curve, over_setting
from bench.questions.rounding import rounded_down
from bench.questions.subjects import failover_timers as timers
from bench.questions.subjects import leases, live_failover, primaries
from bench.questions.subjects.failover_timers import ASSUMES, KEYS, NOT_COVERED, Timers
from bench.questions.subjects.leases import DAY, MARGIN, ROUND, YEAR, longest
from bench.questions.subjects.primaries import NAMES, for_patroni
from bench.questions.subjects.standby_lag import Lag
from bench.report.results.answer import Source

LONGEST_S = 600
RECONNECT_S, ROUND_TRIPS = 1.0, 6
"""What an outage takes beside the timers: clients find the new primary, and it polls, is elected and commits."""


@dataclass(frozen=True)
class Situation:
    """A cluster, what silences its primary, its present setting, and the user's bounds."""

    system: str = primaries.system_input()
    replicas: int = primaries.replicas_input()
    network: Links = primaries.network_input()
    pauses: Distribution = inputs.durations(
        "..5s", "How long the primary is silent although it lives: a stalled disk, a fork, a migrated virtual machine, "
        "a network outage. For Patroni, also how long etcd does not answer.", "pause", LONGEST_S,
        also=("pause", "stalls"),
    )  # fmt: skip
    pause_rate: float | None = or_auto(
        inputs.frequency("auto", "How often that happens. Auto is the file's rate, or 1/day.", "day", 0, 1e6)
    )
    allowed: float = inputs.frequency(
        "1/year", "The most false failovers that you accept.", "year", 0, 1e9, also=("false_failovers",)
    )
    outage: float | None = inputs.duration(
        "any", "The longest time without writes that you accept after the primary dies.", 0.1, DAY, none=("any",),
        also=("rto",),
    )  # fmt: skip
    ttl: float = or_seconds(
        inputs.duration(for_patroni("30s"), "The present ttl. Patroni 3.2 and later use at least 20 s.", 1, LONGEST_S)
    )
    loop_wait: float = or_seconds(inputs.duration(for_patroni("10s"), "The present loop_wait.", 1, LONGEST_S))
    retry_timeout: float = or_seconds(inputs.duration(for_patroni("10s"), "The present retry_timeout.", 1, LONGEST_S))
    maximum_lag_on_failover: int = inputs.size(
        for_patroni("1048576"), "The WAL that a standby may lack and still be promoted.", bare=True
    )
    lag: int = inputs.size(
        for_patroni("0"), "The WAL that the most advanced standby has not received: the least Receive Lag in "
        "patronictl list.", also=("replica_lag", "standby_lag"),
    )  # fmt: skip
    replica_net_timeout: float = or_seconds(
        inputs.duration(
            {"mysql": "60s"}, "The silence after which replicas give the source up today.", 1, LONGEST_S,
            also=("slave_net_timeout",),
        )
    )  # fmt: skip
    heartbeat_period: float | None = or_auto(
        inputs.duration(
            {"mysql": "auto"}, "The present SOURCE_HEARTBEAT_PERIOD. Auto is half of replica-net-timeout.", 0.1,
            LONGEST_S, also=("source_heartbeat_period",),
        )
    )  # fmt: skip
    promotion: float = inputs.duration(
        {"mysql": "10s"}, "How long your failover tool or operator then takes until a replica serves.", 0, LONGEST_S
    )
    election_timeout: float = or_milliseconds(
        inputs.duration(
            {"mongodb": "10s"}, "The present electionTimeoutMillis.", 0.5, LONGEST_S, also=("electionTimeoutMillis",)
        )
    )
    heartbeat_timeout: float = or_seconds(
        inputs.duration(
            {"mongodb": "10s"}, "The present heartbeatTimeoutSecs, for which a new primary waits for a silent one.", 1,
            LONGEST_S, also=("heartbeatTimeoutSecs",),
        )
    )  # fmt: skip
    down_after: float = or_milliseconds(
        inputs.duration(
            {"redis": "30s"}, "The present down-after-milliseconds.", 0.5, LONGEST_S, also=("down-after-milliseconds",)
        )
    )

    def __post_init__(self) -> None:
        """Refuse what the system would refuse, and timers under which no primary stays in office."""
        primaries.check_network(self.network)
        if self.ttl:
            timers.check_configured(self.ttl, self.loop_wait, self.retry_timeout)
        if self.system == "mysql" and self.replica_net_timeout % 1:
            raise UsageError(f"replica-net-timeout {self.replica_net_timeout:g}s is invalid: MySQL takes whole seconds")
        if self.heartbeat_period and self.heartbeat_period >= self.replica_net_timeout:
            raise UsageError(f"heartbeat-period {self.heartbeat_period:g}s is out of range: below replica-net-timeout")
        if not self.workable(self.current):
            raise UsageError(
                f"network {self.network.text} is out of range: {self.current.label} leaves no time for an election "
                f"over round trips of up to {shown(self.network.longest_s, 's')}"
            )

    @property
    def current(self) -> Timers:
        """The present setting."""
        if self.system == "mysql":
            timeout = self.replica_net_timeout
            return timers.mysql(timeout, self.heartbeat_period or timeout / 2, self.promotion)
        if self.system == "mongodb":
            return timers.mongodb(self.election_timeout, self.heartbeat_timeout)
        if self.system == "redis":
            return timers.redis(self.down_after)
        return timers.patroni_in_force(self.ttl, self.loop_wait, self.retry_timeout)

    @property
    def standby(self) -> Lag:
        """Its lag. Only Patroni has a limit."""
        return Lag(self.lag or 0, self.maximum_lag_on_failover or 0)

    @property
    def per_day(self) -> float:
        """Pauses: the user's rate, else that of the file, else one."""
        measured = self.pauses.measured.per_day if self.pauses.measured else None
        return next(each for each in (self.pause_rate, measured, 1.0) if each is not None)

    def tolerates(self, setting: Timers) -> float:
        """The longest pause that never costs the primary its role, even just before a heartbeat."""
        return setting.lasts_s - setting.beat_s - self.network.longest_s

    def workable(self, setting: Timers) -> bool:
        """Whether heartbeats and the steps of an election fit between the timers."""
        return self.tolerates(setting) > 0 and setting.lasts_s > 3 * self.network.longest_s

    def false_failovers(self, setting: Timers, margin: float = 1.0) -> float:
        """Per year, if the pauses were ``margin`` times as long."""
        share = leases.outlasting(self.pauses, setting.lasts_s - self.network.longest_s, setting.beat_s, margin)
        return share * self.per_day * YEAR / DAY

    def holds(self, setting: Timers, margin: float = 1.0) -> bool:
        """Whether they are within the user's bound."""
        return self.false_failovers(setting, margin) <= self.allowed

    def outage_s(self, setting: Timers) -> float:
        """The time without writes if the primary falls silent just after a heartbeat, and one election succeeds."""
        return math.ceil(primaries.failover_s(setting.params) + RECONNECT_S + ROUND_TRIPS * self.network.rtt_s)

    def prompt(self, setting: Timers) -> bool:
        """Whether that is within the user's bound."""
        return self.outage is None or self.outage_s(setting) <= self.outage


def ladders(given: Situation) -> list[list[Timers]]:
    """Round settings in ascending order: first with the present heartbeat, then with more frequent ones."""
    values = sorted({*(each for each in ROUND if each <= LONGEST_S), math.ceil(given.current.timeout_s)})
    found: list[list[Timers | None]]
    if given.system == "mysql":
        beats = (given.heartbeat_period or math.inf, 1.0)
        found = [[timers.mysql(each, min(beat, each / 2), given.promotion) for each in values] for beat in beats]
    elif given.system == "mongodb":
        found = [[timers.mongodb(each, given.heartbeat_timeout) for each in values if each >= 4]]
    elif given.system == "redis":
        found = [[timers.redis(each) for each in values]]
    else:
        waits = (given.loop_wait, *(each for each in (5, 2) if each < given.loop_wait))
        found = [[timers.patroni_within(each, wait) for each in values] for wait in waits]
    return [[each for each in ladder if each and given.workable(each)] for ladder in found]


def candidates(given: Situation) -> list[Timers]:
    """Settings that the formulas accept, the best first."""
    now = given.current
    if given.holds(now) and given.prompt(now):
        return [now]
    for margin in (MARGIN, 1.0):
        for ladder in ladders(given):
            if good := [each for each in ladder if given.holds(each, margin) and given.prompt(each)]:
                # A timeout is shortened only for the outage, and no more than needed.
                kept = [each for each in good if each.timeout_s >= now.timeout_s]
                return (kept or good[::-1])[:2]
    return []


def quickest(given: Situation) -> Timers | None:
    """The setting with the shortest outage that keeps false failovers within the bound, with the margin if it can."""
    every = [each for ladder in ladders(given) for each in ladder]
    margin = MARGIN if candidates(given) and given.prompt(given.current) else 1.0
    return min((each for each in every if given.holds(each, margin)), key=given.outage_s, default=None)


def simulate(given: Situation, listed: list[Timers], trials: Trials) -> dict[Timers, tuple[Metric, Metric]]:
    """How often the longest pause deposes the primary, and the outage if it stays silent."""

    def cell(setting: Timers, pause_s: float) -> dict[str, object]:
        # A pause that outlasts the failover has the same effect however long it is.
        length_s = max(0.01, min(pause_s, primaries.failover_s(setting.params) + 20))
        params = {**setting.params, "sync_replicas": 0} if given.replicas == 1 else setting.params
        cluster = {"params": primaries.packed(params), "replicas": given.replicas}
        load = {"fault": "pause", "length_s": length_s, "every_s": max(2.5, length_s / 10)}
        return cluster | load | {"network": given.network.text}

    cells = [cell(each, pause_s) for each in listed for pause_s in (longest(given.pauses), math.inf)]
    slowest = max(primaries.failover_s(each.params) for each in listed)
    seeds = 20 if slowest < 100 else 5
    frames = trials.run(cells, trial=primaries.failure, measure=primaries.measure, seeds=seeds, least=2)
    return {
        each: (counted(paused["deposed"].sum(), len(paused)), averaged(silent["outage_s"], "s"))
        for each, paused, silent in zip(listed, frames[::2], frames[1::2], strict=True)
    }


def refuted(given: Situation, setting: Timers, deposed: Metric, outage: Metric) -> bool:
    """Whether trials contradict a formula: a pause that it tolerates deposed the primary, or the outage is too long."""
    tolerated = longest(given.pauses) <= given.tolerates(setting)
    return bool(tolerated and deposed.value) or (outage.value or 0) > (given.outage or math.inf)


def advice(given: Situation, best: Timers | None) -> str:
    """Whether the present setting is safe, and what to do."""
    now, name = given.current, NAMES[given.system]
    if given.standby.blocks:
        why = " against false failovers" * (not given.holds(now)) or " for a shorter outage" * (not given.prompt(now))
        return given.standby.advice(f", and set {best.label}{why}" * (best != now) if best else ", then ask again")
    rate, outage = given.false_failovers(now), shown(given.outage_s(now), "s")
    if best == now:
        verdict = "Safe: your pauses cause no failover"
        if rate:
            often = leases.often(rate) if rate >= 0.01 else "less than once per century"
            verdict = f"Within your bound: pauses depose the primary {often}"
        return f"{verdict}, and a dead primary stops writes for up to {outage}. Keep your setting."
    verdict = "Too close to call: trials of your setting contradict the formula"
    if not given.holds(now):
        verdict = f"Unsafe: pauses depose the primary {leases.often(rate)}"
        if name == "Patroni" and longest(given.pauses) < now.timeout_s - now.beat_s:  # its key outlasts a freeze
            verdict += " if they cut it off from etcd"
    elif not given.prompt(now):
        verdict = f"Too slow: a dead primary stops writes for up to {outage}"
    if best is None:
        if (nearest := quickest(given)) is None:
            return f"{verdict}. No timeout of up to {shown(LONGEST_S, 's')} is enough: shorten the pauses."
        least = given.outage_s(nearest) <= min(given.outage_s(each) for ladder in ladders(given) for each in ladder)
        other = ", or promote faster" * (name == "MySQL") if least else ", or shorten the pauses"
        accept = shown(given.outage_s(nearest), "s")
        return f"{verdict}. No setting meets both bounds: accept an outage of {accept}{other}."
    setting = best.label if name == "Patroni" else f"{KEYS[name]} to {best.label}"
    if name in ("MongoDB", "Redis"):  # their keys take milliseconds
        setting = f"{KEYS[name]} to {best.timeout_s * 1000:.0f} ({best.label})"
    return f"{verdict}. Set {setting}; a dead primary then stops writes for up to {shown(given.outage_s(best), 's')}."


def plot(given: Situation, listed: list[Timers], best: Timers | None) -> Panel:
    """What each timeout tolerates, and what it costs."""
    chosen, every = best or given.current, ladders(given)
    ladder = next((each for each in every if chosen in each), every[0] or every[-1])
    near = [each for each in ladder if each.timeout_s <= 2 * max(listed).timeout_s]
    xs = [each.timeout_s for each in near]
    curves = [
        Curve("longest outage", xs, [given.outage_s(each) for each in near]),
        Curve("pause tolerated", xs, [given.tolerates(each) for each in near]),
    ]
    levels = {"your longest pause": longest(given.pauses)} | ({"outage allowed": given.outage} if given.outage else {})
    return Panel(
        "What a timeout tolerates, and what it costs",
        "Computed for the worst moment. The pause that is tolerated must lie above your own."
        + " Each ttl has the longest retry_timeout that Patroni allows." * bool(given.ttl),
        lambda: leases.with_levels(
            over_setting(
                curves, x=(KEYS[NAMES[given.system]], "s"), y=("duration", "s"), current=given.current.timeout_s,
                recommended=best.timeout_s if best else None,
            ),
            levels,
        ),
    )  # fmt: skip


def decide(given: Situation, trials: Trials) -> Decision:
    """Take the first setting that the formulas accept and that the trials do not refute."""
    now, name, found = given.current, NAMES[given.system], candidates(given)
    listed = sorted({now, *found, quickest(given) or now})
    if len(listed) < 2:
        others = [each for ladder in ladders(given) for each in ladder if each.timeout_s != now.timeout_s]
        listed = sorted([now, min(others, key=lambda each: abs(each.timeout_s - 2 * now.timeout_s))])
    seen = simulate(given, listed, trials)
    best = next((each for each in found if not refuted(given, each, *seen[each])), None)
    source: Source = "extrapolated" if math.isinf(given.pauses.longest) else "computed"

    pause_s, patroni = longest(given.pauses), name == "Patroni"

    def row(each: Timers) -> Choice:
        rate = number(float(f"{given.false_failovers(each):.2g}"), "/year", source)
        worst = number(given.outage_s(each), "s", "computed", "up to")
        label, deposed = each.label, seen[each][0]
        if patroni:  # the trials freeze the primary, which is harmless for far longer than the loss of etcd
            label = timers.patroni_row(each, *(given.ttl, given.retry_timeout) * (each == now))
            deposed = number(min(1, max(0, pause_s - given.tolerates(each)) / each.beat_s), "share", "computed")
        return Choice(label, (rate, deposed, worst, seen[each][1]), each == now, each == best)

    def claim(each: Timers) -> live_failover.Claim:
        tolerates_s = given.tolerates(each)
        tried_s = min(pause_s, tolerates_s if each == best else given.outage_s(each) + 5)
        outage_s = given.outage_s(each)
        return live_failover.Claim(each, row(each).label, tolerates_s, tried_s, outage_s, seen[each][1].value)

    claims = [claim(each) for each in dict.fromkeys((now, best or quickest(given) or now))]
    live = live_failover.confirm(name, claims, given.replicas, given.network, trials)
    pause = shown(float(f"{pause_s:.2g}"), "s")
    frozen = (
        f"Trials that froze the primary for {pause} instead deposed it in {seen[now][0].text} with your setting. A "
        "frozen primary keeps its key for at least ttl less loop_wait."
    )
    assumes = [
        *([*timers.raised(given.ttl, given.retry_timeout), given.standby.assumes()] if patroni else []),
        f"The table comes from a model with the keys of {name}, not from the real server.",
        f"{leases.pauses_text(given.pauses, given.per_day)}. The outage is that of a primary that falls silent, and "
        f"includes {RECONNECT_S:g} s for clients to find its successor.",
        ASSUMES[name] + f" {frozen}" * patroni,
        *["A third server votes, and writes do not wait for the only replica."] * (given.replicas == 1),
    ]
    if best and best != now:
        margin = (
            "keeps to your bound even if pauses are {} longer"
            if given.holds(best, MARGIN)
            else "has less than {} to spare"
        )
        assumes.append(f"The new setting {margin.format(f'{MARGIN - 1:.0%}')}.")
    rests_on = {"pauses": "pauses of up to 5 s"}
    if not given.holds(now) and not (given.pauses.measured and given.pauses.measured.per_day):
        rests_on["pause-rate"] = "one pause per day"
    if name == "MySQL":
        rests_on["promotion"] = "a tool that promotes in 10 s"
    rows, blocked = list(map(row, listed)), given.standby.blocks
    if patroni:
        rests_on = {"maximum-lag-on-failover": "the default limit"} if blocked else rests_on | {"lag": "no standby lag"}
    deposed = f"demoted by {pause} without etcd" if patroni else f"deposed by a {pause} pause"
    return Decision(
        recommendation=advice(given, best),
        table=Comparison(
            ("false failovers", deposed, "outage", "mean outage"),
            tuple(given.standby.rows(rows) if blocked else rows),
            "ttl / loop_wait / retry_timeout" if patroni else KEYS[name],
        ),
        plot=plot(given, listed, best),
        system=name,
        configuration=[*(best.configuration if best else ()), *(given.standby.ways_out() if blocked else ())],
        assumes=assumes,
        not_covered=[
            f"A pause of over {rounded_down(given.tolerates(best or now))} can still depose the primary. "
            "For the writes that a failover loses, see bench ask sync-replicas.",
            "A split vote, the replay of a lagging replica's log, and slow DNS or proxies lengthen the outage.",
            NOT_COVERED[name],
        ],
        rests_on=rests_on,
        confirmed=live.text,
        checks=live.checks,
    )


question = Question(
    name="failover-timeout",
    title="Which failover timeout replaces a dead primary soon, without false failovers?",
    systems=primaries.SYSTEMS,
    symptoms=("the database fails over without need", "the primary demotes itself", "a failover takes too long",
              "no standby is promoted", "My wal position exceeds maximum replication lag"),
    situation=Situation,
    decide=decide,
    sweeps=("failover_timeout",),
    examples=(
        "system=patroni pauses=..15s pause-rate=2/week outage=1m",
        "system=patroni maximum_lag_on_failover=1048576 lag=16MB",
        "system=mysql replica-net-timeout=60s promotion=5s outage=30s",
        "system=mongodb pauses=p50:500ms,p99:8s",
        "system=redis down-after=2s pauses=..4s",
    ),
    keywords=("postgres", "RTO", "ttl", "Orchestrator", "electionTimeoutMillis", "down-after-milliseconds",
              "switchover"),
)  # fmt: skip
