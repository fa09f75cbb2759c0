"""Audits that compare what a node of two-phase commit sends with the messages that it has received."""

from __future__ import annotations

from collections.abc import Sequence

from ...audit import Turn
from ...node import Context
from ...requests.branches import READS
from ...requests.transactions import Step
from ..asking import UNKNOWN, Answer, Ask, AskingClient
from .messages import Ack, Decide, Inquire, Prepare, Vote, Work
from .server import Server


class Asks:
    """A coordinator begins a request at most once, and forgets its sessions exactly when there are too many."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.token = node.token
        self.begun: dict[str, set[int]] = {}  # by session, under the current token

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the reaction to a client's request."""
        ask, node = turn.message, self.node
        if type(ask) is not Ask or node.silent:
            return None
        if ask.life != self.token:
            refusal = Answer(ask.number, self.token, "aborted" if ask.life == UNKNOWN else "stale")
            refused = [sent for _, sent in turn.sends] == [refusal]
            return None if refused else f"does not answer a request that has token {ask.life} with {refusal}"
        begun = self.begun.setdefault(ask.session, set())
        if turn.sends:
            if ask.number in begun:
                return f"begins request {ask.number} of {ask.session} twice"
            begun.add(ask.number)
        full = len(self.begun) > node.config.max_sessions
        if full != (node.token > self.token) or node.sessions.senders > node.config.max_sessions:
            return f"{'keeps' if full else 'forgets'} {len(self.begun)} sessions, against max_sessions"
        if full:
            self.token, self.begun = node.token, {}
        return None if ctx.read("life") == node.token else f"could use token {node.token} again after a restart"


class Votes:
    """A participant handles each ``Work`` and ``Prepare`` once, and waits or dies as the ages of its rivals say."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.answered: set[tuple[type, str]] = set()

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the reaction to a coordinator's request."""
        asked, node = turn.message, self.node
        kind: type = type(asked)
        if (kind is not Work and kind is not Prepare) or node.silent:
            return None
        name = asked.transaction
        words: tuple[str, ...] = ()
        for _, sent in turn.sends:
            if type(sent) is Vote and sent.transaction == name:
                words += (sent.word,)
        if kind is Work and asked.life != node.life:
            return None if words == ("gone",) else f"does not refuse {name}, which was meant for another incarnation"
        if turn.sends:
            if (kind, name) in self.answered:
                return f"handles the {kind.__name__} of {name} twice"
            self.answered.add((kind, name))
        if kind is Work and ("busy" in words or name in node.locks.waiting):
            rivals = _rivals(node, name, asked.steps)
            if not rivals or (min(rivals) < (asked.age, name)) != ("busy" in words):
                return f"lets {name} of age {asked.age} {'die' if words else 'wait'}, and its rivals are {rivals}"
        return None


def _rivals(node: Server, name: str, steps: Sequence[Step]) -> list[tuple[int, str]]:
    """Age and name of the earlier transactions that share a key with these steps, which one of the two writes."""
    writes: dict[str, bool] = {}
    for function, key, _ in steps:
        writes[key] = writes.get(key) or function not in READS
    rivals = []
    for other, held in node.held.items():
        if other == name:
            break
        for function, key, _ in held.steps:
            if key in writes and (writes[key] or function not in READS):
                rivals.append((held.age, other))
                break
    return rivals


class Rounds:
    """A coordinator asks for votes when all have worked, tells all of an abort, and awaits every acknowledgement."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.places: dict[str, dict[str, bool]] = {}  # of undecided transactions: whether each has done its steps
        self.unacknowledged: dict[str, set[str | None]] = {}

    def received(self, ctx: Context, turn: Turn) -> str | None:
        """Judge a vote, its timeout or an ``Ack``. The caller has added the turn's ``Work`` and ``Decide`` before."""
        node, message = self.node, turn.message
        if type(message) is Ack and (left := self.unacknowledged.get(message.transaction)):
            left.discard(turn.source)
            if bool(left) != (message.transaction in node.telling):
                return f"{'stops' if left else 'goes on'} telling {message.transaction} with {len(left)} Acks missing"
            if not left:
                del self.unacknowledged[message.transaction]
        if type(message) is Vote:
            return self._counted(turn, message.transaction, message.word)
        return self._counted(turn, turn.key, "late") if turn.timer == "vote" else None

    def _counted(self, turn: Turn, name: str, word: str) -> str | None:
        if (places := self.places.get(name)) is None:
            return None
        if name in self.node.running:
            places[str(turn.source)] = True
            early = not all(places.values()) and any(type(sent) is Prepare for _, sent in turn.sends)
            return f"asks for votes on {name} before all participants have done their steps" if early else None
        del self.places[name]
        if name in self.node.telling and not self.node.telling[name].left:
            return f"waits for acknowledgements of {name} from no participant"
        if word in ("yes", "read"):
            return None
        abort, refused = Decide(name, False), turn.source if word in ("poor", "busy") else None
        for place in sorted(places):
            if place != refused and (place, abort) not in turn.sends:
                return f"has aborted {name} and does not tell {place}"
        return None


def follows_parameters(ctx: Context, node: Server, turn: Turn) -> str | None:
    """``work``, ``readers``, ``presume`` and ``cooperative`` each have their effect, and only if they are set."""
    config = node.config
    if turn.timer == "idle" and config.work == "at-once":
        return f"{ctx.id} gives up waiting for a Prepare of {turn.key}, although work=at-once sends none"
    for to, sent in turn.sends:
        if type(sent) is Work:
            recorded = ctx.read(f"running:{sent.transaction}") is not None
            wrong = sent.prepare != (config.work == "at-once") or recorded != (config.presume == "commit")
        elif type(sent) is Vote and sent.word == "yes":
            wrong = config.readers == "leave" and not node.held[sent.transaction].writes
        elif type(sent) is Ack:
            wrong = turn.message.commit == (config.presume == "commit")
        elif type(sent) is Inquire:
            coordinator = node.held[sent.transaction].coordinator
            wrong = bool(sent.life) and (not config.cooperative or to in (ctx.id, coordinator))
        else:
            continue
        if wrong:
            return f"{ctx.id} sends {sent} to {to}, against its parameters"
    return None


class Retries:
    """A client does not retry a transaction that is aborted after ``operation_timeout_s``."""

    def __init__(self, node: AskingClient) -> None:
        self.node = node
        self.answered: set[int] = set()  # attempts whose retry is pending; a duplicate of their answer may come later

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge an answer after which the client waits to retry."""
        if turn.timer == "again":
            self.answered.discard(turn.key)
        answer = turn.message
        if type(answer) is not Answer or answer.number not in self.node.resting or answer.number in self.answered:
            return None
        self.answered.add(answer.number)
        attempt = self.node.resting[answer.number]
        late = ctx.monotonic() > attempt.deadline
        return f"retries operation {attempt.operation} after operation_timeout_s" if late else None
