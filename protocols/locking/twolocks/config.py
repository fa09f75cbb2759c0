"""The parameters of a client that needs two locks."""

from __future__ import annotations

from typing import Literal

from ..setnx.config import ClientConfig as OneLockConfig


class ClientConfig(OneLockConfig, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Parameters of a client.

    Attributes:
        order: ``sorted``: everybody acquires the two in the same order. ``own-first``: first that of the key to be
            updated, which can deadlock. ``backoff``: likewise, but the first is released if the second is busy.
        ttl_s: seconds after which a lock expires.
        renew_s: seconds between renewals, also of the first lock while the second is busy; 0: none.
        fence_reads: whether a fence sees the token of the read too; if not, it can still lose an update.
        drift_factor: the share of the time to live that a holder does not count on, because clocks differ in speed.
            Exclusion holds while no clock is slower than another by more than this share. From 0 to 0.5.
        work_s: seconds between the read and the write.
        recheck: whether it looks at the clock before it writes, and begins anew if either lock has expired.
        poll_s: seconds (with jitter) before it retries a busy lock.
        answer_s: seconds without an answer after which it retries.
        operation_timeout_s: seconds after which it gives an operation up.
    """

    order: Literal["sorted", "own-first", "backoff"] = "sorted"
