"""A trial whose delays and cuts miss the traffic between members is void."""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import Any

import pytest

from bench.faults.notation import parse_fault
from bench.network.latency import Constant
from bench.network.spec import Network
from bench.systems.declared import Capabilities, Role
from bench.systems.driver.family import family_of
from bench.systems.driver.run import SystemRun
from bench.systems.processes import enclosure
from bench.trial import Trial
from bench.trial.record import RunRecord
from bench.workload.spec import Workload

from .store import SECOND, STORE, Given, run

pytestmark = pytest.mark.live
CUT = "cut n1-n2,n1-n3 at 200ms for 200ms"
INDEPENDENT = replace(STORE, capabilities=Capabilities(member_links=True, independent_members=True))


def test_members_that_use_the_proxy_are_valid() -> None:
    assert run(STORE, Given(), CUT)[0].verdict == "valid"


def test_one_direct_connection_makes_a_cut_or_a_delay_void() -> None:
    given = Given(direct="n3")
    for result, _ in (run(STORE, given, CUT), run(INDEPENDENT, given, network=Network(latency=Constant(1_000_000)))):
        assert result.verdict == "unknown"
        assert str(result.void_reason).startswith("n1 and n3 were connected directly")


def test_members_of_one_host_may_connect_directly() -> None:
    def roles(given: Given, nodes: int) -> list[Role[Any]]:
        (server,) = STORE.roles(given, 2)
        return [server, replace(server, name="agent", count=1, host="server")]

    assert run(replace(STORE, roles=roles), Given(direct="n3"), "cut n1-n2 at 200ms for 200ms")[0].verdict == "valid"


def test_silent_links_are_void_unless_the_members_are_independent() -> None:
    result, _ = run(STORE, Given(backups=""), CUT)
    assert str(result.void_reason).startswith("no traffic between members crossed the proxy")
    assert run(INDEPENDENT, Given(backups=""), CUT)[0].verdict == "valid"


def _with_packets(given: Given, say: enclosure.Say) -> RunRecord:
    system = replace(STORE, capabilities=Capabilities(packet_links=True))
    faults = parse_fault(CUT), parse_fault("crash n3 at 500ms")
    load = Workload(clients=1, mix=(("write", 1.0),))
    trial = Trial(protocol=system.name, runtime="ray", nodes=3, duration=SECOND, workload=load, faults=faults)
    return SystemRun(trial, system, family_of(system), given, say).run()


@pytest.mark.parametrize(("backups", "reason"), [("n2", ""), ("", "no traffic between members crossed their links")])
def test_packet_level_links_carry_direct_connections_but_must_carry_something(backups: str, reason: str) -> None:
    if missing := enclosure.missing():
        pytest.skip(missing)
    record = enclosure.enclosed(partial(_with_packets, Given(backups=backups, direct="n2")), print)
    assert record.bypassed.partition(",")[0] == reason
    assert not record.cut_short and b"resuming" in record.logs["n3"], "a restart's own command enters the namespace"
