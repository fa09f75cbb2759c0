"""The audit of the transaction timeout. No history shows it: an abort is always allowed, and a successor aborts too."""

from __future__ import annotations

import msgspec

from ...audit import Audit, Turn, each_incarnation
from ...node import SECOND, Context
from ...requests import Write
from .messages import EndTxn, Request
from .server import Server

_request = msgspec.msgpack.Decoder(Request).decode

Open = tuple[str, int]
"""A transaction: its producer and its epoch."""


class Timeouts:
    """What one incarnation of a broker has seen: when each open transaction appeared, and when a scan first met it."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.appeared: dict[Open, int] = {}
        self.scanned: dict[Open, int] = {}
        self.ends: dict[int, int] = {}  # of each group's log after the last turn

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare what a scan has proposed with the ages of the transactions."""
        now, timeout = ctx.monotonic(), round(self.node.config.transaction_timeout_s * SECOND)
        for group, replica in self.node.replicas.items():
            transactions = replica.machine.transactions.items()
            ongoing = [(producer, each.epoch) for producer, each in transactions if each.phase == "ongoing"]
            for each in ongoing:
                self.appeared.setdefault(each, now)
            log = replica.log
            end, self.ends[group] = self.ends.get(group, 0), log.base + len(log.entries)
            if turn.timer != "scan":
                continue
            writes = (entry.command.request for entry in log.entries[end - log.base :])
            proposed = (_request(each.value) for each in writes if isinstance(each, Write))
            aborted = [(each.producer, each.epoch) for each in proposed if isinstance(each, EndTxn)]
            for each in aborted:
                if each not in ongoing or now - self.appeared[each] < timeout:
                    return f"aborts epoch {each[1]} of {each[0]}, which has not been open for transaction_timeout_s"
            for each in ongoing:
                if now - self.scanned.setdefault(each, now) > timeout and replica.leading and each not in aborted:
                    return f"leaves epoch {each[1]} of {each[0]} open beyond transaction_timeout_s"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [each_incarnation("aborts_at_timeout", Timeouts)]
