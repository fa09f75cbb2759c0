"""What a Raft client remembers of a command that is under way."""

from __future__ import annotations

import msgspec

from ...requests import Applicable
from .messages import ClientRequest, OpenSession

NEVER = 1 << 63


class Pending(msgspec.Struct, gc=False):
    """What is under way as one command: the operations, what they ask, where it was last sent.

    At ``due`` (ns) it is asked again, and from ``deadline`` on no more.
    """

    message: ClientRequest | OpenSession
    requests: tuple[Applicable, ...]
    operations: tuple[int, ...]
    deadline: int
    due: int = NEVER
    server: str = ""
    sent: int = 0
    hinted: bool = False
    """Following a hint; the next one waits, for two servers may name each other."""
    retries: int = 0
