"""A server: it coordinates the transactions that it is asked for, and takes part in those that touch its keys."""

from __future__ import annotations

from typing import Any, ClassVar

from .coordinator import Coordinator
from .core import View
from .participant import Participant


class Server(Coordinator, Participant):
    """Two-phase commit after Gray (1978), with the presumptions of Mohan, Lindsay and Obermarck (1986)."""

    messages: ClassVar[Any] = Coordinator.messages | Participant.messages

    def inspect(self) -> View:
        """See :class:`View`."""
        prepared = {name: tuple(step[1] for step in held.steps) for name, held in self.held.items() if held.prepared}
        waits = {name: self.locks.waits_for(name) for name in self.locks.waiting}
        return View(self.silent, self.outcomes, prepared, self.data, waits, self.held)


__all__ = ["Server", "View"]
