"""Audits of the answers of a guarded resource, for locks whose servers answer reads and writes as they arrive."""

from __future__ import annotations

from ..audit import REQUEST, Audit, Turn, each_incarnation
from ..node import Context
from ..requests import Inspect
from ..sessions import Evicted
from .guarded import NOTHING, Change, Changed, Guarded, Look, Looked
from .holder import Holder


class Answers:
    """A resource answers each request that is not outdated, and refuses only for its fence or an evicted session."""

    def __init__(self, node: Guarded) -> None:
        self.node = node
        self.values = dict(node.values)

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Compare the answer with the request and the state behind it."""
        asked = turn.message
        if not isinstance(asked, (Look, Change)):
            return None
        before = self.values.get(asked.lock, NOTHING)
        kept = self.values[asked.lock] = self.node.values.get(asked.lock, NOTHING)
        said = [turn.sends[0][1]] if len(turn.sends) == 1 else [message for _, message in turn.sends]
        if isinstance(asked, Change):
            right = len(said) <= 1 and self._fits(asked, said[0] if said else None)
        elif kept != before and not self.node.config.fence:
            return f"changed {asked.lock} for a read although it has no fence"
        else:
            right = said == [Looked(asked.lock, asked.number, before.value)]
        return None if right else f"answered {asked} with {said}, and has {kept}"

    def _fits(self, asked: Change, answer: object) -> bool:
        table, session = self.node.table, f"{asked.lock}/{asked.session}"
        if isinstance(answer, Evicted):
            return answer.number == asked.number and asked.stamp <= table.evicted
        if isinstance(answer, Changed):
            _, evicted_earlier = table.kept[session]
            fenced = self.values[asked.lock].token > asked.token
            return answer.number == asked.number and asked.stamp > evicted_earlier and (answer.accepted or fenced)
        return session in self.node.done and self.node.done[session].number > asked.number


def _inspects(ctx: Context, node: Holder, turn: Turn) -> str | None:
    if turn.request is not None and isinstance(turn.request[1], Inspect) and turn.request[0] in turn.replies:
        return f"{ctx.id} ended a read of {turn.request[1].key} without asking the resource"
    return None


def answer_audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        each_incarnation("resource_answers", Answers, on=(Look, Change)),
        Audit("asks_the_resource", _inspects, clients=True, turns=True, on=(REQUEST,)),
    ]
