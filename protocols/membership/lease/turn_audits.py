"""Audits of what grantors, candidates, holders and clients do, counted from the messages that they receive."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation, is_majority
from ...common_audits import Check
from ...node import Context
from ...requests import Read
from .client import Client
from .messages import (
    Acquire,
    Denied,
    Do,
    Elsewhere,
    Entry,
    Find,
    Granted,
    NotHolder,
    Release,
    Renew,
    Renewed,
    Restore,
    Restored,
    Store,
    Stored,
)
from .server import Server


def _sends(turn: Turn, kind: type) -> bool:
    return any(type(sent) is kind for _, sent in turn.sends)


def _merge(newest: dict[str, Entry], entries: tuple[tuple[str, Entry], ...]) -> None:
    for key, entry in entries:
        newest[key] = max(newest.get(key, entry), entry, key=lambda each: (each.ballot, each.count))


def _grants(node: Server) -> Check:
    """A grant goes to a higher ballot once the last grant is over, and only its own ballot renews or releases it."""
    before = node.promised, node.busy_until

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (promised, busy_until), before = before, (node.promised, node.busy_until)
        message, kind, free = turn.message, type(turn.message), ctx.monotonic() >= busy_until
        if node.silent:
            takes_part = any(type(sent) not in (Elsewhere, NotHolder) for _, sent in turn.sends)
            return "takes part although it has lost its disk" if takes_part else None
        if kind is Acquire:
            granted = _sends(turn, Granted)
            if granted != (free and message.ballot > promised):
                return f"wrongly {'granted' if granted else 'denied'} the lease to {message.ballot}"
            if granted and node.holding and turn.source != ctx.id:
                return f"goes on serving although it has granted the lease to {turn.source}"
        elif kind is Renew:
            if turn.sends and not promised <= message.ballot == node.promised:
                return f"renewed {message.ballot}, which is not its highest promise"
            if not turn.sends and (message.ballot == promised or (free and message.ballot > promised)):
                return f"did not renew {message.ballot}, although no other ballot has its grant"
        elif kind is Release:
            if node.busy_until != (min(busy_until, ctx.monotonic()) if message.ballot == promised else busy_until):
                return f"mishandled the release of {message.ballot}, with a grant to {promised}"
        elif node.busy_until < busy_until and promised.server != ctx.id:
            return f"took back its grant to {promised.server}"
        elif turn.timer == "campaign" and not free and _sends(turn, Acquire):
            return "asks for the lease before its own grant is over"
        return None

    return check


def _stores(node: Server) -> Check:
    """A server stores and acknowledges the entries of all ballots from its promise up, and keeps the newest per key."""
    newest = dict(node.entries)

    def check(ctx: Context, turn: Turn) -> str | None:
        message = turn.message
        if type(message) not in (Store, Restore) or node.silent:
            return None
        single = type(message) is Store
        ballot = message.entry.ballot if single else message.ballot
        entries = ((message.key, message.entry),) if single else message.entries
        if bool(turn.sends) != (ballot >= node.promised):
            return f"{'accepted' if turn.sends else 'ignored'} entries of {ballot}, having promised {node.promised}"
        if turn.sends:
            _merge(newest, entries)
        wrong = [key for key, _ in entries if node.entries.get(key) != newest.get(key)]
        return f"does not keep the newest entry of {wrong[0]}" if wrong else None

    return check


class _Campaign:
    """A candidate counts answers up to a majority, restores the newest values, and serves if its term is not over."""

    def __init__(self, node: Server) -> None:
        self.node, self.asking = node, False
        self._begin(0)

    def _begin(self, now: int) -> None:
        self.ballot, self.end = self.node.ballot, now + self.node.config.held
        self.grants, self.denials, self.restored = set[str](), set[str](), set[str]()
        self.newest: dict[str, Entry] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        node, message, source = self.node, turn.message, turn.source or ""
        asked, self.asking = self.asking, node.asking
        if turn.timer == "campaign" and node.asking:
            self._begin(ctx.monotonic())
            if asked:
                return "starts a campaign without giving back the grants of the last one"
        elif not asked or type(message) not in (Granted, Denied, Restored) or message.ballot != self.ballot:
            return None
        elected, in_time = is_majority(ctx, self.grants), ctx.monotonic() < self.end
        if type(message) is Granted and not elected:
            self.grants.add(source)
            _merge(self.newest, message.entries)
            if _sends(turn, Restore) != (in_time and is_majority(ctx, self.grants)):
                return "does not restore the values exactly when a majority has granted the lease in time"
            if node.newest != self.newest:
                return "has not chosen the newest values of its grantors"
        elif type(message) is Denied and not elected:
            self.denials.add(source)
        elif type(message) is Restored:
            self.restored.add(source)
            if node.holding != (in_time and is_majority(ctx, self.restored)):
                return "does not begin to serve exactly when a majority has restored the values in time"
        if node.denials != self.denials or (node.asking and node.grants != self.grants):
            return "has miscounted the answers to its campaign"
        if (ctx.id, Acquire(self.ballot)) in turn.sends and not is_majority(ctx, [*self.grants, ctx.id]):
            return "asks for its own grant while more than that one is missing"
        return None


def _term(node: Server) -> Check:
    """A holder serves once per ballot, extends its term when a majority has renewed it, and stops only for a reason."""
    before = node.asking, node.holding, node.leaving, node.until
    renewals: dict[int, tuple[int, set[str]]] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (asked, held, leaving, until), before = before, (node.asking, node.holding, node.leaving, node.until)
        message = turn.message
        operator = message is None and not turn.timer
        if node.holding and not held and not asked:
            return f"begins to serve under {node.ballot} for a second time"
        if held and not node.holding and turn.timer != "expire" and type(message) is not Acquire:
            return None if (leaving or operator) and not node.changes else "gave up its lease too early"
        if operator and not asked and not held and _sends(turn, Release):
            return "released a lease that it neither held nor asked for"
        if turn.timer == "renew" or node.holding > held:
            for number in [number for number, (end, _) in renewals.items() if end <= node.until]:
                del renewals[number]
            end = ctx.monotonic() + node.config.held
            renewals.update((sent.number, (end, set())) for _, sent in turn.sends if type(sent) is Renew)
        elif type(message) is Renewed and held and message.ballot == node.ballot and message.number in renewals:
            end, answered = renewals[message.number]
            answered.add(turn.source or "")
            backed = is_majority(ctx, answered) and ctx.monotonic() < until
            if node.until != (max(until, end) if backed else until):
                return f"has a term that does not follow from {len(answered)} answers to renewal {message.number}"
        elif type(message) is Renewed and held and node.until != until:
            return f"changed its term for an outdated answer from {turn.source}"
        return None

    return check


def _writes(node: Server) -> Check:
    """Only a holder writes. It writes each change once, to the servers that lack it, until a majority has it."""
    before = node.began, node.ballot
    stored: dict[int, set[str]] = {}
    written: set[tuple[str, int]] = set()

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        (began, ballot), before = before, (node.began, node.ballot)
        if node.began != began:
            stored.clear()
            written.clear()
        if type(answer := turn.message) is Stored and answer.count in stored:
            servers, change = stored[answer.count], node.changes.get(answer.count)
            if answer.ballot == began == ballot:
                servers.add(turn.source or "")
            if (change is None) != is_majority(ctx, servers) or (change is not None and change.kept != servers):
                return f"has miscounted the {len(servers)} servers that stored write {answer.count}"
            if change is None:
                del stored[answer.count]
        for to, sent in turn.sends:
            if type(sent) is not Store:
                continue
            if not node.holding or to in stored.get(sent.entry.count, ()):
                return f"sent a write to {to}, which has it already, or sent it without the lease"
            if sent.entry.count not in stored:
                stored[sent.entry.count], change = set(), node.changes[sent.entry.count]
                if (change.source, change.asked.token) in written:
                    return f"writes operation {change.asked.operation} of {change.source} for a second time"
                written.add((change.source, change.asked.token))
        return None

    return check


def _tokens(node: Server) -> Check:
    """A holder forgets answers only beyond ``max_tokens``, and never forgets that it has forgotten one."""
    table, floors = node.tokens, dict(node.tokens.floors)

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal table, floors
        if type(turn.message) not in (Do, Stored):
            return None
        kept, most = len(node.tokens.order), node.config.max_tokens
        if kept > most or (kept < most and node.tokens.floors):
            return f"keeps {kept} answers, and max_tokens is {most}"
        if table is node.tokens and floors == table.floors:
            return None
        fell = table is node.tokens and any(table.floors[block] < floor for block, floor in floors.items())
        table, floors = node.tokens, dict(node.tokens.floors)
        return "would accept a change again whose answer it has forgotten" if fell else None

    return check


def _searches(node: Client) -> Check:
    """A client asks again only after its wait, and forgets the holder only if that server has failed it."""
    holder = node.holder
    last: dict[int, tuple[str, int]] = {}  # by operation: the server that was asked, and the end of the wait
    reads: set[int] = set()

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal holder
        known, holder = holder and holder[0], node.holder
        message, now = turn.message, ctx.monotonic()
        if turn.request is not None and type(turn.request[1]) is Read:
            reads.add(turn.request[0])
        if type(message) is NotHolder and known and (holder is None) != (turn.source == known):
            return f"{'kept' if holder else 'forgot'} {known} as the holder after a refusal by {turn.source}"
        if type(message) in (Elsewhere, NotHolder) and message.operation in last:
            last[message.operation] = last[message.operation][0], now + node.backoff
        failed = False
        for to, sent in turn.sends:
            if type(sent) is Find and sent.operation in last:
                server, end = last[sent.operation]
                failed = failed or server == known
                if now < end:
                    return f"retried operation {sent.operation} before its wait was over"
            last[sent.operation] = to, now + node.retry
        for operation in turn.replies:
            last.pop(operation, None)
            failed = failed or node.retry >= node.patience
            if operation in reads and type(message) is NotHolder:
                return f"gave up read {operation}, which another server could have answered"
            reads.discard(operation)
        if turn.timer and known and (holder is None) != failed:
            return f"{'kept' if holder else 'forgot'} {known} as the holder, which {'failed' if failed else 'works'}"
        return None

    return check


def turn_audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        each_incarnation("grants_are_exclusive", _grants),
        each_incarnation("newest_entry_is_stored", _stores),
        each_incarnation("campaign_follows_answers", _Campaign),
        each_incarnation("term_follows_renewals", _term),
        each_incarnation("changes_are_written_once", _writes),
        each_incarnation("answers_are_remembered", _tokens),
        each_incarnation("holder_is_remembered", _searches, clients=True),
    ]
