"""A late timer is the machine's doing unless a fault stopped its process. The values follow by subtraction."""

import pytest

import bench
from bench.assessment.late_timers import with_late_timers
from bench.faults.spec import FaultRecord
from bench.history import HistoryBuilder
from bench.run import run_trial
from bench.trial import Bias
from bench.trial.record import RunRecord

MS = 1_000_000
PAUSE = FaultRecord(kind="pause", targets=("n1",), start=300 * MS, end=420 * MS)
OUTAGE = (1000 * MS, 1270 * MS)


@pytest.mark.parametrize(
    ("node", "due_ms", "fired_ms", "expected_s"),
    [
        pytest.param("n1", 305, 422, (0.002, 0.0), id="the paused process"),
        pytest.param("n2", 305, 422, (0.117, 0.0), id="another process during the pause"),
        pytest.param("n1", 1050, 1201, (0.151, 0.151), id="within the outage"),
        pytest.param("n2", 1200, 1351, (0.151, 0.070), id="across its end"),
        pytest.param("n2", -500, -100, (0.0, 0.0), id="before the load"),
        pytest.param("n2", 2990, 3400, (0.010, 0.0), id="across the end of the load"),
    ],
)
def test_what_counts_of_a_late_timer(node: str, due_ms: int, fired_ms: int, expected_s: tuple[float, float]) -> None:
    record = RunRecord(HistoryBuilder().build(), faults=[PAUSE], load_end=3000 * MS, bias=Bias())
    record.late_timers = {(node,): [(due_ms * MS, fired_ms * MS)]}
    bias = with_late_timers(record, [OUTAGE])
    assert bias is not None
    assert (bias.timer_delay_s, bias.timer_delay_in_outage_s) == pytest.approx(expected_s)


@pytest.mark.live
def test_actors_report_when_their_timers_were_late() -> None:
    """The paused leader's next heartbeat is due early in the pause, and fires only after it."""
    trial = bench.make_trial("raft", runtime="ray", rate=50, duration=2, fault="pause leader at 500ms for 800ms")
    result, record = run_trial(trial, floor=False)
    (pause,) = record.faults
    assert record.late_timers is not None and pause.end is not None
    own = next(periods for nodes, periods in record.late_timers.items() if pause.targets[0] in nodes)
    middle = (pause.start + pause.end) // 2
    assert any(due < middle < fired for due, fired in own)
    bias = result.bias
    assert bias is not None and bias.timer_delay_s is not None
    assert bias.timer_delay_s < bias.timer_lateness_max_s
