"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from typing import Any

from ...audit import Audit, persisted
from ...node import Context
from ...tables import keyed
from .. import audits as shared
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    salt = node.bloom.salt if node.config.dedup == "bloom" else None
    return shared.expiring_on_disk(node.window) | keyed(word=node.bloom.words) | {"salt": salt}


def audits() -> list[Audit]:
    """A fresh set for one run."""
    epoch = persisted(lambda ctx, node: {"epoch": node.epoch})._replace(name="epoch_is_persisted", clients=True)
    return [*shared.audits(_on_disk), shared.keys_last(lambda node: (node.window, node.config.window_s)), epoch]
