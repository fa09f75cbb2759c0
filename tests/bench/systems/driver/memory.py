"""A system whose server is a dictionary in this process, for tests of the driver that need no process."""

import asyncio
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from bench.assessment.assess import assess
from bench.systems.declared import Settings, Unsure
from bench.systems.declared.description import Description, Started, Surroundings
from bench.systems.declared.layout import Layout
from bench.systems.driver.family import family_of
from bench.systems.driver.launching import run_system
from bench.trial import Result, Trial
from bench.trial.params import build_configs
from bench.workload.spec import Workload
from protocols.requests import Cas, Read, Write

MS = 1_000_000


class MemorySettings(Settings, frozen=True, kw_only=True):
    request_timeout_s: float = 0.02


class Memory(Started):
    """The members, and also their client. ``forgets``: a restarted server has lost its data."""

    members = ("n1", "n2", "n3")
    reports_leader = True
    settings: MemorySettings

    def __init__(self, *, forgets: bool = False) -> None:
        self.forgets = forgets
        self.data: dict[str, bytes] = {}
        self.down = False
        self.closed = False

    async def ask(self, request: Read | Write | Cas) -> bytes | None:
        await asyncio.sleep(0.001)
        if self.down:
            await asyncio.sleep(0.02)
            raise Unsure("no answer")
        found = self.data.get(request.key)
        if isinstance(request, Write):
            self.data[request.key] = request.value
            return None
        if isinstance(request, Cas) and found == request.expected:
            self.data[request.key] = request.value
        return found

    async def client(self, number: int) -> Memory:
        return self

    holder = client

    async def leader(self, shard: str = "") -> str | None:
        return None if self.down else "n2"

    async def terms(self) -> int | None:
        return None

    async def audit(self) -> tuple[()]:
        return ()

    async def jump_clock(self, member: str, offset: int) -> bool:
        return False

    def events(self) -> tuple[tuple[()], bool]:
        return (), False

    def kill(self, member: str) -> None:
        assert member == "n2"
        self.down = True

    pause = kill

    def resume(self, member: str) -> None:
        self.down = False

    async def restart(self, member: str) -> None:
        self.down = False
        if self.forgets:
            self.data = {}

    def cpu_s(self) -> dict[str, float]:
        return dict.fromkeys(self.members, 0.0)

    async def close(self) -> None:
        self.closed = True


@dataclass(frozen=True, kw_only=True)
class InMemory(Description[MemorySettings]):
    """It starts the given members, or else new ones for each trial."""

    name: str = "memory"
    about: str = "a dictionary"
    does_more: str = "nothing"
    settings: type[MemorySettings] = MemorySettings
    members: Memory | None = None

    @property
    def clock_jumps(self) -> bool:
        return False

    @property
    def choices(self) -> Mapping[str, Sequence[str]]:
        return {}

    def missing(self, settings: MemorySettings | None = None, nodes: int = 0) -> None:
        return None

    def version(self) -> str:
        return "1.0"

    def layout(self, settings: MemorySettings, nodes: int) -> Layout:
        return Layout.plain(nodes)

    async def start(self, settings: MemorySettings, nodes: int, surroundings: Surroundings) -> Memory:
        members = self.members or Memory()
        members.settings = settings
        return members


def run(system: Memory | InMemory, **fields: Any) -> Result:
    described = InMemory(members=system) if isinstance(system, Memory) else system
    fields = {"duration": 500 * MS, "liveness": 2000 * MS, "workload": Workload(clients=4, keys=2), **fields}
    trial, family = Trial(protocol="memory", runtime="ray", **fields), family_of(described)
    return assess(trial, run_system(trial, described, family, build_configs(family, trial.params, 3)[0]), family, {})
