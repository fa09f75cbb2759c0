"""A context for tests that hand messages to a node one by one."""

from __future__ import annotations

from random import Random
from typing import Any
from unittest.mock import Mock

from protocols.node import Durable, Node


def booted(node: Node, name: str, servers: int) -> Any:
    """Start the node, and return its context. The clock stays at 0, and a signature is the signer and the payload."""
    ctx = Mock(id=name, bootstrap=tuple(f"n{number + 1}" for number in range(servers)), rng=Random(name))
    ctx.monotonic.return_value = 0
    ctx.sign = lambda payload: name.encode() + payload
    ctx.verify = lambda signer, payload, signature: signature == signer.encode() + payload
    node.start(ctx, Durable())
    return ctx
