"""The parameters of Redlock."""

from __future__ import annotations

from ..setnx.config import ClientConfig as OneStoreConfig
from ..setnx.config import ServerConfig, valid_until
from ..setnx.config import promises as of_one_store


class ClientConfig(OneStoreConfig, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Parameters of a client.

    Attributes:
        agree: whether a majority of stores agrees on the token before the lock is held, at the price of a round trip.
            Else it is the greatest that one of them gave, and the next holder's may be the same or smaller.
        fence: whether resources refuse a token older than one that they have seen; it implies ``agree``.
        ttl_s: seconds after which a lock is free although nobody gave it back.
        renew_s: seconds between renewals; 0: none.
        fence_reads: whether a fence sees the token of the read too; if not, it can still lose an update.
        drift_factor: the share of the time to live that a holder does not count on, because clocks differ in speed.
            Exclusion holds while no clock is slower than another by more than this share. From 0 to 0.5.
        work_s: seconds between reading what the lock guards and writing it.
        recheck: whether it looks at the clock before it writes, and begins anew if the lock has run out.
        poll_s: seconds (with jitter) before it asks again for a lock that another one has. Well above what it takes to
            ask all stores, or several clients keep each other from a majority.
        answer_s: seconds without an answer after which it asks again.
        operation_timeout_s: seconds after which it gives an operation up.
    """

    agree: bool = False
    fence: bool = False
    poll_s: float = 0.05

    @property
    def agrees(self) -> bool:
        """Whether tokens are agreed on: a fence can use no others."""
        return self.agree or self.fence


def promises(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """What holds with these parameters, whatever happens: as with one store, if tokens are agreed on."""
    return tuple(model for model in of_one_store(server, client, nodes) if client.agrees or model != "mutual-exclusion")


__all__ = ["ClientConfig", "ServerConfig", "promises", "valid_until"]
