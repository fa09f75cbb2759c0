"""The parameters of updates without a lock."""

from __future__ import annotations

from typing import Literal

import msgspec

from ...sessions import MAX_SESSIONS, check_max_sessions


class Config(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """Parameters of servers and clients.

    Attributes:
        way: ``cas``: write if nothing has changed since the read, else work again. ``single-writer``: the key's server
            does all its updates in turn. ``idempotent``: the update needs no read, and a retry of it has no effect.
            ``merge``: everybody writes, and the server merges.
        work_s: seconds of work before a write.
        backoff_s: seconds (with jitter) before a compare-and-set that failed is retried.
        answer_s: seconds without an answer after which a client retries.
        operation_timeout_s: seconds after which it gives an operation up.
        max_sessions: the most client sessions for which a server keeps the last result, to recognise retries. A request
            that is older than an evicted session is refused, and its outcome is unknown.
    """

    way: Literal["cas", "single-writer", "idempotent", "merge"] = "cas"
    work_s: float = 0.0
    backoff_s: float = 0.005
    answer_s: float = 0.1
    operation_timeout_s: float = 5.0
    max_sessions: int = MAX_SESSIONS

    def validate(self, nodes: int) -> None:
        """Raise ``ValueError`` with one sentence if a value cannot be."""
        check_max_sessions(self.max_sessions)
        for name, least in (("work_s", 0), ("backoff_s", 0), ("answer_s", 0.0001), ("operation_timeout_s", 0.0001)):
            if not least <= getattr(self, name) <= 86400:
                raise ValueError(f"{name} {getattr(self, name):g} is out of range: {least} to 86400 seconds")
