"""Roles in every place of a node's name, and faults that repeat."""

import pytest

from bench.assessment.void import unfired
from bench.errors import UsageError
from bench.faults.notation import parse_fault
from bench.faults.repeats import format_faults, parse_faults
from bench.faults.validation import validate_target
from bench.hunt.shrink.explicit import explicit_faults
from bench.run import run_checks
from bench.trial import Trial
from bench.workload.spec import Workload

S = 10**9


def fired(*texts, nodes=3, protocol="raft", seed=1, duration=S):
    trial = Trial(
        protocol=protocol,
        nodes=nodes,
        seed=seed,
        duration=duration,
        workload=Workload(clients=1, rate=5),
        faults=parse_faults(texts, duration),
    )
    return trial, run_checks(trial, audits=False)[1]


def test_a_cut_between_roles_is_one_link_of_the_leader():
    _, record = fired("cut leader-follower at 100ms for 50ms")
    (cut,) = record.faults
    leader, follower = record.leaders[0][1], dict(cut.roles)["follower"]
    assert follower != leader
    assert set(cut.links) == {(leader, follower), (follower, leader)}
    assert explicit_faults(record.faults, S)[0].links == cut.links


@pytest.mark.parametrize("seed", range(3))
def test_numbered_followers_differ_and_outlast_a_change_of_leader(seed):
    cut = "cut follower1>follower2 at 10ms for 1ms every 100ms"
    _, record = fired(cut, "crash leader at 50ms", "pause follower2 at 950ms for 1ms", seed=seed)
    assert len({node for _, node in record.leaders}) > 1
    (((one, two),),) = {fault.links for fault in record.faults if fault.kind == "cut"}
    assert {one, two, record.leaders[0][1]} == {"n1", "n2", "n3"}
    assert record.faults[-1].targets == (two,)


def test_the_leader_is_found_anew_for_each_repetition():
    _, record = fired("crash leader at 10ms for 600ms every 900ms")
    first, second = (fault.targets for fault in record.faults)
    assert first != second


def test_a_follower_that_was_removed_is_added_again():
    _, record = fired("remove follower1 at 100ms", "add follower1 at 500ms")
    removed, added = explicit_faults(record.faults, S)
    assert removed.node == added.node != record.leaders[0][1]
    assert added.node in ("n1", "n2", "n3")


def test_a_cut_of_a_server_from_itself_has_not_fired():
    text = "cut leader-n1 at 100ms for 50ms"
    assert unfired(*fired(text, nodes=1)) == text


def test_a_group_at_one_end_cuts_the_links_to_each_of_its_nodes():
    _, record = fired("cut n1>servers at 100ms for 50ms")
    assert record.faults[0].links == (("n1", "n2"), ("n1", "n3"))


def test_there_are_fewer_numbered_followers_than_servers():
    with pytest.raises(UsageError, match="there is no follower3: a cluster of 3 has 2 followers"):
        validate_target(parse_fault("cut leader-follower3 at 1s for 1s"), ["n1", "n2", "n3"], 1)


@pytest.mark.parametrize(
    ("text", "starts"),
    [
        ("crash leader at 1s for 1s every 3s", [1, 4, 7]),
        ("partition halves at 0s for 1s every 2s until 6s", [0, 2, 4]),
    ],
)
def test_repetitions_are_written_as_they_were_read(text, starts):
    faults = parse_faults([text, "pause n1 at 5s for 1s"], 10 * S)
    assert [fault.at / S for fault in faults] == [*starts, 5]
    assert format_faults(faults, 10 * S) == [text, "pause n1 at 5s for 1s"]


@pytest.mark.parametrize(
    ("text", "error"),
    [
        ("crash n1 at 1s for 3s every 2s", "at least the 3s that the fault lasts"),
        ("crash n1 at 1s every 0s", "above 0"),
        ("crash n1 at 1s until 3s", "for one fault, write 'for'"),
        ("crash n1 at 2s every 1s until 1s", "after the start, 2s"),
        ("crash n1 at 1s evry 1s", "did you mean 'every'"),
        ("clock-jump n1 by 1s at 1s every 1ns", "repetitions"),
    ],
)
def test_invalid_repetitions_are_refused(text, error):
    with pytest.raises(UsageError, match=error):
        parse_faults([text], 10 * S)
