"""Audits of a replicated log: its copy on disk, its snapshots, its sessions, and its transfer to other servers."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import Any

import msgspec

from ..audit import Audit, Servers, Turn, each_incarnation
from ..common_audits import Check
from ..eviction import FLOOR
from ..node import Context
from .clients import Done, Redirect
from .log import ENTRIES, Log
from .rules import answers, holds
from .transfer import LONGEST, GetState, Piece

Page = tuple[int, Sequence[Any]]
"""The place after which a message's entries go, and those entries."""


def log_is_persisted(name: str, log_of: Callable[[Any], Any]) -> Audit:
    """The audit that the log on disk ends as the one in memory does. ``log_of`` gives None if there is no disk."""

    def step(ctx: Context, node: Any, servers: Servers) -> str | None:
        if (log := log_of(node)) is None:
            return None
        kept, stored = log.entries, ctx.read_log(name).entries
        if len(kept) != len(stored) or (kept and kept[-1] is not stored[-1] and kept[-1] != stored[-1]):
            return f"{ctx.id} has another log on disk ({len(stored)} entries) than in memory ({len(kept)} entries)"
        return None

    return Audit("log_is_persisted", step)


def sessions_are_bounded() -> Audit:
    """The audit that a table holds at most ``max_sessions``, all above its floor, and knows its highest number."""
    tables: dict[str, object] = {}

    def step(ctx: Context, node: Any, servers: Servers) -> str | None:
        sessions = node.machine.sessions
        if len(sessions) - (FLOOR in sessions) > node.config.max_sessions:
            return f"{ctx.id} keeps more than max_sessions={node.config.max_sessions} sessions"
        if FLOOR not in sessions:
            return None
        floor, newest = sessions[FLOOR][0], next(reversed(sessions))
        if not floor or (newest != FLOOR and sessions[newest][0] <= floor):
            return f"{ctx.id} has a floor of {floor}, which does not separate evicted sessions from the others"
        if tables.get(ctx.id) is not sessions:  # each eviction builds a new table
            tables[ctx.id] = sessions
            if node.machine.latest < max(last[0] for last in sessions.values()):
                return f"{ctx.id} would tell refused clients a sequence number below one in its table"
        return None

    return Audit("sessions_are_bounded", step)


def compacts_when_due(is_due: Callable[[Any], bool]) -> Audit:
    """The audit that a leader takes a snapshot that is due before its third heartbeat from then on."""

    def make(node: Any) -> Check:
        snapshot, heartbeats = node.snapshot, 0

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal snapshot, heartbeats
            if turn.timer != "heartbeat":
                return None
            heartbeats = heartbeats + 1 if node.snapshot is snapshot and is_due(node) else 0
            snapshot = node.snapshot
            return "does not take a snapshot that is due" if heartbeats > 2 else None

        return check

    return each_incarnation("log_is_compacted", make, on=("heartbeat",))


def judge_submit(node: Any, turn: Turn, hint: str | None, grown: int) -> str | None:
    """A leader (``hint`` is None) appends a command unless it was executed. Any other server gives the hint."""
    message = turn.message
    if hint is not None:
        redirected = not grown and list(turn.sends) == [(turn.source, Redirect(message.operation, hint))]
        return None if redirected else f"does not redirect {turn.source} to {hint or 'any other server'}"
    last = node.machine.sessions.get(message.command.session)
    executed = last is not None and last[0] >= message.command.sequence
    if (answers(turn), grown) != (([Done], 0) if executed else ([], 1)):
        return f"does not {'answer an executed' if executed else 'append a new'} command of {turn.source}"
    return None


def judge_extension(node: Any, log: Log[Any], page: Page, last: int, early: int) -> str | None:
    """Entries that follow the log are appended. Those that came early are kept, up to ``max_early`` messages.

    ``last`` and ``early`` are the end of the log and the number of kept messages before the turn.
    """
    after, entries = page
    if (after <= last and log.last < after + len(entries)) or (node.early and min(node.early) <= log.last):
        return f"does not append entries that follow entry {log.last}"
    if len(node.early) > node.config.max_early:
        return f"keeps more than max_early={node.config.max_early} messages"
    if after > log.last and early < node.config.max_early and after not in node.early:
        return "drops entries that came early, although it has room for them"
    return None


def judge_adoption(log: Log[Any], page: Page, before: int, goal: int) -> str | None:
    """A server enters a view or an epoch only with its whole log, which ends at ``goal`` or later."""
    after, entries = page
    if not holds(log, after, before) or log.last < max(goal, after + len(entries)):
        return f"joins its leader with a log of {log.last} entries that is not the whole log of that leader"
    return None


def _term_at(asked: GetState, place: int) -> int | None:
    """The term of the asker's entry at a place after ``asked.after``; None if its log ends before."""
    return next((term for term, end in asked.spans if place <= end), None)


def judge_transfer(node: Any, log: Log[Any], asked: GetState, answer: Any, page: Page | None) -> str | None:
    """An answer brings what the asker lacks and nothing that it has, in a message that is neither too large nor tiny.

    ``page`` is None if the answer is a piece of a snapshot.
    """
    if page is None:
        resumed = asked.snapshot == answer.index
        if (asked.after >= log.base and not resumed) or answer.offset != (asked.offset if resumed else 0):
            return "sends a piece of its snapshot that was not asked for"
        return None
    after, entries = page
    if after < log.base or (after > asked.after and _term_at(asked, after) != log.term(after)):
        return f"sends entries after {after}, up to where the two logs are not known to agree"
    if entries and _term_at(asked, after + 1) == log.term(after + 1):
        return f"sends entry {after + 1} to a server that has it"
    most, start = node.config.page_bytes, after - log.base
    if len(entries) > 1 and len(msgspec.msgpack.encode(entries)) > most:
        return f"sends a page of more than page_bytes={most} bytes"
    cut = after + len(entries) < log.last and len(entries) < ENTRIES
    if cut and len(msgspec.msgpack.encode(log.entries[start : start + 2 * len(entries) + 1])) <= most:
        return f"sends a page of {len(entries)} entries, although twice as many fit"
    return None


def snapshots_are_timely(log_of: Callable[[Any], Log[Any]], page_type: Any, delayed: int) -> Audit:
    """The audit that a snapshot is taken after ``snapshot_entries`` entries, and is put off only for a transfer.

    A log of more than ``delayed`` times as many entries waits for no transfer.
    """

    def make(node: Any) -> Check:
        log, config = log_of(node), node.config
        snapshot, length = log.snapshot, len(log.entries)
        taken = snapshot.index if snapshot else 0
        any_until = long_until = -(1 << 62)  # until when any transfer, and a long one, counts as under way

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal snapshot, length, taken, any_until, long_until
            for _, message in turn.sends:
                if type(message) is Piece:
                    any_until = ctx.monotonic() + node.high
                elif type(message) is page_type:
                    any_until = ctx.monotonic() + node.high
                    long_until = any_until if log.last - message.after > config.snapshot_trailing else long_until
            fresh = None if log.snapshot is snapshot else log.snapshot
            had, snapshot, length = length, log.snapshot, len(log.entries)
            if fresh and not holds(log, fresh.index, fresh.term):
                return f"keeps entries that contradict its snapshot at {fresh.index}"
            if turn.timer != "snapshot":
                return None
            now, short = ctx.monotonic(), had <= delayed * config.snapshot_entries
            if fresh is None:
                return None if short and now < any_until else "puts a snapshot off without a reason"
            earlier, taken = taken, fresh.index
            if taken - earlier < config.snapshot_entries:
                return f"takes a snapshot at {taken}, fewer than snapshot_entries after the one at {earlier}"
            return "compacts a log that is being transferred" if short and now < long_until else None

        return check

    return each_incarnation("log_is_compacted", make)


def fetches_patiently(
    page_of: Callable[[Any], Page | None], start: Callable[[Any], int], prompts: Callable[[Any, Turn], bool]
) -> Audit:
    """The audit that a server asks for what it lacks, and repeats a request only after a wait that doubles.

    Args:
        page_of: the page in a message; None if it is none.
        start: the place up to which a server's own log is known to be right.
        prompts: whether the turn reminds a server that it lacks something.
    """

    def make(node: Any) -> Check:
        transfer: tuple[str, int] | None = None  # the source and the term of the last request, while it is under way
        request: GetState | None = None
        asked_at = repeated = gathered = 0

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal transfer, request, asked_at, repeated, gathered
            arrival, message = node.arrival, turn.message
            if arrival is None:
                transfer = None
                return "does not ask for the entries that it lacks" if prompts(node, turn) else None
            now, page = ctx.monotonic(), page_of(message)
            goes_on = transfer == (arrival.source, arrival.term)
            had, gathered = gathered, arrival.last
            brought = page is not None or type(message) is Piece
            if brought or not goes_on:
                repeated = 0
            asked = next((each for _, each in turn.sends if type(each) is GetState), None)
            if asked is None:
                transfer = transfer if goes_on else None
                waits = goes_on and now - asked_at < node.low << LONGEST
                return "does not ask for the entries that it lacks" if not waits and prompts(node, turn) else None
            if asked.after != (start(node) if arrival.after < 0 else arrival.last):
                return f"asks for the entries after {asked.after}, which is not where it needs them"
            # An empty page or the last piece of a snapshot may be a duplicate that is not recognised as one.
            unclear = not page[1] if page else brought and message.offset + len(message.data) == message.size
            again = not brought or (asked == request and had == gathered and not unclear)
            if goes_on and again and now - asked_at < node.low << min(repeated, LONGEST):
                return f"repeats its request to {arrival.source} before the answer is overdue"
            repeated += goes_on and not brought
            transfer, request, asked_at = (arrival.source, arrival.term), asked, now
            return None

        return check

    return each_incarnation("transfers_are_paced", make)
