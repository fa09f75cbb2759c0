"""A protocol or a workload declares the metrics that lead its sweeps."""

from pathlib import Path
from typing import Any

import pytest

import bench
from bench.metrics.catalog import METRICS
from bench.plugins import protocol_names
from bench.report.benchmark.brief import brief_table
from bench.report.plotting.defaults import opening_plots
from bench.subject import subject_of
from bench.summary import summarize
from bench.summary.focus import focus_of
from bench.summary.metrics import column_of, measure
from bench.sweep import Sweep
from bench.workload.registry import kind_named

SIM: dict[str, Any] = {"runtime": "sim", "latency": "5ms", "arrival": "constant"}


def value(name: str, protocol: str, **options: Any) -> float:
    found = measure(column_of(name)).read(bench.run_trial(protocol, **SIM, **options).result)
    assert found is not None
    return found.value


def test_every_declared_metric_is_in_the_catalog() -> None:
    families = [subject_of(name).family for name in protocol_names()]
    names = {name for each in families for name in (*each.focus, *kind_named(each.kind).focus)}
    assert names and {column_of(name) for name in names} <= METRICS.keys()


def test_a_dead_holders_lock_is_free_when_its_ttl_has_run_out() -> None:
    # The holder dies 0.5 s after it asked, of which the request took 5 ms. The other client then polls for it.
    param = ["ttl_s=2s", "work_s=1s", "renew_s=0", "poll_s=10ms"]
    options = {"clients": 2, "keys": 1, "duration": 3, "param": param, "arrival": None}
    waits = []
    for client in ("c1", "c2"):
        result = bench.run_trial("setnx", **(SIM | options), fault=f"crash {client} at 500ms").result
        waits += filter(None, [measure(column_of("dead_holder_wait")).read(result)])
    assert [each.value for each in waits] == [pytest.approx(2 - 0.5, abs=0.05)]


def test_an_uncontended_lock_takes_one_round_trip() -> None:
    assert value("lock_wait", "setnx", rate=5, clients=1, duration=1) == pytest.approx(0.01, abs=0.002)


def test_a_load_of_only_writes_has_no_latency_by_kind_in_its_focus() -> None:
    options = SIM | {"rate": 50, "duration": 0.5}
    assert focus_of([bench.run_trial("abd", **options).result]) == ["read_p99_s", "write_p99_s"]
    assert focus_of([bench.run_trial("abd", workload="write-only", **options).result]) == []


def test_the_time_in_doubt_leads_the_answer_the_table_and_the_plot(tmp_path: Path) -> None:
    faults = ["crash n1 at 300ms for 500ms", "crash n1 at 300ms for 1s"]
    options = SIM | {"rate": 100, "duration": 1.5, "param": ["coordinator=n1"], "seeds": 1, "jobs": 1}
    result = bench.run_sweep("commit", {"fault": faults}, out=tmp_path, **options)
    summary, in_doubt = summarize(result), measure(column_of("in_doubt"))
    # Participants wait for the restart, and then for their next question and its answer.
    for group, down_s in zip(summary.groups, (0.5, 1.0), strict=True):
        assert (found := group.estimate(in_doubt)) and down_s < found.value < down_s + 0.3
    table = brief_table(summary)
    assert table.columns[table.labels].name == in_doubt.title
    assert opening_plots(result, summary)[0].y[0] == in_doubt


def test_a_focus_that_is_equal_in_all_cells_is_stated_beside_a_stopped_service(tmp_path: Path) -> None:
    options = SIM | {"rate": 50, "duration": 2, "param": ["coordinator=n1"], "seeds": 1, "show": "p50"}
    # The restart decides the time in doubt, whatever the latency.
    options |= {"latency": None, "fault": "crash n1 at 300ms for 1s"}
    sweep = Sweep.of("commit", {"latency": ["5ms", "6ms"]}, **options)
    summary = summarize(bench.run_sweep(sweep, out=tmp_path, jobs=1))
    table, title = brief_table(summary), measure(column_of("in_doubt")).title
    assert summary.effects.service and title not in [each.name for each in table.columns]
    assert title in table.legend


def test_a_speed_of_the_focus_gives_way_to_what_was_asked_for(tmp_path: Path) -> None:
    options = {"runtime": "sim", "rate": 100, "duration": 0.5, "seeds": 1, "show": "write_p50"}
    sweep = Sweep.of("abd", {"latency": ["5ms", "10ms"]}, **options)
    summary = summarize(bench.run_sweep(sweep, out=tmp_path, jobs=1))
    wide, narrow = brief_table(summary, width=200), brief_table(summary, width=45)
    assert not wide.fits(45) and narrow.fits(45)
    assert measure("write_p50_s").title in [each.name for each in narrow.columns]
