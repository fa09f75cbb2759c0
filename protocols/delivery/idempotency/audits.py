"""What the simulator checks of each node after its turns; see :mod:`protocols.audit`."""

from __future__ import annotations

from collections import Counter
from typing import Any

from ...audit import Audit, Turn, is_unlikely
from ...node import Context
from .. import audits as shared
from .messages import DECLINED, ERROR
from .server import Server


def _on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    """Replies are on disk only, so the audit can only require that each key has one."""
    replies = {"reply:" + key: ctx.read("reply:" + key, "a reply") for _, key in node.keys.by_age}
    return shared.expiring_on_disk(node.keys) | replies


def fails_its_share() -> Audit:
    """Charges are declined, and end in an error, about as often as the settings say."""
    ended: Counter[int] = Counter()

    def step(ctx: Context, node: Server, turn: Turn) -> str | None:
        if turn.timer != "commit":
            return None
        ended.update(reply.status for _, reply in turn.sends)
        for status, chance in ((DECLINED, node.config.declines), (ERROR, node.config.errors)):
            if is_unlikely(ended[status], ended.total(), chance):
                return f"{ended[status]} of {ended.total()} charges got {status}, not a share of {chance:g}"
        return None

    return Audit("fails_its_share", step, turns=True)


def audits() -> list[Audit]:
    """A fresh set for one run."""
    keys_last = shared.keys_last(lambda node: (node.keys, node.config.expiry_s))
    return [*shared.audits(_on_disk), keys_last, fails_its_share()]
