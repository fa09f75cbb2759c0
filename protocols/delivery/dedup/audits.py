"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, Turn, persisted
from ...node import Context
from ...tables import keyed
from .. import audits as shared
from .client import Client
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    salt = node.bloom.salt if node.config.dedup == "bloom" else None
    return shared.expiring_on_disk(node.window) | keyed(word=node.bloom.words) | {"salt": salt}


def _sends_as_set(ctx: Context, node: Client, turn: Turn) -> str | None:
    """Only ``dedup=sequence`` with acknowledgements holds a message back, and only ``acks=false`` answers at once."""
    if turn.request is None:
        return None
    operation, request = turn.request
    acks = node.config.acks
    if not turn.sends and not (acks and node.config.dedup == "sequence"):
        return f"{ctx.id} holds {request.id} back, with dedup={node.config.dedup}"
    if acks == (operation in turn.replies):
        return f"{ctx.id} {'does not wait' if acks else 'waits'} for an acknowledgement, with acks={str(acks).lower()}"
    return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    epoch = persisted(lambda ctx, node: {"epoch": node.epoch})._replace(name="epoch_is_persisted", clients=True)
    keys_last = shared.keys_last(lambda node: (node.window, node.config.window_s))
    return [*shared.audits(_on_disk), keys_last, epoch, Audit("sends_as_set", _sends_as_set, clients=True, turns=True)]
