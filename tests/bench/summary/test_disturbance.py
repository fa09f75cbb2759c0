"""A disturbance matters by its size. The expected delays follow from the recorded times by subtraction."""

import pytest
from msgspec.structs import replace

import bench
from bench.assessment import held_up
from bench.faults.spec import FaultRecord
from bench.report.pages.first_screen import opening
from bench.report.sentences.conclusions import answer
from bench.summary import summarize
from bench.summary.disturbance import disturbances_of
from bench.summary.metrics import measure
from bench.sweep import Findings
from bench.trial import Bias, Latency, NodeCost, Result, Trial

from .made import CLOSED, OPEN, by_nodes, cell, changes, chosen, swept, told

LIVE = replace(OPEN, runtime="ray")
IDLE = Bias(generator_lateness_p50_s=0.0002, generator_lateness_p99_s=0.002, generator_lateness_max_s=0.003)
SLOW_DISK = {"n2": NodeCost(fsync_p50_s=0.001, fsync_p99_s=0.031, fsync_max_s=0.041)}


def live(**more: object) -> list[Result]:
    return cell(0.4, 0.015, spec=LIVE, **({"bias": IDLE} | more))


def cautions(trials: list[Result]) -> str:
    return " ".join(opening(by_nodes(trials, live(), live=3), "", None).cautions)


def test_a_sync_holds_a_trial_up_by_what_it_takes_beyond_the_median() -> None:
    expected = {"held_up_s": 0.040, "held_up_p99_s": 0.030, "held_up_p50_s": 0.0002}
    assert held_up.columns(live(costs=SLOW_DISK)[0]) == pytest.approx(expected)
    assert held_up.columns(cell()[0]) == {}


@pytest.mark.parametrize("kind", ["slow-disk", "pause"])
def test_what_a_fault_slowed_is_not_charged_to_the_machine(kind: str) -> None:
    bias = replace(IDLE, timer_lateness_max_s=0.12 * (kind == "pause"))
    trial = live(costs=SLOW_DISK, bias=bias, faults=(FaultRecord(kind=kind, targets=("n2",), start=1, end=2),))[0]
    assert held_up.columns(trial)["held_up_s"] == 0.003


def test_the_delays_of_an_idle_machine_are_not_mentioned() -> None:
    assert cautions(live()) == ""


def test_slow_syncs_are_named_with_the_metric_that_they_may_have_changed() -> None:
    ruined = replace(live(costs=SLOW_DISK)[0], latency_s=Latency(p50=0.002, p99=0.9))
    assert cautions([ruined, *live()[1:]]).startswith(
        "1 of 6 live trials was disturbed by slow syncs, for up to 30.0 ms. That may have changed this metric: p99. "
    )
    trials = [ruined, *live()[1:]]
    assert [each is not None for each in disturbances_of(trials, measure("p99_s"))] == [True, False, False]
    assert not any(disturbances_of(trials, measure("unavailable_s")))


@pytest.mark.parametrize(("shown", "count"), [(("p50_s",), 3), (("unavailable_s",), 0)])
def test_the_mark_the_badge_the_page_and_the_terminal_count_the_same_trials(shown: tuple[str], count: int) -> None:
    """Requests that are 1.5 ms late disturb only the p50 of 2 ms, which counts if the table has it."""
    late = replace(IDLE, generator_lateness_p50_s=0.0015)
    result = by_nodes(cell(0.4, 0.2, spec=LIVE, bias=late), cell(4.0, 2.0, spec=LIVE, bias=IDLE), live=3, shown=shown)
    top = opening(result, "", None)
    text, sentence = " ".join(top.text().split()), "3 of 6 live trials were disturbed by requests sent late"
    assert top.disturbed == count
    assert {"(3 disturbed)" in text, sentence in text, sentence in " ".join(top.cautions)} == {bool(count)}
    full = " ".join(top.text(full_table=True).split())
    assert "(3 disturbed)" in full and ("changed the p50" in full or "changed this metric: p50" in full)


@pytest.mark.parametrize(("late_s", "marked"), [(0.02, True), (0.002, False)])
def test_an_unanswered_percentile_is_disturbed_by_what_slowed_the_served_requests(late_s: float, marked: bool) -> None:
    """Four hops may each be late, and a fifth of the served 50 ms matters."""
    bias = replace(IDLE, link_lateness_p50_s=late_s, link_lateness_p99_s=0.1, link_lateness_max_s=0.2)
    unanswered = {"latency_s": Latency(censored=0.6), "served_s": Latency(p50=0.05)}
    trials = [replace(each, **unanswered) for each in live(bias=bias)]
    assert [each is not None for each in disturbances_of(trials, measure("p99_s"))] == [marked] * 3


@pytest.mark.parametrize(("tail_s", "marked"), [(0.02, True), (0.008, False)])
def test_rare_long_delays_disturb_the_throughput_of_a_closed_loop(tail_s: float, marked: bool) -> None:
    """One in a hundred waits so long at each of four hops, and a fifth of the p50 of 2 ms matters: from 10 ms on."""
    bias = replace(IDLE, link_lateness_p99_s=tail_s, link_lateness_max_s=tail_s)
    trials = cell(0, spec=replace(CLOSED, runtime="ray"), faults=(), bias=bias)
    assert [each is not None for each in disturbances_of(trials, measure("throughput_ops_s"))] == [marked] * 3
    assert ("throughput" in " ".join(opening(by_nodes(trials, trials, live=3), "", None).doubts or ())) == marked


def stalled(longest_s: float, p99_s: float, spec: Trial = LIVE) -> list[Result]:
    """Trials of 3 s in which one timer was so late."""
    bias = replace(IDLE, timer_lateness_max_s=longest_s)
    return cell(0.0, p99_s, spec=replace(spec, duration=3 * 10**9), faults=(), bias=bias)


@pytest.mark.parametrize(("longest_s", "added_s"), [(0.15, 0.12), (0.07, 0.04), (0.045, None), (0.02, None)])
def test_one_stall_disturbs_the_p99_of_an_open_loop(longest_s: float, added_s: float | None) -> None:
    """The slowest 1% of 3 s are the requests of the stall's first 30 ms, and a fifth of the p99 of 100 ms matters."""
    found = disturbances_of(stalled(longest_s, 0.1), measure("p99_s"))[0]
    assert (found and found.added_s) == pytest.approx(added_s)
    assert not any(disturbances_of(stalled(longest_s, 0.1), measure("p50_s")))
    assert not any(disturbances_of(stalled(longest_s, 0.1, replace(CLOSED, runtime="ray")), measure("p99_s")))


def tail(p99_s: float, late_s: float = 0.002) -> list[Result]:
    """Trials in which 1% of the requests were so late, which can add four times as much to their p99."""
    bias = replace(IDLE, generator_lateness_p99_s=late_s, generator_lateness_max_s=late_s)
    return cell(0.0, p99_s, spec=LIVE, faults=(), bias=bias)


@pytest.mark.parametrize(("late_s", "claimed"), [(0.002, True), (0.03, True), (0.05, False)])
def test_a_difference_that_the_delays_can_account_for_is_neither_an_effect_nor_a_choice(
    late_s: float, claimed: bool
) -> None:
    """383 ms less four delays of 30 ms still exceeds 192 ms, but not less four of 50 ms."""
    cells = tail(0.383, late_s), tail(0.192)
    assert changes(by_nodes(*cells)) == [("p99_s", (0.383, 0.192), True)] * claimed
    assert chosen(*cells, want="p99") == (("decided", 2, {1: "p99_s"}) if claimed else ("undecided", 2, {}))
    for headline in (answer(by_nodes(*cells)), told(*cells, want="p99")):
        assert ("the machine" in headline.lower()) != claimed
    one, other = (Findings(by_nodes(*cells)).of("p99_s", nodes=nodes) for nodes in (1, 2))
    assert other.beats(one) == claimed


def test_a_disturbed_winner_still_wins() -> None:
    assert chosen(tail(0.383), tail(0.192, 0.05), want="p99") == ("decided", 2, {1: "p99_s"})


def test_an_effect_between_undisturbed_cells_is_stated_beside_a_disturbed_one() -> None:
    assert changes(by_nodes(tail(0.1), tail(0.2), tail(0.3, 0.06))) == [("p99_s", (0.1, 0.2), True)]


@pytest.mark.parametrize(("late_s", "changing"), [(0.002, {"nodes"}), (0.06, set())])
def test_of_several_axes_none_gets_credit_for_a_disturbance(late_s: float, changing: set[str]) -> None:
    cells = [
        ({"nodes": nodes, "keys": keys}, tail(0.4, late_s) if nodes == 3 else tail(0.2))
        for nodes in (3, 5)
        for keys in (1, 2)
    ]
    (variation,) = summarize(swept(cells, shown=("p99_s",))).effects.variations
    assert variation.changing == changing


@pytest.mark.parametrize(("late_s", "outcome"), [(0.002, "MISSED"), (0.03, "MISSED"), (0.05, "OPEN")])
def test_a_bound_that_the_machine_may_have_broken_is_not_missed(late_s: float, outcome: str) -> None:
    assert summarize(by_nodes(tail(0.383, late_s), want="p99 <= 200ms")).outcome.name == outcome


@pytest.mark.parametrize(
    ("lates_s", "outcome"), [((0.0, 0.0), "MISSED"), ((0.02, 0.0), "MISSED"), ((0.02, 0.02), "OPEN")]
)
def test_nor_is_a_bound_on_the_requests_of_all_trials_together(lates_s: tuple[float, float], outcome: str) -> None:
    """Every request takes four hops of 10 ms. One undisturbed trial is enough to miss the bound."""
    trial = bench.run_trial("raft", runtime="sim", latency="10ms", rate=100, duration=2).result
    assert measure("p99_s").pool([trial]) is not None
    trials = [replace(trial, bias=replace(IDLE, generator_lateness_p99_s=each)) for each in lates_s]
    assert summarize(by_nodes(trials, want="p99 <= 15ms")).outcome.name == outcome


@pytest.mark.parametrize(("in_outage_s", "marked"), [(0.151, True), (0.02, False), (0.0, False)])
def test_beside_a_pause_a_late_timer_marks_an_outage_only_if_it_fell_within_it(
    in_outage_s: float, marked: bool
) -> None:
    bias = replace(IDLE, timer_lateness_max_s=0.151, timer_delay_s=0.151, timer_delay_in_outage_s=in_outage_s)
    trials = cell(0.27, spec=LIVE, bias=bias, faults=(FaultRecord(kind="pause", targets=("n1",), start=1, end=2),))
    assert all(disturbances_of(trials, measure("unavailable_s"))) == marked


@pytest.mark.parametrize(("late_s", "claimed"), [(0.003, True), (0.062, False)])
def test_a_time_to_catch_up_that_one_delay_explains_is_no_effect(late_s: float, claimed: bool) -> None:
    """55 ms less a delay of 62 ms is below 22 ms."""
    quick = live(metrics={"catch_up_s": 0.022})
    slow = live(metrics={"catch_up_s": 0.055}, bias=replace(IDLE, generator_lateness_max_s=late_s))
    found = changes(by_nodes(quick, slow, shown=("catch_up_s",)))
    assert any(name == "catch_up_s" for name, *_ in found) == claimed
