"""The parameters of two-phase commit over Raft groups."""

from __future__ import annotations

from ...partitioning.replicated import ClientConfig as StoreClientConfig
from ...partitioning.replicated import ServerConfig
from ..limits import at_least_one


class ClientConfig(StoreClientConfig, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Parameters of a client, which coordinates its own transactions.

    Attributes:
        groups, replicas, reads, max_sessions: as the servers'.
        max_batch, hash_function: options of ``replicated`` that must keep their defaults here.
        operation_timeout_s, retry_s, backoff_s: as of Raft's client.
        again_s: seconds (with jitter) before a transaction that met another one is tried again; each time twice as
            long, up to 64 times.
        abandoned_s: seconds that a client meets the same transaction before it ends that one.
        max_blockers: number of transactions in its way for which a client remembers since when they have been. One
            that is forgotten gets ``abandoned_s`` anew. At least 1.
    """

    again_s: float = 0.002
    abandoned_s: float = 0.5
    max_blockers: int = 1000

    def validate(self, nodes: int) -> None:
        """Raise ``ValueError`` with one sentence if a value cannot be."""
        super().validate(nodes)
        self.refuse_store_options()
        for name in ("again_s", "abandoned_s"):
            if not 0.0001 <= getattr(self, name) <= 86400:
                raise ValueError(f"{name} {getattr(self, name):g} is out of range: 0.0001 to 86400 seconds")
        at_least_one(self, "max_blockers")


__all__ = ["ClientConfig", "ServerConfig"]
