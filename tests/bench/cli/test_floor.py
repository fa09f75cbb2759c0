import json
import sys

import pytest

from bench import errors
from tests.bench.spec.describing import trial_of_run


def test_it_is_printed(bench, monkeypatch):
    from types import ModuleType

    from bench.trial import DelayError, Floor

    fake = ModuleType("bench.runtime.ray.driver.floor")
    fake.measure = lambda address, clients, *, whole, progress: Floor(
        clients=clients,
        link_rtt_s=7.5e-5,
        link_messages_s=140_000.0,
        link_windows=((16, 90_000.0), (256, 140_000.0)),
        null_messages_s=9e4,
        null_peak_messages_s=1e5,
        log_ops_s=1000.0 * clients,
        log_clients=((1, 900.0), (clients, 1000.0 * clients)),
        fsync_p50_s=4e-4,
        delays=(DelayError(asked_s=0.0014, p50_s=8e-5, p99_s=2e-4),),
        timer_idle_p99_s=1e-4,
        pinned=(0, 1, 0, 1),
        two_cores=1.056,
        ray_null_messages_s=9e3,
    )
    monkeypatch.setitem(sys.modules, "bench.runtime.ray.driver.floor", fake)
    done = bench("floor", "--clients", 64)
    assert done.exit_code == 0
    printed = [" ".join(line.split()) for line in done.stdout.splitlines()]
    for line in (
        "two busy ones together 1.06 x one alone 2: whole cores; 1: two threads of one core",
        "tcp, round trip 75us one message in flight",
        "tcp, 256 in flight 140,000 messages/s the peak",
        "64 clients 64,000 operations/s",
        "tcp, saturated 100,000 messages/s",
        "actor calls, 64 clients 9,000 messages/s tcp: 10.0 x as many",
        "Bare replicated log: leader, two followers, group commit, fdatasync; pinned to cores 0, 1",
        "1.4ms p50 80us, p99 200us p50 5.7% more",
        "CPU per message 10us default 15us",
    ):
        assert line in printed, printed
    assert "actor calls, peak" not in done.stdout
    assert json.loads(bench("floor", "--json").stdout)["log_ops_s"] == 8000.0


def test_what_is_saved_calibrates_a_simulation(bench, monkeypatch, tmp_path):
    from types import ModuleType

    from bench.trial import Floor, ServiceTimes

    monkeypatch.chdir(tmp_path)
    refused = bench("run", "raft", "--service", "calibrated")
    assert refused.exit_code == errors.EXIT_USAGE
    assert "run bench floor --save first" in refused.stderr
    fake = ModuleType("bench.runtime.ray.driver.floor")
    fake.measure = lambda address, clients, *, whole, progress: Floor(
        link_rtt_s=1e-4, link_messages_s=1e6, null_messages_s=2e4, log_ops_s=9.0, fsync_p50_s=3e-4
    )
    monkeypatch.setitem(sys.modules, "bench.runtime.ray.driver.floor", fake)
    assert "kept in results/local/floor.json" in bench("floor", "--save").stdout
    trial = trial_of_run("raft", service="calibrated")
    assert trial.service == ServiceTimes(message=50_000, wakeup=0, fsync=300_000)
    assert trial.key("code") != trial_of_run("raft", service="default").key("code")
    live = bench("run", "raft", "--runtime", "ray", "--service", "calibrated")
    assert live.exit_code == errors.EXIT_USAGE
    assert "--service applies only to simulated trials" in live.stderr
    assert "unknown service 'x'" in bench("run", "raft", "--service", "x").stderr


@pytest.mark.parametrize(
    ("arguments", "sentence"),
    [
        (("--clients", "0"), "--clients 0 is out of range"),
        (("--address", "x"), "address 'x' is malformed"),
        (("--save", "--address", "1.2.3.4:6379"), "leave --address out"),
    ],
)
def test_wrong_input(bench, arguments, sentence):
    done = bench("floor", *arguments)
    assert done.exit_code == errors.EXIT_USAGE
    assert sentence in done.stderr


def test_a_saved_floor_is_renewed_but_not_by_a_disturbed_one(bench, monkeypatch, tmp_path):
    from types import SimpleNamespace

    from bench.runtime.calibration import kept
    from bench.trial import Floor

    def floor(rate, load, *options):
        found = Floor(link_rtt_s=1e-4, link_messages_s=1e6, null_messages_s=rate, log_ops_s=9.0, load=load)
        fake = SimpleNamespace(measure=lambda *_, **__: found)
        monkeypatch.setitem(sys.modules, "bench.runtime.ray.driver.floor", fake)
        return bench("floor", *options)

    monkeypatch.chdir(tmp_path)
    assert "kept in" not in floor(1e4, 0.03).stdout
    floor(1e4, 0.03, "--save")
    floor(2e4, 0.03)
    assert kept().message == 50_000
    busy = floor(5e3, 0.6, "--save")
    assert busy.exit_code == 0 and kept().message == 50_000 and "kept in" not in busy.stdout
    assert "disturbed and is not kept: other programs used 60%" in busy.stderr
