"""How long must the lock of a job last, and must it be renewed?

A formula picks the setting, because the allowed share of double runs is usually too small for trials. Trials of
``setnx`` then run the jobs under each setting of the table.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace

import numpy as np

from bench.errors import UsageError
from bench.questions import (
    Choice,
    Comparison,
    Configuration,
    Decision,
    Distribution,
    Metric,
    Panel,
    Question,
    Trials,
    inputs,
    number,
    shown,
    words,
)
from bench.questions.plots import Curve, over_setting
from bench.questions.subjects import leases, locks
from bench.questions.subjects.leases import DAY, MARGIN, ROUND, TIE, longest
from bench.theory.leases import jobs_outlasting

# Redisson: Config.lockWatchdogTimeout is 30 s, and RedissonBaseLock renews after a third of it unless lock() was given
# a leaseTime. ShedLock: KeepAliveLockProvider extends after half of lockAtMostFor, and refuses less than 30 s.
NAMES = {"redis": "Redis", "redisson": "Redisson", "shedlock": "ShedLock"}
RENEWALS = {"redis": 3, "redisson": 3, "shedlock": 2}
SHORTEST_RENEWED_S = {"redis": 1, "redisson": 1, "shedlock": 30}
AUTO, YES = -1.0, -2.0
"""The words of the input ``renew``."""
SHORT_S = 60
"""A fixed TTL up to this is preferred to adding renewal, which is more code that can fail."""
JOBS = 500


@dataclass(frozen=True)
class Setting:
    """The time to live, the time between renewals if there are any, and ShedLock's further keys."""

    ttl: float
    renew: float | None = None
    at_least: float = 0.0
    db_time: bool = False


@dataclass(frozen=True)
class Situation:
    """The inputs."""

    system: str = inputs.choice(
        "redis", "Whose lock it is: SET NX PX on Redis, Redisson, or ShedLock.", tuple(NAMES),
        implied={"redisson": ("lockWatchdogTimeout",), "shedlock": ("lockAtMostFor", "lock_at_most_for")},
    )  # fmt: skip
    job: Distribution = inputs.durations(
        "1s..10s", "How long a job holds the lock.", "job", DAY, also=("jobs", "work", "job_length")
    )
    workers: int = inputs.count(
        "2", "Processes that compete for the lock. They limit how many run a job at once, but one rival is enough for "
        "a double run.", 1, 100_000, also=("nodes", "instances", "replicas", "clients"),
    )  # fmt: skip
    pauses: Distribution = leases.pauses_input("a worker")
    pause_rate: float | None = leases.pause_rate_input()
    ttl: float = inputs.duration(
        {"redis": "30s", "redisson": "30s", "shedlock": "10m"},
        "The lock's time to live today: PX, lockWatchdogTimeout or lockAtMostFor.",
        0.01, 7 * DAY, also=("px", "ex", "timeout", "lockWatchdogTimeout", "lockAtMostFor", "lock_at_most_for"),
    )  # fmt: skip
    renew: float | None = leases.with_words(
        inputs.duration(
            "", "Time between renewals today. With yes, it is a third of the TTL, or half for ShedLock's "
            "KeepAliveLockProvider. With auto, only Redisson's watchdog renews.",
            0.001, DAY, also=("renewal", "watchdog", "keep_alive", "KeepAliveLockProvider"),
        ),
        "auto",
        {"auto": AUTO} | dict.fromkeys(("yes", "true", "on"), YES)
        | dict.fromkeys(("never", "no", "none", "false", "off")),
        "never, yes, auto",
    )  # fmt: skip
    lease_time: float | None = inputs.duration(
        {"redisson": "none"}, "The leaseTime given to lock(). It replaces the TTL and turns the watchdog off.",
        0.01, 7 * DAY, none=("none", "-1"), also=("leaseTime",),
    )  # fmt: skip
    at_least: float | None = inputs.duration(
        {"shedlock": "0s"}, "lockAtLeastFor today: how long the lock is kept even if the job ends sooner.",
        0, 7 * DAY, also=("lockAtLeastFor", "lock_at_least_for"),
    )  # fmt: skip
    skew: float | None = inputs.duration(
        {"shedlock": "100ms"}, "The largest difference between two workers' clocks.", 0, DAY, also=("clock_skew",)
    )
    db_time: bool | None = inputs.flag(
        {"shedlock": "no"}, "Whether the lock expires by the database's clock.", also=("usingDbTime",)
    )
    allowed: float = inputs.share("1/1000000", "The share of jobs that may run on two workers at once.")
    takeover: float | None = leases.takeover_input("The longest that a dead worker may block the others.")

    def __post_init__(self) -> None:
        """Refuse what the libraries refuse or cannot do."""
        now, name = self.current, NAMES[self.system]
        if not self.job.longest:
            raise UsageError(f"job {self.job.text} is out of range: above 0 s")
        if self.lease_time and self.renew not in (None, AUTO):
            raise UsageError("renew is invalid with lease-time, which turns Redisson's watchdog off: give one of them")
        if now.at_least > now.ttl:
            raise UsageError(f"at-least {seconds(now.at_least)} is out of range: at most ttl {seconds(now.ttl)}")
        if now.renew is None:
            return
        if now.renew >= now.ttl:
            raise UsageError(f"renew {seconds(now.renew)} is out of range: below ttl {seconds(now.ttl)}, or never")
        if self.renew and self.renew > 0 and not math.isclose(self.renew, now.renew, rel_tol=0.02):
            raise UsageError(f"renew {seconds(self.renew)} is invalid: {name} renews every {seconds(now.renew)}")
        if self.system == "shedlock" and now.ttl < SHORTEST_RENEWED_S[self.system]:
            raise UsageError(f"ttl {seconds(now.ttl)} is out of range: KeepAliveLockProvider needs at least 30 s")

    @property
    def current(self) -> Setting:
        """The present setting."""
        renew = self.renew
        if renew == AUTO:
            renew = YES if self.system == "redisson" and not self.lease_time else None
        if renew == YES or (renew and self.system != "redis"):
            renew = self.ttl / RENEWALS[self.system]
        return Setting(self.lease_time or self.ttl, renew, self.at_least or 0.0, bool(self.db_time))

    @property
    def per_day(self) -> float:
        """Pauses of one worker."""
        return leases.pauses_per_day(self.pauses, self.pause_rate)

    def error(self, setting: Setting) -> float:
        """By how much another worker can be early or late in seeing the lock expire."""
        return 0.0 if setting.db_time else self.skew or 0.0

    def lasts(self, setting: Setting) -> float:
        """The time to live by the fastest clock."""
        return max(1e-3, setting.ttl - self.error(setting))

    def twice(self, setting: Setting, margin: float = 1.0) -> float:
        """The share of jobs that lose their lock, if jobs and pauses were ``margin`` times as long."""
        jobs, pauses = ((np.asarray(at) * margin, by) for at, by in (self.job.points, self.pauses.points))
        return jobs_outlasting(jobs, pauses, self.per_day / DAY, self.lasts(setting) * TIE, setting.renew)

    def blocks(self, setting: Setting) -> float:
        """The longest that a dead worker blocks the others."""
        return setting.ttl + self.error(setting)

    def prompt(self, setting: Setting) -> bool:
        """Whether that is within the user's bound."""
        return self.takeover is None or self.blocks(setting) <= self.takeover

    @property
    def lateness(self) -> float:
        """How long after the first a ShedLock worker may start the same scheduled run."""
        return (self.skew or 0.0) + longest(self.pauses) if self.system == "shedlock" else 0.0

    def repeats(self, setting: Setting) -> bool:
        """Whether a job can have released its lock by then."""
        return max(self.job.quantile(self.allowed), setting.at_least) < self.lateness


def seconds(value: float) -> str:
    """A duration for people."""
    return shown(value, "s")


def candidates(given: Situation, shortest: bool = False) -> list[Setting]:
    """Settings that the formula accepts, the best first. With ``shortest``, the present TTL is no lower limit."""
    now = given.current
    base = replace(now, db_time=now.db_time or (given.skew or 0.0) >= 1)
    if given.repeats(now):
        base = replace(base, at_least=next((each for each in ROUND if each >= MARGIN * given.lateness), ROUND[-1]))
    bound = [] if given.takeover is None else [given.takeover - given.error(base)]

    def best(renewed: bool, margin: float, renewals: int = RENEWALS[given.system]) -> Setting | None:
        least = max(base.at_least, SHORTEST_RENEWED_S[given.system] if renewed else 0.01)
        today = given.ttl if renewed else now.ttl  # they differ if a leaseTime overrides Redisson's watchdog
        ttls = sorted(each for each in {*ROUND, today, *(bound if margin == 1 else ())} if each >= least)
        tried = (replace(base, ttl=each, renew=each / renewals if renewed else None) for each in ttls)
        good = [each for each in tried if given.prompt(each) and given.twice(each, margin) <= given.allowed]
        # The TTL is only lowered as far as the takeover needs: a shorter one survives fewer surprises.
        return next((each for each in good if shortest or each.ttl >= today), good[-1] if good else None)

    # ShedLock's README asks for a lockAtMostFor well above the job's length, and keeps renewal for special cases.
    fixed, renewed = best(False, 2.0 if given.system == "shedlock" else MARGIN), best(True, MARGIN)
    worth_renewing = renewed and fixed and fixed.ttl > max(2 * renewed.ttl, SHORT_S) and given.system != "shedlock"
    simple = fixed and now.renew is None and not worth_renewing
    found = [fixed, renewed] if simple else [renewed, fixed]
    if not any(found):
        found = [best(True, 1), best(False, 1), best(True, 1, 10) if given.system == "redis" else None]
    if given.prompt(now) and given.twice(now) <= given.allowed and base.at_least <= now.ttl:
        found.insert(0, replace(now, at_least=base.at_least))
    return list(dict.fromkeys(each for each in found if each))


def label(given: Situation, setting: Setting) -> str:
    """A setting in the table."""
    text = f"{seconds(setting.ttl)}, " + (f"renewed every {seconds(setting.renew)}" if setting.renew else "no renewal")
    text += f", at least {seconds(setting.at_least)}" * bool(setting.at_least)
    return text + ", DB time" * (setting.db_time and not given.db_time)


def advice(given: Situation, best: Setting) -> str:
    """What to change."""
    now, steps = given.current, []
    key = {"redis": "the TTL", "shedlock": "lockAtMostFor"}.get(given.system)
    key = key or ("lockWatchdogTimeout" if best.renew else "leaseTime")
    if best.renew and not now.renew and given.system != "redis":
        steps.append(
            "use KeepAliveLockProvider"
            if given.system == "shedlock"
            else "drop the leaseTime so that the watchdog renews"
        )
    if best.ttl != (given.lease_time if key == "leaseTime" else given.ttl):
        steps.append(f"set {key} to {seconds(best.ttl)}")
    if given.system == "redis" and best.renew and best.renew != now.renew:
        steps.append(f"renew the lock every {seconds(best.renew)}")
    steps += ["stop renewing"] * bool(now.renew and not best.renew)
    steps += [f"set lockAtLeastFor to {seconds(best.at_least)}"] * (best.at_least != now.at_least)
    steps += ["turn on usingDbTime()"] * (best.db_time != now.db_time)
    text = " and ".join(filter(None, (", ".join(steps[:-1]), steps[-1])))
    return f"{text[0].upper()}{text[1:]}."


def recommendation(given: Situation, best: Setting | None, seen: Metric, fastest: Setting | None) -> str:
    """Whether the present setting is safe, and what to do."""
    now = given.current
    share, ttl = given.twice(now), seconds(now.ttl)
    if best == now:
        thin = f", with less than {MARGIN - 1:.0%} to spare" * (given.twice(now, MARGIN) > given.allowed)
        verdict = "Safe: the lock outlasts your jobs and pauses"
        if share > 1e-6:
            verdict = f"Within your bound: {shown(share, 'share')} of your jobs run twice"
        return f"{verdict}{thin}. Keep the TTL of {label(given, now)}."
    if share <= given.allowed and not leases.agrees(seen, given.allowed):
        verdict = f"Too close to call: in trials, {seen.text} of the jobs ran twice"
    elif share <= given.allowed and given.repeats(now):
        verdict = f"Unsafe: a worker that starts {seconds(given.lateness)} late can repeat a job that has ended"
    elif share <= given.allowed:
        verdict = f"Safe, but a dead worker blocks the others for up to {seconds(given.blocks(now))}"
    elif now.renew is None and given.job.beyond(now.ttl) > share / 2:
        copies = min(max(2, given.workers), math.ceil(longest(given.job) / now.ttl))
        verdict = f"Unsafe: {shown(float(f'{share:.2g}'), 'share')} of your jobs outlive a TTL of {ttl}"
        verdict += f", and up to {copies:,} workers run one at once" * (copies > 2)
    else:
        cause = "pauses and clock skew" if given.twice(replace(now, db_time=True)) < share / 2 else "pauses"
        verdict = f"Unsafe: with a TTL of {ttl}, {cause} cost {shown(share, 'share')} of your jobs their lock"
    if best is not None:
        return f"{verdict}. {advice(given, best)}"
    accept = f"accept a slower takeover ({label(given, fastest)}), or " if fastest else ""
    return f"{verdict}. No TTL meets all your bounds: {accept}make the job idempotent or use a fencing token."


def configuration(given: Situation, best: Setting) -> list[Configuration]:
    """The setting in the system's own keys."""
    ms = round(best.ttl * 1000)
    if given.system == "redis":
        lines = [f"SET lock:NAME TOKEN NX PX {ms}"]
        if best.renew:
            script = f"if redis.call('GET',KEYS[1])==ARGV[1] then return redis.call('PEXPIRE',KEYS[1],{ms}) end"
            lines += [f"# Every {seconds(best.renew)}, from another thread. Stop the job unless it returns 1."]
            lines += [f'EVAL "{script}" 1 lock:NAME TOKEN']
        return [Configuration("Redis commands, with a random TOKEN for each run", tuple(lines))]
    if given.system == "redisson":
        watched = (f"config.setLockWatchdogTimeout({ms});", "lock.lock();  // a leaseTime would turn the watchdog off")
        return [Configuration("Java", watched if best.renew else (f"lock.lock({ms}, TimeUnit.MILLISECONDS);",))]
    most, least = (f"PT{s / 60:.0f}M" if s and not s % 60 else f"PT{s:.9g}S" for s in (best.ttl, best.at_least))
    lines = [f'@SchedulerLock(name = "NAME", lockAtMostFor = "{most}", lockAtLeastFor = "{least}")']
    lines += ["new KeepAliveLockProvider(provider, Executors.newSingleThreadScheduledExecutor())"] * bool(best.renew)
    jdbc = "JdbcTemplateLockProvider.Configuration.builder().withJdbcTemplate(jdbc).usingDbTime().build()"
    return [Configuration("Java", (*lines, *[jdbc] * best.db_time))]


def confirm(given: Situation, settings: dict[str, Setting], trials: Trials) -> str:
    """What a real Redis does with the longest job and the longest pause."""
    work, pause = longest(given.job), longest(given.pauses) * bool(given.per_day)
    cells = [
        {"system": "redis", "renewed": bool(each.renew), "work": work / each.ttl, "pause": pause / each.ttl}
        for each in settings.values()
    ]
    frames = trials.on_server(given.system, cells, trial=locks.on_a_server, measure=locks.two_holders)
    return locks.told("Redis", "job and pause", list(settings), frames)


def plot(given: Situation, seen: dict[Setting, Metric], best: Setting | None) -> Panel:
    """The share of double runs over the TTL, with and without renewal."""
    now, ttls = given.current, leases.span([each.ttl for each in seen])
    renewals = now.ttl / now.renew if now.renew else RENEWALS[given.system]
    curves = [
        Curve(
            name,
            ttls,
            [given.twice(replace(now, ttl=ttl, renew=ttl / renewals if renewed else None)) for ttl in ttls],
            [(each.ttl, metric) for each, metric in seen.items() if bool(each.renew) == renewed and metric.value],
        )
        for name, renewed in (("no renewal", False), (f"{renewals:.2g} renewals per TTL", True))
    ]
    floor = max(1e-8, min(1e-4, given.allowed / 10))
    marked = {"current, recommended": now} if best == now else {"current": now, "recommended": best}
    points = {name: (each.ttl, max(floor, given.twice(each))) for name, each in marked.items() if each}
    x, y = ("time to live", "s"), ("jobs that run twice", "share")
    return Panel(
        "Jobs that run twice, by TTL",
        "Lines are computed. Dots are the trials in which some job ran twice, with 95% intervals.",
        lambda: leases.with_points(
            over_setting(curves, x=x, y=y, bound=given.allowed, log_x=True, floor=floor), points
        ),
    )


def decide(given: Situation, trials: Trials) -> Decision:
    """Take the first setting that the formula accepts and that the trials do not refute."""
    now, found = given.current, candidates(given)
    # If nothing is within the bounds, the table shows what each bound costs.
    others = found or candidates(replace(given, takeover=None), shortest=True)
    fastest = None if found else min(others, key=given.blocks, default=None)
    if len({now, *others}) < 2:
        others = [*others, replace(now, ttl=2 * now.ttl, renew=now.renew and 2 * now.renew)]
    settings = list(dict.fromkeys([now, *others]))
    same = {"job": given.job.text, "pauses": given.pauses.text, "per_second": given.per_day / DAY, "cases": JOBS}
    cells = [same | {"ttl": given.lasts(each), "renew": each.renew or 0.0} for each in settings]
    seen = {}
    for each, frame in zip(settings, trials.run(cells, compute=locks.jobs, seeds=8), strict=True):
        shortened = each.renew and given.job.quantile(0.5) > (locks.RENEWALS + 1) * each.renew
        seen[each] = leases.total(frame, "twice", "extrapolated" if shortened else "simulated")
    best = next((each for each in found if leases.agrees(seen[each], given.allowed)), None)
    shedlock = given.system == "shedlock"

    def row(each: Setting) -> Choice:
        blocks = number(given.blocks(each), "s", "computed", "up to")
        late = [words("can repeat it" if given.repeats(each) else "skips it")] * shedlock
        metrics = (seen[each], number(given.twice(each), "share", "computed"), blocks, *late)
        return Choice(label(given, each), metrics, each == now, each == best)

    columns = ("jobs run twice", "by formula", "a dead worker blocks for", *["a late worker"] * shedlock)
    assumes = [
        f"{leases.pauses_text(given.pauses, given.per_day)}, add to a job's length, and stop renewals too.",
        f"Another worker takes an expired lock at once{', as in a rolling deployment' * (given.workers == 1)}, "
        "and the first one works on.",
        "Trials shorten the TTL by the clock skew; lockAtLeastFor must stay below the time between scheduled runs, "
        "and usingDbTime() needs an SQL provider."
        if shedlock
        else "One Redis server neither restarts nor fails over, and a worker deletes only its own lock.",
    ]
    if best and best != now:
        assumes.append(leases.margin_text(given.twice(best, MARGIN) <= given.allowed, "jobs and pauses"))
    renewed, too_long = (best or now).renew, now.renew is None and given.job.beyond(now.ttl) > given.twice(now) / 2
    pauses = {} if too_long else leases.pauses_rested_on(given.pauses, given.twice(now) > given.allowed)
    # Renewal makes a job's length harmless, but a longer job meets more pauses.
    job = {"job": "jobs of 1 to 10 s"} if not now.renew or given.twice(now) > min(given.allowed, 1e-6) else {}
    return Decision(
        recommendation=recommendation(given, best, seen[now], fastest),
        table=Comparison(columns, tuple(map(row, settings))),
        plot=plot(given, seen, best),
        system=NAMES[given.system],
        configuration=configuration(given, best) if best else [],
        assumes=assumes,
        not_covered=[
            f"Failed renewals or a pause of over {seconds(max(0, given.lasts(best or now) - renewed))} can still "
            "lose the lock, and a job that hangs keeps it for ever."
            if renewed
            else f"A job that takes over {seconds(given.lasts(best or now))} with its pauses still loses the lock.",
            "If a double run loses data or money, make the job idempotent or use a fencing token.",
        ],
        rests_on=job | pauses,
        confirmed=confirm(given, {"present": now} | ({"new": best} if best and best != now else {}), trials),
    )


question = Question(
    name="lock-ttl",
    title="How long must the lock of a job last, and must it be renewed?",
    systems=tuple(NAMES.values()),
    symptoms=("a job ran twice under a lock", "a lock expires while its job runs", "a dead worker keeps its lock"),
    situation=Situation,
    decide=decide,
    sweeps=("lock_ttl",),
    examples=(
        "job=20s..90s workers=3 pauses=..8s ttl=30s renew=never",
        "system=redisson job=p50:5s,p99:1m leaseTime=10s",
        "system=shedlock job=100ms..4m lockAtMostFor=3m skew=2s",
    ),
    keywords=("setnx", "mutex", "watchdog", "cron", "scheduler", "spring", "valkey", "distributed lock"),
)
