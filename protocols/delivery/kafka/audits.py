"""Audits of brokers. No history shows these mistakes: an abort is always allowed, and so is work that never ends."""

from __future__ import annotations

from typing import Literal

import msgspec
from msgspec.structs import replace

from ...audit import Audit, Turn, each_incarnation
from ...consensus.raft.core import LEADER
from ...node import SECOND, Context
from ...partitioning.replicated.placing import group_of
from ...requests import Write
from .client_audits import Conversation
from .coordinator import Transaction
from .messages import (
    AddPartitions,
    Address,
    Batch,
    Complete,
    EndTxn,
    ExpireProducers,
    InitProducerId,
    Marked,
    Marker,
    Request,
    home_of,
)
from .replica import Broker, Replica
from .server import Server

_request = msgspec.msgpack.Decoder(Request).decode

Open = tuple[str, int]
"""A transaction: its producer and its epoch."""
Positions = dict[int, tuple[bool, int]]
"""By group: whether a server leads it, and the end of its log."""
_MARKERS = frozenset({Marker, Marked})


class _Group:
    """What an audit remembers of a server's replica of one group, as of the last turn."""

    __slots__ = ("applied", "end", "led", "number", "replica", "transactions")

    def __init__(self, number: int, replica: Replica) -> None:
        self.number, self.replica = number, replica
        self.applied, self.end, self.led = -1, 0, False
        self.transactions: dict[str, Transaction] = {}  # copies


def _groups(node: Server) -> list[_Group]:
    return [_Group(number, replica) for number, replica in node.replicas.items()]


class Timeouts:
    """What one incarnation of a broker has seen: when each open transaction appeared, and when a scan first met it."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.appeared: dict[Open, int] = {}
        self.scanned: dict[Open, int] = {}
        self.groups = _groups(node)

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare what a scan has proposed with the ages of the transactions."""
        scans = turn.timer == "scan"
        for seen in self.groups:
            replica = seen.replica
            if seen.applied == replica.applied and not scans:  # transactions appear only when entries are applied
                seen.end = replica.log.last
                continue
            seen.applied, now, log = replica.applied, ctx.monotonic(), replica.log
            transactions = replica.machine.transactions.items()
            ongoing = [(producer, each.epoch) for producer, each in transactions if each.phase == "ongoing"]
            for each in ongoing:
                self.appeared.setdefault(each, now)
            end, seen.end = seen.end, log.last
            if not scans:
                continue
            timeout = round(self.node.config.transaction_timeout_s * SECOND)
            writes = (entry.command.request for entry in log.entries[end - log.base :])
            proposed = [_request(each.value) for each in writes if isinstance(each, Write)]
            for order in (each for each in proposed if isinstance(each, ExpireProducers)):
                states = (state for each in replica.machine.partitions.values() for state in each.producers.values())
                if all(state.stamp is None or state.stamp >= order.before for state in states):
                    return f"orders group {seen.number} to expire producers, and none is idle"
            aborted = [(each.producer, each.epoch) for each in proposed if isinstance(each, EndTxn)]
            for each in aborted:
                if each not in ongoing or now - self.appeared[each] < timeout:
                    return f"aborts epoch {each[1]} of {each[0]}, which has not been open for transaction_timeout_s"
            for each in ongoing:
                if now - self.scanned.setdefault(each, now) > timeout and replica.leading and each not in aborted:
                    return f"leaves epoch {each[1]} of {each[0]} open beyond transaction_timeout_s"
        return None


_STEPS: dict[tuple[type, str], tuple[Literal["empty", "ongoing", "prepared"], int]] = {
    (InitProducerId, "empty"): ("empty", 1),
    (InitProducerId, "ongoing"): ("prepared", 1),
    (AddPartitions, "empty"): ("ongoing", 0),
    (EndTxn, "ongoing"): ("prepared", 1),
    (Complete, "prepared"): ("empty", 0),
}
"""The next phase and the rise of the epoch, by a current request and the phase that it meets. Others change neither."""


class Effects:
    """Each request that is applied has the effect that lets its producer go on."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.groups = _groups(node)

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare each group's state with the one before the entries that this turn has applied."""
        for seen in self.groups:
            replica = seen.replica
            if seen.applied == replica.applied:
                seen.led = replica.role == LEADER and not replica.transferee
                continue
            last, led, before = seen.applied, seen.led, seen.transactions
            seen.applied, seen.led = replica.applied, replica.role == LEADER and not replica.transferee
            log, broker = replica.log, replica.machine
            if before != broker.transactions:
                seen.transactions = {name: replace(each) for name, each in broker.transactions.items()}
            if last < log.base:
                continue
            entries = log.entries[last - log.base : replica.applied - log.base]
            requests = [_request(write.value) for each in entries if isinstance(write := each.command.request, Write)]
            if not requests:
                continue
            leads = led and seen.led
            if problem := _stored(broker, requests[-1]) or self._coordinated(broker, requests, before, leads=leads):
                return problem
            if leads and turn.message is not None:  # a turn of the disk does not show all that it has sent
                for each in requests:
                    if isinstance(each, Marker) and not any(sent == Marked(each) for _, sent in turn.sends):
                        return f"has replicated {each} and does not acknowledge it"
        return None

    def _coordinated(
        self, broker: Broker, requests: list[Request], before: dict[str, Transaction], *, leads: bool
    ) -> str | None:
        expected: dict[str, Transaction] = {}
        for request in requests:
            if isinstance(request, (InitProducerId, AddPartitions, EndTxn, Complete)):
                name = request.producer
                expected[name] = _after(expected.get(name) or before.get(name) or Transaction(), request)
        for name, due in expected.items():
            new = broker.transactions[name]
            if (new.phase, new.epoch) != (due.phase, due.epoch):
                return f"has {name} {new.phase} in epoch {new.epoch}, and not {due.phase} in epoch {due.epoch}"
            if new.decided != due.decided:
                return f"records the decision {new.decided} for {name}, and not {due.decided}"
            decided = new.phase == "prepared" and (name not in before or before[name].epoch != new.epoch)
            if decided and leads and self.node.written.get(name, (None,))[0] != new.epoch:
                return f"has decided epoch {new.decided[0]} of {name}, and leaves its markers to the retry timer"
        return None


def _after(old: Transaction, request: InitProducerId | AddPartitions | EndTxn | Complete) -> Transaction:
    """The state that a request leads to, without the partitions."""
    current = request.nonce != old.granted[0] if isinstance(request, InitProducerId) else request.epoch == old.epoch
    if not current or (step := _STEPS.get((type(request), old.phase))) is None:
        return old
    new = replace(old, phase=step[0], epoch=old.epoch + step[1])
    if new.phase == "prepared":
        new.decided = old.epoch, isinstance(request, EndTxn) and request.commit
    elif isinstance(request, InitProducerId):
        new.granted = request.nonce, new.epoch
    return new


def _stored(broker: Broker, request: Request) -> str | None:
    """What holds of the partitions right after a request, whether it was accepted or not."""
    if isinstance(request, ExpireProducers):
        states = (state for each in broker.partitions.values() for state in each.producers.values())
        if any(state.stamp is not None and state.stamp < request.before for state in states):
            return "keeps a producer that it was ordered to expire"
    if not isinstance(request, (Batch, Marker)):
        return None
    partition, name = broker.partitions[request.address], request.producer
    state = partition.producers.get(name)
    if isinstance(request, Marker) or request.transactional:
        if state is None or state.epoch < request.epoch:
            return f"has seen epoch {request.epoch} of {name}, and does not fence the earlier ones"
        return None
    if name in partition.open:
        return f"holds readers back for batch {request.sequence} of {name}, which belongs to no transaction"
    if state is not None and state.stamp is not None and state.stamp <= partition.expired:
        return f"has accepted a batch of {name} that may be the retry of one that it has forgotten"
    if name and state is None and request.previous <= partition.expired < request.stamp:
        return f"refuses batch {request.sequence} of {name} for ever: its predecessor has expired"
    latest = state is not None and state.sequence == request.sequence + 1 > 1
    if state and latest and request.previous > partition.expired and request.sequence - 1 not in state.recent:
        return f"has accepted batch {request.sequence} of {name} before its predecessor"
    return None


class Markers:
    """Only leaders write and acknowledge markers, only the timer repeats them, and each acknowledgement counts once."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.turn = -1
        self.groups = _groups(node)
        self.told: dict[str, int] = {}  # by producer: the last epoch whose markers were sent
        self.acknowledged: dict[str, tuple[int, set[Address]]] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare a turn's markers and acknowledgements with the earlier ones."""
        if self.turn == ctx.turn:  # a request of the operator that has no handler
            return None
        self.turn = ctx.turn
        concerned = type(turn.message) in _MARKERS
        for _, sent in turn.sends:
            concerned = concerned or type(sent) in _MARKERS
        before = self._positions() if concerned else None
        for seen in self.groups:
            replica = seen.replica
            seen.led = replica.role == LEADER and not replica.transferee
            seen.end = replica.log.last
        return None if before is None else self._judged(turn, before, self._positions())

    def _positions(self) -> Positions:
        return {seen.number: (seen.led, seen.end) for seen in self.groups}

    def _judged(self, turn: Turn, before: Positions, now: Positions) -> str | None:
        groups, message = self.node.config.groups, turn.message
        if type(message) is Marker:
            group = home_of(message.address, groups)
            if (now[group][1] > before[group][1]) != before[group][0]:
                return f"{'ignores' if before[group][0] else 'does not lead and appends'} {message}"
        elif type(message) is Marked and (problem := self._counted(message.marker, appended=now != before)):
            return problem
        told = {}
        for _, sent in turn.sends:
            if type(sent) not in _MARKERS:
                continue
            group = home_of(sent.marker.address, groups) if type(sent) is Marked else group_of(sent.producer, groups)
            if not (now[group][0] or before[group][0]):
                return f"sends {sent} although it does not lead group {group}"
            if type(sent) is Marker and turn.timer != "resend" and self.told.get(sent.producer) == sent.epoch:
                return f"repeats {sent} without waiting for retry_s"
            if type(sent) is Marker:
                told[sent.producer] = sent.epoch
        self.told |= told
        return None

    def _counted(self, marker: Marker, *, appended: bool) -> str | None:
        if marker.producer not in self.node.written:
            return None
        epoch, counted = self.node.written[marker.producer]
        if self.acknowledged.get(marker.producer, (None,))[0] != epoch:
            self.acknowledged[marker.producer] = epoch, set()
        received = self.acknowledged[marker.producer][1]
        if marker.epoch == epoch:
            if appended and marker.address in received:
                return f"acts on a second acknowledgement of {marker}"
            received.add(marker.address)
        if counted != received:
            return f"counts {len(counted)} markers of epoch {epoch} of {marker.producer}; {len(received)} are written"
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        each_incarnation("aborts_at_timeout", Timeouts),
        each_incarnation("requests_take_effect", Effects),
        each_incarnation("markers_are_counted", Markers),
        each_incarnation("requests_are_in_order", Conversation, clients=True),
    ]
