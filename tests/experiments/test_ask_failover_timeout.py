"""``bench ask failover-timeout``: its advice, and its formulas against trials."""

from __future__ import annotations

from pathlib import Path

import pytest

from bench.errors import UsageError
from bench.questions.subjects import primaries
from bench.run import run_trial

from .asked import answered, script, situation

NAME = "failover-timeout"


@pytest.mark.parametrize(
    ("typed", "first"),
    [
        ("pauses=..5s", "ttl 30, loop_wait 10, retry_timeout 10"),
        ("pauses=15s", "ttl 60, loop_wait 10, retry_timeout 25"),
        ("pauses=15s outage=50s", "ttl 45, loop_wait 5, retry_timeout 20"),
        ("pauses=1s outage=25s", "ttl 20, loop_wait 10, retry_timeout 5"),
        ("pauses=1s outage=20s", None),
        ("system=mysql promotion=5s outage=30s", "20 s, heartbeat 10 s"),
        ("system=mongodb pauses=9s", "15 s"),
        ("system=mongodb pauses=9s allowed=1/day", "10 s"),
        ("down-after=2000 pauses=4s", "5 s"),
        ("down-after=4s pauses=4s allowed=0", "5 s"),  # an exact fit is not safe
    ],
)
def test_the_choice_needs_no_trial(typed: str, first: str | None) -> None:
    assert next((each.label for each in script(NAME).candidates(situation(NAME, typed))), None) == first


@pytest.mark.parametrize("typed", ["ttl=30", "ttl=20 loop_wait=14 retry_timeout=3", "ttl=21 loop_wait=1"])
def test_patroni_takes_every_setting_that_can_be_recommended(typed: str) -> None:
    for each in (each for ladder in script(NAME).ladders(situation(NAME, typed)) for each in ladder):
        ttl, loop_wait, retry_timeout = (int(line.split(": ")[1]) for line in each.configuration[0].lines)
        assert ttl >= 20 and loop_wait >= 1 and retry_timeout >= 3 and loop_wait + 2 * retry_timeout <= ttl


@pytest.mark.parametrize(
    ("typed", "says"),
    [
        ("ttl=20", r"loop_wait \+ 2 \* retry_timeout <= ttl"),
        ("ttl=10s", "ttl 10s is invalid: Patroni needs"),
        ("ttl=10.5s loop_wait=3 retry_timeout=3", "whole seconds"),
        ("lag=16", "16MB or 16B"),
        ("lag=16s", "a size such as"),
        ("system=mysql lag=1MB", "does not apply"),
        ("ttl=30.5s", "whole seconds"),
        ("system=mysql heartbeat-period=60s", "below replica-net-timeout"),
        ("down-after=500ms rtt=400ms", "no time for an election"),
    ],
)
def test_wrong_input_is_refused(typed: str, says: str) -> None:
    with pytest.raises(UsageError, match=says):
        situation(NAME, typed)


@pytest.mark.long
@pytest.mark.parametrize("system", ["patroni", "mysql", "mongodb", "redis"])
def test_the_formulas_agree_with_trials(system: str) -> None:
    given = situation(NAME, f"system={system}")
    now = given.current

    def paused(length_s: float, seeds: int) -> list[dict[str, float | None]]:
        params = primaries.packed(now.params)
        trials = (primaries.failure(params, 2, "1ms", "pause", length_s, 5.0, seed) for seed in range(seeds))
        return [primaries.measure(*run_trial(each)) for each in trials]

    assert not any(each["deposed"] for each in paused(given.tolerates(now) - 0.01, 6))
    assert all(each["deposed"] for each in paused(max(now.lasts_s, now.timeout_s) * 1.02 + 0.1, 3))
    worst = given.outage_s(now)
    least = worst - now.beat_s - 4 - (given.heartbeat_timeout or 0) / 2  # MongoDB seldom waits for all of that
    assert all(least <= (each["outage_s"] or 0) <= worst for each in paused(worst + 10, 4))


@pytest.mark.long
@pytest.mark.parametrize(
    ("typed", "begins", "line"),
    [
        ("system=postgresql pauses=15s", "Unsafe, assuming one pause per day and no ", "retry_timeout: 25"),
        ("system=mysql pauses=..5s promotion=5s outage=30s", "Too slow: ", "SET PERSIST replica_net_timeout = 20;"),
        ("system=mongodb replicas=1", "Safe, assuming pauses of up to 5 s: ", "rs.reconfig(cfg)"),
        ("down-after=2s pauses=4s", "Unsafe, ", "SENTINEL SET mymaster down-after-milliseconds 5000"),
    ],
)
def test_each_system_is_answered_in_its_keys(typed: str, begins: str, line: str, tmp_path: Path) -> None:
    answer = answered(NAME, typed, tmp_path)
    assert answer.recommendation.startswith(begins) and line in answer.configuration[0].lines


def test_a_mysql_replica_keeps_its_relay_log_while_its_heartbeat_is_changed() -> None:
    lines = situation(NAME, "system=mysql").current.configuration[0].lines
    assert [each for each in lines if each.startswith("STOP")] == ["STOP REPLICA IO_THREAD;"]


@pytest.mark.parametrize(
    ("typed", "text", "said"),
    [("pauses=15s", "from etcd", True), ("pauses=25s", "from etcd", False), ("down-after=2s", "0 (", True)],
)
def test_the_advice_names_its_condition_and_the_unit_of_the_key(typed: str, text: str, said: bool) -> None:
    module, given = script(NAME), situation(NAME, typed)
    assert (text in module.advice(given, module.candidates(given)[0])) == said


LOW = "ttl=10 loop_wait=3 retry_timeout=3 maximum_lag_on_failover=1048576"


def test_values_below_patronis_minimum_are_raised_as_it_does() -> None:
    given = situation(NAME, "ttl=10 loop_wait=5 retry_timeout=2")
    assert given.current.label == "ttl 20, loop_wait 5, retry_timeout 3"


@pytest.mark.parametrize(
    ("typed", "begins"),
    [
        ("lag=1MB", "Safe"),
        ("lag=1048577B", "No failover: every standby lags by 1,048,577 B or more"),
        ("lag=1.5GiB maximum_lag_on_failover=2GB", "Safe"),
        ("lag=1kB maximum_lag_on_failover=0 outage=5s", "No failover"),
    ],
)
def test_a_standby_is_promoted_up_to_the_limit_of_its_lag(typed: str, begins: str) -> None:
    module, given = script(NAME), situation(NAME, typed)
    assert module.advice(given, next(iter(module.candidates(given)), None)).startswith(begins)


@pytest.mark.long
def test_a_lagging_cluster_has_no_failover_and_a_higher_limit_is_not_the_advice(tmp_path: Path) -> None:
    answer = answered(NAME, f"{LOW} lag=16MB", tmp_path)
    assert answer.recommendation.startswith("No failover: ") and "retry_timeout 8" in answer.recommendation
    assert answer.current.setting.startswith("10 raised to 20") and answer.current.metrics[2].text == "no failover"
    assert "raise ttl 10 to 20" in answer.assumes[0]
    advice, limit, _ = answer.configuration
    assert "lag" not in str(advice.lines) and "may lose 32 MB" in limit.where and limit.lines[0].endswith("=33554432")


@pytest.mark.long
def test_the_table_shows_why_a_short_retry_timeout_is_unsafe(tmp_path: Path) -> None:
    answer = answered(NAME, LOW, tmp_path)
    assert "no standby lag" in answer.recommendation and answer.recommended is not None
    assert answer.current.metrics[1].value == pytest.approx(2 / 3, abs=0.01)
    assert answer.recommended.metrics[1].value == 0
