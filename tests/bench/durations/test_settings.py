"""Studies and sweeps take a file wherever they take pauses, stalls, syncs or job lengths, and say what they read."""

from pathlib import Path

import pytest

from bench.durations import FromFile
from bench.errors import UsageError
from bench.report.sentences.setup import setup
from bench.run import run_trial
from bench.sweep import Options, Sweep, SweepResult, execute
from bench.tune import Objective, Real, Study, dryrun
from bench.tune import api as studies
from bench.tune.scripts import load
from tests.experiments.small import script

ELECTION = Path(__file__).parents[3] / "experiments/consensus-algorithms/tune_election.py"
READ = "read own.csv: 3 stalls in 1 h, median 1 s, longest 7 s (column stall_s)"


@pytest.fixture(autouse=True)
def own(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    Path("own.csv").write_text("time,stall_s\n1714557600,1\n1714558000,7\n1714561200,1\n", encoding="utf-8-sig")


@pytest.mark.parametrize(
    ("name", "words", "point"),
    [
        ("distributed-locking/lock_ttl", "pauses=own.csv", {"pauses": "own.csv", "pauses_a_day": 72}),
        ("distributed-locking/lock_ttl", "pauses_a_day=5 stall=own.csv", {"pauses": "own.csv", "pauses_a_day": 5}),
        ("distributed-locking/session_timeout", "pauses=own.csv", {"pause_s": "own.csv"}),
        ("distributed-locking/lock_delay", "pause_s=own.csv", {"pause_s": "own.csv"}),
        ("distributed-locking/lock_contention", "work_s=own.csv", {"work_s": 3}),
        ("distributed-time/commit_wait", "sync_s=own.csv,1ms", {"sync_s": 1}),
        ("failure-detection/lifeguard", "stall=own.csv", {"late_s": 3}),
        ("exactly-once/outbox_queries", "transaction_s=own.csv", {"transaction_s": 3}),
        ("consensus-algorithms/etcd_stalls", "stall=own.csv", {"stall_s": 7}),
    ],
)
def test_an_axis_takes_a_file(name, words, point):
    assert script(name).sweep.cells(words.split())[0].point.items() >= point.items()


def test_a_mean_and_a_file_are_not_mixed_on_one_axis():
    with pytest.raises(UsageError, match="mixes files and numbers"):
        script("distributed-locking/session_timeout").sweep.cells(["pause_s=1,own.csv"])


def test_a_file_on_another_axis_is_refused_with_the_axis_that_takes_one():
    with pytest.raises(UsageError, match="A file can be given to job_s="):
        script("exactly-once/visibility_timeout").sweep.cells(["visibility_s=own.csv"])


def doubled(stall_s: float, seed: int, timeout_s: float = 0.0) -> dict[str, float]:
    return {"wait_s": 2 * stall_s + timeout_s}


def test_the_report_of_a_sweep_says_what_was_read_in_one_line():
    Path("own.csv").rename("a\nb.csv")
    files = {"stall_s": FromFile("stall", "longest")}
    sweep = Sweep("wait", "How long?", {"stall_s": [1.0]}, compute=doubled, metric="wait_s", seeds=1, files=files)
    sweep.run(Options(overrides=["stall=a\nb.csv"], jobs=1, out=Path("out")))
    assert dict(setup(SweepResult.load(Path("out"))))["read"].startswith(r"a\nb.csv: 3 stalls in 1 h")


def test_the_report_of_a_study_says_what_was_read_also_after_resuming():
    study = Study(
        name="wait",
        question="How long?",
        parameters={"timeout_s": Real(1, 2)},
        settings={"stall_s": 1.0},
        function=doubled,
        objectives=[Objective("wait", "wait_s")],
        looks=(1,),
        candidates=2,
        confirm=2,
    )
    for settings in (["stall=own.csv"], []):
        studies.execute(study, studies.TuneOptions(settings=settings, jobs=1, out=Path("out")))
    assert READ.removeprefix("read ") in Path("out/report.html").read_text()


def test_a_dry_run_says_what_was_read(capsys):
    words = ["pauses=own.csv", "ttl_s=1", "holders=1"]
    assert execute(script("distributed-locking/lock_ttl").sweep, Options(overrides=words, dry_run=True)) == 0
    assert f"{READ}; that makes pauses_a_day=72\n" in capsys.readouterr().out


def test_a_study_says_what_was_read_and_estimates_rates_from_it(capsys, monkeypatch):
    monkeypatch.setattr(dryrun, "_size", lambda *_: ("", 0.0))  # the estimate of the time runs trials
    Path("ping.csv").write_text("time,rtt_ms\n0,2\n1,4\n")
    options = studies.TuneOptions(settings=["stall=own.csv", "network=ping.csv"], dry_run=True)
    studies.execute(load(ELECTION), options)
    assert capsys.readouterr().out.startswith(f"{READ}; stall_s is the longest\nread ping.csv: one-way delays of")
    stalls = studies.resolve(load(ELECTION), options).stalls
    assert (stalls.longest, stalls.observed_s) == ((7, 1, 1), 3600)


def test_without_times_a_study_invents_no_rate():
    Path("list.txt").write_text("20ms\n300ms\n")
    options = studies.TuneOptions(settings=["stall=list.txt"], want="needless_elections <= 1/month")
    study = studies.resolve(load(ELECTION), options)
    assert study.stalls.assumed and study.stalls.longest == (0.3,)


def test_one_long_pause_among_millions_counts_for_a_lock():
    Path("rare.csv").write_text("pause_ms,count\n1,99999999\n60000,1\n")
    found = script("distributed-locking/lock_ttl").measured("rare.csv", 1.0, 3, 1e8, 0.1, 1, 1)
    assert found["double_a_day"] == pytest.approx(1)


def test_a_detector_meets_the_longest_of_frequent_pauses_at_their_own_rate():
    Path("many.csv").write_text("pause_ms,count\n1,99999\n5000,1\n")
    pauses = script("failure-detection/tune_detectors").pauses_of("many.csv", 100_000, 0.2, 1.0)
    assert pauses.a_day == pytest.approx(1000) and pauses.a_day * pauses.tail(1.0) == pytest.approx(1)


def test_measured_jobs_are_not_exponential(monkeypatch):
    """With the same mean, an exponential distribution has one job in fifteen outlast 8 s."""
    module = script("exactly-once/visibility_timeout")
    monkeypatch.setattr(module, "JOBS", 90)
    twice = [run_trial(module.trial(8.0, "silent", job))[0].figures["effects.duplicated"] for job in ("own.csv", 3.0)]
    assert twice[0] < twice[1]
