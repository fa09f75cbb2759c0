"""What a trial of a real system refuses beyond one machine."""

from __future__ import annotations

from types import SimpleNamespace
from typing import Any

import pytest

from bench.errors import UsageError
from bench.faults.notation import parse_fault
from bench.network.latency import Constant
from bench.network.spec import Network
from bench.systems.driver.ahead import ELSEWHERE
from bench.systems.driver.family import family_of
from bench.systems.driver.run import run_system
from bench.systems.processes.machines import machines_of
from bench.trial import Trial
from bench.trial.params import build_configs
from bench.workload.spec import Workload

from .test_run import Memory

MS = 1_000_000


class Far(Memory):
    """Can be on several machines, and parted on one."""

    machines: Any = None
    links: Any = None


def run(system: Memory, **fields: Any) -> None:
    trial = Trial(protocol="memory", runtime="ray", workload=Workload(clients=2, keys=2), **fields)
    family = family_of(system)
    run_system(trial, system, family, build_configs(family, {}, 3)[0], machines=ELSEWHERE)


def test_whoever_has_no_lock_on_the_door_stays_on_one_machine() -> None:
    with pytest.raises(UsageError, match="memory runs on one machine only, because it has neither passwords"):
        run(Memory())


def test_links_between_machines_are_left_alone() -> None:
    with pytest.raises(UsageError, match="nothing can be put between members on several machines"):
        run(Far(), network=Network(latency=Constant(MS)))
    with pytest.raises(UsageError, match="can be given crashes and pauses, not partition isolate n1 at 1s for 1s"):
        run(Far(), faults=(parse_fault("isolate n1 at 1s for 1s"),))
    with pytest.raises(UsageError, match="can be given crashes and pauses, not "):
        run(Far(), faults=(parse_fault("clock-jump n1 at 1s by 1s"),))


def test_an_embedded_ray_is_this_machine() -> None:
    pool: Any = SimpleNamespace(cluster=SimpleNamespace(embedded=True))
    assert machines_of(pool) is None
