"""Audits within a view: who orders messages, what a member stores, and what clients send."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation
from ...common_audits import Check
from ...eviction import FLOOR, EvictingKeyValue, Refused
from ...node import SECOND, Context, Ok
from ...requests import Read
from ...statemachine import Command
from .client import Client
from .group import Group
from .messages import MESSAGES, Ack, Ask, Done, NotMine, Order

SMALL_TABLE = 16
"""The most sessions that are looked at one by one, which bounds the cost per turn."""


def _orders(node: Group) -> Check:
    """Only the first member orders messages and answers clients. It resends to members whose acknowledgements stall."""
    view, acked = node.view, 0
    last_period: dict[str, int] = {}

    def resends(ctx: Context, turn: Turn) -> str | None:
        orders = {name: sent for name, sent in turn.sends if type(sent) is Order}
        if orders.keys() != (set(node.view.members) - {ctx.id} if node.orders else set()):
            return f"sends the order of view {node.view.number} to {sorted(orders)}"
        for name, order in orders.items():
            index = node.acks.get(name, 0)
            stalled = last_period.get(name, 0) == index and max(index, node.base.index) < node.last
            last_period[name] = index
            if stalled != bool(order.entries) or len(order.entries) > node.config.resend_entries:
                return f"resends {len(order.entries)} messages to {name}, which has {index} of {node.last}"
        return None

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal view, acked
        if node.view is not view:
            view, acked = node.view, 0
            last_period.clear()
        if turn.timer == "tick":
            return resends(ctx, turn)
        if type(turn.message) is Ack:
            earlier, acked = acked, sum(node.acks.values())
            if acked != earlier and not node.orders:
                return "counts an acknowledgement, although it does not order messages"
        if turn.sends and not node.orders:
            first = view.members[0]
            for name, sent in turn.sends:
                if type(sent) is Done:
                    return f"answers {name}, although it does not order messages"
                if type(sent) is NotMine and sent.holder != ("" if first in (ctx.id, *node.down) else first):
                    return f"refers {name} to {sent.holder or 'no server'}, although {first} is the first member"
        return None

    return check


def _sessions(machine: EvictingKeyValue) -> str | None:
    sessions = machine.sessions
    floor = sessions[FLOOR][0] if FLOOR in sessions else None
    if len(sessions) - (floor is not None) > machine.bound:
        return f"keeps more than {machine.bound} sessions"
    if floor == 0:
        return "has a floor in its table of sessions, although it has evicted none"
    if len(sessions) <= SMALL_TABLE:
        for name, (sequence, _) in sessions.items():
            if sequence > machine.latest or (name != FLOOR and sequence <= (floor or 0)):
                return f"keeps a session at number {sequence}, with floor {floor} and latest number {machine.latest}"
    return None


def _stores(node: Group) -> Check:
    """The log has no gap and no leftovers. Snapshots cover stable messages only, and follow ``snapshot_entries``."""
    before = node.view, node.base.index, node.delivered
    booted = False

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before, booted
        (view, base, delivered), snapshot, message = before, node.base.index, turn.message
        before = node.view, snapshot, node.delivered
        if node.silent:
            return None
        if not booted:
            booted, stored = True, ctx.read("base")
            if any(each.index > node.last for each in ctx.read_log(MESSAGES).entries[-1:]):
                return "has not read all of its log"
            if stored is not None and stored.index > snapshot:
                return "has not read its latest snapshot"
        if len(node.entries) != node.last - snapshot:
            return f"has {len(node.entries)} messages between its snapshot at {snapshot} and message {node.last}"
        if len(node.unsynced) > node.last - node.durable:
            return "waits for more writes than it has messages that are not on disk"
        if type(message) is Order and any(
            each.index <= node.last and each.index in node.ahead for each in message.entries
        ):
            return "holds back a message that is already in its log"
        if view is not node.view or (base, delivered) == (snapshot, node.delivered):
            return None
        if node.config.delivery == "safe" and node.delivered > node.stable:
            return f"delivered message {node.delivered} before every member had it"
        if snapshot != base and not base + node.config.snapshot_entries < snapshot <= node.stable:
            return f"took a snapshot at message {snapshot}, after one at {base} and with {node.stable} stable"
        if snapshot + node.config.snapshot_entries < node.delivered <= node.stable:
            return f"has delivered {node.delivered - snapshot} stable messages without a snapshot"
        return _sessions(node.machine)

    return check


def _targets(node: Client) -> Check:
    """A client asks the server that answered last, or the one that this server named, until it has to retry."""
    known = ""
    no_retries = round(node.config.retry_s * SECOND) >= round(node.config.operation_timeout_s * SECOND)

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal known
        message = turn.message
        if type(message) is Done:
            known = turn.source or ""
        elif type(message) is NotMine and known in ("", turn.source):
            known = "" if message.holder == turn.source else message.holder
        elif turn.timer and turn.replies and no_retries:
            known = ""
        if turn.sends:
            if known not in ("", turn.sends[0][0]):
                return f"asks {turn.sends[0][0]}, although it knows that {known} orders messages"
            known = "" if turn.timer else known
        return None

    return check


def _retries(node: Client) -> Check:
    """A client retries after ``retry_s``, or one to two times ``backoff_s`` after a refusal, and its timer is set."""
    windows: dict[int, tuple[int, int]] = {}
    retry, backoff = round(node.config.retry_s * SECOND), round(node.config.backoff_s * SECOND)

    def check(ctx: Context, turn: Turn) -> str | None:
        now, message = ctx.monotonic(), turn.message
        for _, sent in turn.sends:
            if now < windows.get(sent.operation, (now, now))[0]:
                return f"retries operation {sent.operation} too early"
            windows[sent.operation] = now + retry, now + retry
        if type(message) is NotMine and message.operation in windows:
            windows[message.operation] = now + backoff, now + 2 * backoff
        for operation in turn.replies:
            windows.pop(operation, None)
        if not windows:
            return None
        oldest = next(iter(windows))
        if node.deadlines._alarm > windows[oldest][1] or (turn.timer and windows[oldest][1] <= now):
            return f"lets the time for a retry of operation {oldest} pass"
        return None

    return check


def _numbers(node: Client) -> Check:
    """Only writes have sessions. Only a write with a number that the table has reached is refused, and never as Ok."""
    commands: dict[int, Command] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        message = turn.message
        for _, sent in turn.sends:
            if type(sent) is Ask:
                commands[sent.operation] = sent.command
                if (type(sent.command.request) is Read) == bool(sent.command.session):
                    return f"sends operation {sent.operation} with a session if it reads, or without one if it writes"
        if type(message) is Done and type(message.result) is Refused and message.operation in commands:
            command = commands[message.operation]
            if not command.session or command.sequence > message.result.latest:
                return f"had operation {message.operation} refused, which no evicted session can have executed"
            if type(turn.replies.get(message.operation)) is Ok:
                return f"reports success for operation {message.operation}, which was refused"
        for operation in turn.replies:
            commands.pop(operation, None)
        return None

    return check


def order_audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        each_incarnation("first_member_orders", _orders),
        each_incarnation("log_and_sessions_are_bounded", _stores),
        each_incarnation("hints_are_followed", _targets, clients=True),
        each_incarnation("retries_in_time", _retries, clients=True),
        each_incarnation("sessions_are_for_writes", _numbers, clients=True),
    ]
