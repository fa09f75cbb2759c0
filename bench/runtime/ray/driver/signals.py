"""Brings each fault of a process to the :class:`Signaller` of its machine, and the time of its effect back."""

from __future__ import annotations

from collections.abc import Collection, Iterable
from contextlib import suppress
from typing import Any

from ..machine.signaller import STOP_S, Signaller
from ..workers.agent import Agent
from ..workers.calls import answers
from ..workers.shipping import Place, pinned
from ..workers.worker import Worker
from .actors import NO_RESTART, create


class Signals:
    """The signallers of a session. That of this machine lives in this process, and each other one in an actor."""

    def __init__(self) -> None:
        self._here = Signaller()
        self._agents: dict[str, Any] = {}  # by Ray node

    def reach(self, workers: Iterable[Worker], timeout_s: float) -> None:
        """Get ready to signal these processes and their successors, so that no fault waits for an actor to start.

        Raises:
            HarnessError: a machine does not answer. The next call starts another actor there.
        """
        agents = {}
        for place in {worker.place for worker in workers if not worker.here}:
            agent = self._agents.get(place.node)
            if agent is None:
                agent = create(Agent, code=place.code, **pinned(place), **NO_RESTART)
            agents[place] = agent
        for place, agent in agents.items():
            self._agents.pop(place.node, None)
            answers({place.name: agent.ready.remote()}, timeout_s, "to get ready for faults")
            self._agents[place.node] = agent

    def kill(self, workers: Collection[Worker]) -> dict[Worker, int]:
        """Kill these processes. For the result, here and below, see :meth:`_send`."""
        return self._send("kill", workers)

    def pause(self, workers: Collection[Worker]) -> dict[Worker, int]:
        """Stop these processes."""
        for worker in workers:
            worker.stopped = True
        return self._send("pause", workers)

    def resume(self, workers: Collection[Worker]) -> dict[Worker, int]:
        """Continue those of these processes that are stopped and still alive."""
        times = self._send("resume", [worker for worker in workers if worker.alive and worker.stopped])
        for worker in times:
            worker.stopped = False
        return times

    def slow(self, worker: Worker, factor: float) -> dict[Worker, int]:
        """Let a process run for ``1 / factor`` of the time."""
        times = self._send("slow", [worker], factor) if worker.slowed or factor > 1 else {}
        worker.slowed = factor > 1
        return times

    def _send(self, order: str, workers: Iterable[Worker], *arguments: Any) -> dict[Worker, int]:
        """Carry out an order on all machines at once; returns when it hit each process, in ns of our clock.

        Raises:
            HarnessError: a machine does not carry it out.
        """
        here: list[Worker] = []
        away: dict[Place, list[Worker]] = {}
        for worker in workers:
            (here if worker.here else away.setdefault(worker.place, [])).append(worker)
        calls = {
            place.name: self._agents[place.node].do.remote(order, [worker.pid for worker in there], *arguments)
            for place, there in away.items()
        }
        times = dict.fromkeys(here, getattr(self._here, order)([worker.pid for worker in here], *arguments))
        theirs = answers(calls, 2 * STOP_S, f"to {order} a process")
        for place, there in away.items():
            times |= {worker: theirs[place.name] - worker.offset for worker in there}
        return times

    def discard(self, worker: Worker) -> None:
        """Kill a process outside a fault. Nothing is awaited, because its machine may be lost."""
        if worker.here:
            self._here.discard([worker.pid])
        elif worker.stopped or worker.slowed:  # Ray ends all others
            with suppress(Exception):
                self._agents[worker.place.node].do.remote("discard", [worker.pid])

    def close(self) -> None:
        """End the actors."""
        import ray

        while self._agents:
            with suppress(Exception):  # Ray may be gone
                ray.kill(self._agents.popitem()[1])
