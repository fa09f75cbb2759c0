"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Servers, Turn
from ...node import Context
from ...tables import keyed, per_incarnation
from .. import audits as shared
from .messages import Enqueue, Job, Jobs, Receive
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    return keyed(job=node.jobs) | shared.expiring_on_disk(node.accepted)


def _queued_once() -> Audit:
    """A retry does not queue a job again while its id is remembered. Events cannot show that: jobs may run twice."""
    known: dict[str, tuple[Job, int | None]] = {}

    def step(ctx: Context, node: Server, servers: Servers) -> str | None:
        if job := next(reversed(node.jobs.values()), None):
            added = ctx.read("added:" + job.id)
            before, then = known.setdefault(job.id, (job, added))
            if before is not job:
                known[job.id] = job, added
                if added in (then, None):
                    return f"{ctx.id} queued job {job.id} a second time without waiting for its id to expire"
        return None

    return Audit("queued_once", step)


def _works_as_set() -> Audit:
    """Who polls, when, and who holds a job until it is due. Every job runs in the end, however that is done."""
    queued: set[str] = set()

    def step(ctx: Context, node: Server, turn: Turn) -> str | None:
        message, config = turn.message, node.config
        polls = any(isinstance(sent, Receive) for _, sent in turn.sends)
        if polls and ctx.id == ctx.bootstrap[0] and len(ctx.bootstrap) > 1:
            return f"the broker {ctx.id} asks for jobs although there are workers"
        if isinstance(message, Jobs) and polls != (len(message.jobs) == config.batch):
            return f"{ctx.id} {'asks' if polls else 'does not ask'} again after a batch of {len(message.jobs)}"
        if isinstance(message, Enqueue) and message.id not in queued:
            queued.add(message.id)
            held = node.hidden[message.id] > ctx.monotonic()
            if config.eta_s >= 1e-6 and held != (config.eta_at == "broker"):
                return f"{ctx.id} {'holds' if held else 'does not hold'} {message.id}, with eta_at={config.eta_at}"
        return None

    return Audit("works_as_set", step, turns=True)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    remembered = shared.keys_last(lambda node: (node.accepted, node.config.dedup_s))
    return [*shared.audits(_on_disk), remembered, per_incarnation(_queued_once), _works_as_set()]
