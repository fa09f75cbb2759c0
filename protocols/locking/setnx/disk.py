"""What a store must have on disk."""

from __future__ import annotations

from typing import Any

from msgspec.structs import replace

from ...node import Context
from ..audits import resource_on_disk
from .server import Server


def store_on_disk(ctx: Context, node: Server) -> dict[str, Any]:
    """What ``keeps`` names. A counter on disk may be ahead, and a restart gives a key another expiry time."""
    expected = resource_on_disk(ctx, node) | {"booted": True}
    for lock, token in node.tokens.items() if node.config.keeps != "nothing" else ():
        expected["token:" + lock] = max(token, ctx.read("token:" + lock, 0))
    for lock, key in node.keys.items() if node.config.keeps == "all" else ():
        expected["lock:" + lock] = replace(key, expires=ctx.read("lock:" + lock, key).expires)
    return expected
