"""The timers that decide a failover in four databases: in their own keys, as parameters, and what they tolerate."""

from __future__ import annotations

from dataclasses import dataclass, field

from ...report.results.answer import Configuration
from .primaries import LEAST_RETRY_S, LEAST_TTL_S, Params, check_patroni

MONGODB_HEARTBEAT_S = 2.0
"""heartbeatIntervalMillis, which is for MongoDB's internal use."""
KEYS = {
    "Patroni": "ttl",
    "MySQL": "replica_net_timeout",
    "MongoDB": "electionTimeoutMillis",
    "Redis": "down-after-milliseconds",
}
ASSUMES = {
    "Patroni": "Every pause counts as one in which etcd cannot be reached, so the primary demotes itself after "
    "retry_timeout.",
    "MySQL": "MySQL has no failover of its own. Your tool acts once the replicas have lost the source, as Orchestrator "
    "does, and does not turn back. The source is idle; a busy one is heard more often.",
    "MongoDB": "Heartbeats come every 2 s, and a new primary waits heartbeatTimeoutSecs for a silent predecessor. A "
    "killed process closes its connections, which saves that wait.",
    "Redis": "Each server has a Sentinel, a majority of them decides, and the promotion takes 1 s.",
}
NOT_COVERED = {
    "Patroni": "If only PostgreSQL crashes, Patroni restarts it and waits for primary_start_timeout instead. If "
    "only etcd is down, failsafe_mode: true (Patroni 3) keeps a primary that reaches all members, with no longer ttl.",
    "MySQL": "Nothing stops the old source from taking writes after a false failover: your tool must fence it.",
    "MongoDB": "For 30 s after a primary falls silent, each majority write may wait for a heartbeat, up to 2 s.",
    "Redis": "After a false failover the old master takes writes for about 10 s more, and loses them.",
}


@dataclass(frozen=True, order=True)
class Timers:
    """One setting.

    Attributes:
        timeout_s: the value of the system's main key.
        lasts_s: the time after a heartbeat at which the primary loses its role unless there is another.
        beat_s: the time between heartbeats.
        label: for the table.
        params: of the protocol ``primary``.
        configuration: in the system's own keys.
    """

    timeout_s: float
    lasts_s: float
    beat_s: float
    label: str = field(compare=False)
    params: Params = field(compare=False)
    configuration: tuple[Configuration, ...] = field(compare=False)


def patroni(ttl: float, loop_wait: float, retry_timeout: float) -> Timers:
    """A primary demotes itself once a renewal has failed for retry_timeout, well before its key expires."""
    keys = {"ttl": ttl, "loop_wait": loop_wait, "retry_timeout": retry_timeout}
    return Timers(
        ttl,
        loop_wait + retry_timeout,
        loop_wait,
        ", ".join(f"{key} {value:g}" for key, value in keys.items()),
        {"preset": "patroni"} | {f"{key}_s": float(value) for key, value in keys.items()},
        (Configuration("patronictl edit-config", tuple(f"{key}: {value:g}" for key, value in keys.items())),),
    )


def patroni_in_force(ttl: float, loop_wait: float, retry_timeout: float) -> Timers:
    """What Patroni 3.2 and later make of a configuration: they raise a value that is below its minimum."""
    return patroni(max(ttl, LEAST_TTL_S), loop_wait, max(retry_timeout, LEAST_RETRY_S))


def patroni_row(setting: Timers, ttl: float | None = None, retry_timeout: float | None = None) -> str:
    """A short label, with the configured values if Patroni has raised them."""
    used = (setting.timeout_s, setting.beat_s, setting.lasts_s - setting.beat_s)
    pairs = zip(used, (ttl, None, retry_timeout), strict=True)
    texts = (f"{own:g} raised to {each:g}" if own and own < each else f"{each:g}" for each, own in pairs)
    return f"{' / '.join(texts)} s"


def check_configured(ttl: float, loop_wait: float, retry_timeout: float) -> None:
    """Raise ``UsageError`` unless the values in force keep Patroni's rule. It names the ttl that was given."""
    retry_timeout = max(retry_timeout, LEAST_RETRY_S)
    fits = ttl % 1 == 0 and loop_wait + 2 * retry_timeout <= LEAST_TTL_S
    check_patroni(max(ttl, LEAST_TTL_S) if fits else ttl, loop_wait, retry_timeout)


def raised(ttl: float, retry_timeout: float) -> list[str]:
    """For ``assumes``: the values that Patroni does not use as they are configured."""
    keys = (("ttl", ttl, LEAST_TTL_S), ("retry_timeout", retry_timeout, LEAST_RETRY_S))
    changes = " and ".join(f"{key} {value:g} to {least}" for key, value, least in keys if value < least)
    text = (
        f"Patroni 3.2 and later raise {changes} and log a warning, so the answer uses that. Older versions use what "
        "you gave: they replace a primary sooner, even one that only pauses."
    )
    return [text] * bool(changes)


def patroni_within(ttl: float, loop_wait: float) -> Timers | None:
    """With the longest retry_timeout that Patroni allows; None if it allows none."""
    retry_timeout = (ttl - loop_wait) // 2
    return patroni(ttl, loop_wait, retry_timeout) if ttl >= LEAST_TTL_S and retry_timeout >= LEAST_RETRY_S else None


def mysql(timeout: float, heartbeat: float, promotion_s: float) -> Timers:
    """A tool such as Orchestrator acts once the replicas have lost the source, and is done ``promotion_s`` later."""
    times = {"failover_timeout_s": float(timeout), "heartbeat_s": float(heartbeat), "promote_delay_s": promotion_s}
    lines = (
        f"SET PERSIST replica_net_timeout = {timeout:g};",
        "STOP REPLICA IO_THREAD;",  # with the applier stopped too, the next statement would delete the relay log
        f"CHANGE REPLICATION SOURCE TO SOURCE_HEARTBEAT_PERIOD = {heartbeat:g};",
        "START REPLICA IO_THREAD;",
    )
    return Timers(
        timeout,
        timeout,
        heartbeat,
        f"{timeout:g} s, heartbeat {heartbeat:g} s",
        {"preset": "mysql", "failover": "automatic"} | times,
        (Configuration("SQL on every replica, one at a time", lines),),
    )


def mongodb(timeout: float, heartbeat_timeout: float = 10.0) -> Timers:
    """Heartbeats are assumed to come at least twice per timeout."""
    beat = min(MONGODB_HEARTBEAT_S, timeout / 2)
    times = {"election_timeout_s": float(timeout), "heartbeat_interval_s": beat}
    lines = ("cfg = rs.conf()", f"cfg.settings.electionTimeoutMillis = {round(timeout * 1000)}", "rs.reconfig(cfg)")
    params = {"preset": "mongodb", "heartbeat_timeout_s": heartbeat_timeout} | times
    return Timers(timeout, timeout, beat, f"{timeout:g} s", params, (Configuration("mongosh", lines),))


def redis(down_after: float) -> Timers:
    """Sentinel counts from the first ping that is not answered."""
    ping = min(1.0, down_after)
    line = f"SENTINEL SET mymaster down-after-milliseconds {round(down_after * 1000)}"
    where = Configuration("on every Sentinel, with the name of your master", (line,))
    params = {"preset": "redis", "down_after_s": float(down_after)}
    return Timers(down_after, down_after + ping, ping, f"{down_after:g} s", params, (where,))
