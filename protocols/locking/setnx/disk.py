"""What a store must have on disk."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from ...node import Context
from ..audits import resource_on_disk
from .server import Server


def store_on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    """What ``keeps`` names, and no more. A counter on disk may be ahead, and a restart changes a key's expiry time."""
    expected = resource_on_disk(ctx, node) | {"booted": True}
    keeps = node.config.keeps
    for lock, token in node.tokens.items():
        expected["token:" + lock] = None if keeps == "nothing" else max(token, ctx.read("token:" + lock, 0))
    for lock, key in node.keys.items():
        stored = ctx.read("lock:" + lock, key)
        expected["lock:" + lock] = replace(key, expires=stored.expires) if keeps == "all" else None
    return expected
