"""The audits of Paxos Commit."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation
from ...node import Context
from ..commit.audits import shared_audits
from ..commit.messages import Decide, Vote
from .messages import Accepted, Lead, Promised, Propose, Settle
from .server import Server


def leader_tells_all() -> Audit:
    """The leader of a later ballot tells every participant the decision: acceptors do that only in ballot 0."""
    led: dict[str, dict[str, tuple[str, ...]]] = {}

    def step(ctx: Context, node: Server, turn: Turn) -> str | None:
        before, led[ctx.id] = led.get(ctx.id, {}), {name: each.places for name, each in node.leading.items()}
        message = turn.message
        if not isinstance(message, Accepted) or not message.ballot or message.transaction in node.leading:
            return None
        told = {to for to, sent in turn.sends if sent == Decide(message.transaction, message.commit)}
        left = [place for place in before.get(message.transaction, ()) if place not in told]
        return f"{ctx.id} has decided {message.transaction} and does not tell {left[0]}" if left else None

    return Audit("leader_tells_all", step, turns=True)


class Quorums:
    """A proposal rests on the promises of most acceptors, and a decision on their acceptances, all of one ballot."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.heard: dict[tuple[type, str, int], set[str | None]] = {}  # senders by kind, transaction and ballot

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the votes that a leader has counted, and what it did with them, with those that it received."""
        vote = turn.message
        if not isinstance(vote, Accepted | Promised):
            return None
        name, kind = vote.transaction, type(vote)
        voters = self.heard.setdefault((kind, name, vote.ballot), set())
        voters.add(turn.source)
        if (leading := self.node.leading.get(name)) is not None:
            counted = leading.accepted if kind is Accepted else leading.promises
            if not self.heard.get((kind, name, leading.ballot), set()).issuperset(counted):
                return f"counts {vote} for ballot {leading.ballot}"
        acted = any(isinstance(sent, Decide | Propose) and sent.transaction == name for _, sent in turn.sends)
        if acted and 2 * len(voters) <= len(self.node.acceptors):
            return f"acts on {vote}, which only {len(voters)} of {len(self.node.acceptors)} acceptors have sent"
        return None


class Ballots:
    """A later ballot goes to all 2F + 1 acceptors, and begins only where nothing else will decide."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.led: set[str] = set()

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the ballot that this turn began, if any."""
        node, cause = self.node, turn.message
        if isinstance(cause, Accepted):
            if cause.transaction not in node.leading:
                self.led.discard(cause.transaction)
            repeats = node.config.faster and not cause.ballot and any(type(sent) is Decide for _, sent in turn.sends)
            return f"repeats the decision on {cause.transaction} despite faster=true" if repeats else None
        leads = [sent for _, sent in turn.sends if type(sent) is Lead]
        if not leads:
            return None
        name = leads[0].transaction
        if len(leads) != min(2 * node.config.faults + 1, len(ctx.bootstrap) - 1 + len(ctx.bootstrap) % 2):
            return f"leads {name} among {len(leads)} acceptors, with faults={node.config.faults}"
        if isinstance(cause, Settle) and (name in self.led or name in node.running):
            return f"begins a ballot of {name} on request, although it is already deciding it"
        if isinstance(cause, Vote) and cause.word != "gone":
            return f"begins a ballot of {name}, which a vote of no has aborted"
        self.led.add(name)
        return None


def audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        *shared_audits(),
        leader_tells_all(),
        each_incarnation("quorums_of_one_ballot", Quorums),
        each_incarnation("ballots_where_due", Ballots),
    ]
