"""What the pages say of a run that has not finished, and what that costs."""

import re
from pathlib import Path
from xml.etree import ElementTree

import pytest

from bench.report.drawings import running_trial
from bench.report.drawings.running_trial import BOTTOM, LEFT, RIGHT, TOP
from bench.report.pages import index, progress
from bench.report.pages.site import Site
from bench.report.pages.typed_command import typed_arguments
from bench.report.sources import load
from bench.results import single_runs
from bench.results.result import SweepResult
from bench.results.running import RunningTrial, State, StateFile
from bench.spec.command import command_of
from bench.trial import Trial
from bench.trial.sample import Sample

from .stored_runs import rows_of, sweep_of

SAMPLES = (
    Sample(at_s=1, duration_s=10, served_per_s=300, p99_s=0.01, errors=0),
    Sample(at_s=2, duration_s=10, served_per_s=150, p99_s=0.02, errors=0),
    Sample(at_s=3, duration_s=10, served_per_s=0, errors=7, faults=("crash <n1>",)),
    Sample(at_s=4, duration_s=10, served_per_s=0, errors=7, faults=("crash <n1>",)),
    Sample(at_s=5, duration_s=10, served_per_s=300, p99_s=0.03, errors=0),
)


def drawn(svg: str, tag: str, *names: str) -> list[tuple[float, ...]]:
    elements = ElementTree.fromstring(svg).iterfind(f".//{{*}}{tag}")
    return [tuple(float(each.attrib[name]) for name in names) for each in elements]


def test_samples_are_drawn_to_scale_with_a_gap_and_a_band() -> None:
    served, p99, errors = running_trial.panels(SAMPLES)
    second = (RIGHT - LEFT) / 10
    heights = [TOP, (TOP + BOTTOM) / 2, BOTTOM, BOTTOM, TOP]
    expected = [pytest.approx((LEFT + at * second, y)) for at, y in enumerate(heights, 1)]
    assert drawn(served.svg, "circle", "cx", "cy") == expected
    assert drawn(served.svg, "rect", "x", "width") == [pytest.approx((LEFT + 2 * second, 2 * second))]
    assert (len(drawn(p99.svg, "circle")), [len(each.split()) for each in re.findall('points="(.*?)"', p99.svg)]) == (
        3,
        [2],
    )
    assert [each.latest for each in (served, p99, errors)] == ["300", "30.0 ms", "0"]


def test_a_burst_replaces_the_load_before_it() -> None:
    served, p99, _ = running_trial.panels([*SAMPLES, Sample(at_s=1, duration_s=2, served_per_s=9000, burst=True)])
    assert (len(drawn(served.svg, "circle")), drawn(served.svg, "rect"), p99.latest) == (1, [], "not measured")


def test_only_new_trials_make_the_server_read_a_running_sweep(tmp_path: Path) -> None:
    files, loaded = sweep_of(tmp_path / "a", rows_of(range(1, 4)), finished=False), []

    def counting(folder: Path) -> SweepResult:
        loaded.append(folder)
        return load(folder)

    site = Site(tmp_path, counting)
    for left_s in (50, 49):
        state = State(done=3, total=9, left_s=left_s, trials=(RunningTrial("nodes <3>", 4, SAMPLES),))
        with StateFile(files.path, lambda state=state: state):  # type: ignore[misc]
            for html in (site.progress("a").decode(), site.report("a").decode()):
                assert f'data-brief="3 of 9 trials, about {left_s} s left"' in html
                assert "nodes &lt;3&gt;" in html and "<n1>" not in html
    assert len(loaded) == 1
    files.append(rows_of(range(4, 5)))
    site.report("a")
    assert len(loaded) == 2


@pytest.mark.parametrize(("cost_s", "pause_s"), [(0.03, 10), (3, 100)])
def test_a_slow_report_is_rendered_less_often(cost_s: float, pause_s: float) -> None:
    running = progress.Progress("running", State(), False, "", True)
    assert f'data-pause-s="{pause_s:.1f}"' in progress.above("<h1></h1></body>", running, cost_s)


def test_the_list_distinguishes_the_four_states(tmp_path: Path) -> None:
    folder = sweep_of(tmp_path / "a", rows_of(range(1, 4)), finished=False, resume="bench sweep raft").path

    def state() -> tuple[str, str, str] | None:
        found = index.entry(folder).progress
        return found and (found.word, found.brief, found.command)

    resume = f"bench sweep raft --out {folder}"
    assert state() == ("not ended", "", resume)
    with StateFile(folder, lambda: State(done=18, total=180, left_s=600)) as file:
        assert state() == ("running", "18 of 180 trials, about 10 minutes left", "")
    assert state() == ("interrupted", "3 of 180 trials", resume), "only these are stored"
    file.remove()
    sweep_of(folder, [])
    assert state() is None


def test_runs_of_one_minute_are_listed_by_their_time(tmp_path: Path) -> None:
    for name, second in (("before", 10), ("after", 40)):
        sweep_of(tmp_path / name, [], sittings=({"time": f"2026-01-02T03:04:{second}+00:00"},))
    assert [each.name for each in index.entries(tmp_path)] == ["after", "before"]


def test_an_interrupted_single_trial_has_the_command_that_repeats_it(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.chdir(tmp_path)
    trial = Trial(protocol="raft", nodes=5, runtime="ray")
    folder = single_runs.begin(trial)
    with StateFile(folder, State):
        pass
    html = Site(folder.parent, load, command_of).report(folder.name).decode()
    assert 'data-status="interrupted"' in html and command_of(trial) in re.sub("</?bdi.*?>", "", html)


@pytest.mark.parametrize(
    ("commands", "shown"),
    [
        (["bench sweep raft --fsync 2ms --out x", "bench sweep --fsync 0.002 raft --out=x"], "raft --fsync 2ms"),
        (["bench sweep raft nodes=3", "bench sweep raft nodes=3,5"], "raft nodes=3,5"),
        (["program.py raft"], ""),
    ],
)
def test_a_run_is_listed_in_the_spelling_of_its_user(commands: list[str], shown: str) -> None:
    assert typed_arguments([{"argv": each.split()} for each in commands], "sweep") == shown
