"""The audit of a client's conflicts. One that never starts over only ends with an unknown outcome, which is allowed."""

from __future__ import annotations

from ...audit import Audit
from ...node import Context
from .client import Client
from .messages import Conflict, Put


def _reads_again(ctx: Context, node: Client, source: str, message: object) -> str | None:
    if isinstance(message, Conflict) and (call := node.calls.get(message.id)) is not None:
        refused = isinstance(call.message, Put) and call.message.if_match == message.if_match
        return f"{ctx.id} will repeat the write of {call.id} with an ETag that was refused" if refused else None
    return None


READS_AGAIN = Audit("reads_again", clients=True, received=_reads_again)
