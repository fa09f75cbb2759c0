"""The stage and the load generator of a host in a trial of a user's program."""

import asyncio
from collections.abc import Callable
from contextlib import suppress
from typing import Any

import msgspec

from protocols.family import Family
from protocols.node import Node

from ....trial import Trial
from ....trial.programs import settings_of
from ....workload.final import FinalRead, Order, Seen
from ....workload.loads import KindLoad
from ....workload.maelstrom import LIN_KV, PREFIX
from ...maelstrom.client import Client
from ...maelstrom.ending import FinalPolls
from ...maelstrom.lines import SERVICES, Undelivered
from ...maelstrom.refusals import KAFKA
from ...maelstrom.services import Services
from ..orders import LoadReport
from .generator import Generator
from .local import LIVES, MESSAGE, LocalNode
from .program import INITIALISED, ProgramNode
from .stage import Stage

LOOK_S = 0.01


class ProgramGenerator(Generator):
    """Maelstrom's clients, and the consumers of ``kafka``, have one request open at a time."""

    def __init__(self, trial: Trial, *arguments: Any) -> None:
        super().__init__(trial, *arguments)
        self._settings = settings_of(trial)
        self._one_at_a_time = trial.workload.kind == KAFKA or not self._settings.failover
        self._final_read_widens &= not self._one_at_a_time
        self._unsent = 0

    def _begin(self, client: int, intended: int, now: int) -> None:
        """An operation that is due goes to the next client that is free. If none is, it is only counted."""
        if self._one_at_a_time and not (self._probing or self._closed_loop):
            order = (*range(client, self._mine.stop), *range(self._mine.start, client))
            free = next((each for each in order if not self.load.under_way(each)), None)
            if free is None:
                self.load.offered -= 1
                self._unsent += 1
                return
            client = free
        super()._begin(client, intended, now)

    async def _all_answered(self) -> None:
        """Wait for the requests that are open. One of a consumer may consist of two."""
        with suppress(TimeoutError):
            async with asyncio.timeout(2 * self._settings.request_timeout_s + 1):
                while self._one_at_a_time and self.load.open_count:
                    await asyncio.sleep(LOOK_S)

    async def probe(self, limit: int) -> list[str]:
        """See :meth:`Generator.probe`. Maelstrom's clients only wait for their last answers."""
        await self._all_answered()
        return await super().probe(limit) if self._settings.failover else []

    async def read_back(self, order: Order) -> Seen:
        """See :meth:`Generator.read_back`."""
        await self._all_answered()
        return await super().read_back(order)

    def end(self) -> LoadReport:
        """See :meth:`Generator.end`."""
        return msgspec.structs.replace(super().end(), unsent=self._unsent)

    def _final_read(self, order: Order) -> FinalRead | None:
        if self._kind.name == KAFKA and isinstance(self.load, KindLoad) and self.load.unread():
            return FinalPolls(self.load)
        return super()._final_read(order)


class ProgramStage(Stage):
    """Its nodes are programs, or the services, or clients."""

    generator_type = ProgramGenerator

    def _node_type(self) -> type[LocalNode]:
        return ProgramNode if self.plan.nodes[0] in self.plan.servers else LocalNode

    def _role(self, family: Family, server_config: Any, client_config: Any) -> tuple[type[Node], Callable[[str], Node]]:
        if SERVICES in self.plan.nodes:
            return Services, lambda name: Services(None)
        if not self.plan.generate:
            return family.server, lambda name: family.server(server_config)
        load = self.plan.trial.workload
        workload = load.kind.removeprefix(PREFIX) if load.kind.startswith(PREFIX) else LIN_KV
        return Client, lambda name: Client(client_config, workload, load.mean_bytes, self.nodes[name].counters[LIVES])

    def _wired(self) -> None:
        self._programs = [node for node in self.nodes.values() if isinstance(node, ProgramNode)]
        for node in self._programs:
            node.attach(self.plan, self.wires, self._inbox, self._failed)
        self._on_mark(INITIALISED)

    def _on_mark(self, name: str) -> None:
        if name != INITIALISED or all(node.initialised for node in self._programs):
            super()._on_mark(name)

    def down(self, node: LocalNode) -> None:
        """See :meth:`Stage.down`. The next incarnation of a program must answer ``init`` again."""
        super().down(node)
        if isinstance(node, ProgramNode):
            self.marked(INITIALISED).clear()

    def _ready(self, node: LocalNode, kind: int, a: Any, b: Any) -> bool:
        """A client learns at once that its server is dead, as from a refused connection."""
        if node.engine is None and kind == MESSAGE and self._programs and a.startswith("c"):
            self.wires.send(node, [(a, Undelivered(b.text))])
        return super()._ready(node, kind, a, b)
