"""Audits that compare a node before and after each turn: what it may ignore, what it must answer, and when it may act.

A protocol states its rules in a table. The key is the type of a message or of an operator's request, the name of a
timer, :data:`REQUEST` or :data:`OTHER`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from typing import Any, NamedTuple

from ..audit import OPERATOR, REQUEST, Audit, Servers, Turn, each_incarnation
from ..audit import OTHER as OTHER
from ..node import Context

Judge = Callable[[Context, Any, Turn, Any], str | None]
"""(context, node, turn, the node's state before the turn) -> what the node did wrong, or None."""


class Rule(NamedTuple):
    """The rule for one kind of turn.

    Attributes:
        applies: (state before, turn) -> whether the node may act. If not, it must neither change nor send anything.
        judge: checks a turn in which it may act.
    """

    applies: Callable[[Any, Turn], bool] | None = None
    judge: Judge | None = None


def follows_rules(
    state: Callable[[Any], Any], rules: Mapping[Any, Rule], always: Judge, *, clients: bool = False
) -> Audit:
    """The audit of a table of rules. ``state`` copies what they need of a node, and ``always`` checks every turn."""
    requests: list[Any] = []
    table = {key: (rule.applies, rule.judge) for key, rule in rules.items()}  # plain tuples unpack faster

    def received(ctx: Context, node: Any, source: str, message: Any) -> None:
        if source == OPERATOR:
            requests.append(message)

    def make(node: Any) -> Callable[[Context, Turn], str | None]:
        booted, after = False, None

        def check(ctx: Context, turn: Turn) -> str | None:
            nonlocal booted, after
            if requests:
                turn = Turn(OPERATOR, requests.pop(), None, "", None, turn.sends, turn.replies, turn.written)
            before, after = after, state(node)
            if not booted:  # the boot has no earlier state
                booted = True
                return always(ctx, node, turn, after)
            message = turn.message
            key = type(message) if message is not None else REQUEST if turn.request else turn.timer
            applies, judge = table.get(key, (None, None))
            if applies is not None and not applies(before, turn):
                return not_ignored(turn) if turn.sends or after != before else None
            return (judge and judge(ctx, node, turn, before)) or always(ctx, node, turn, before)

        return check

    audit = each_incarnation("rules_are_followed", make, clients=clients)
    return audit._replace(received=None if clients else received, of=())


def not_ignored(turn: Turn) -> str:
    """The problem of a turn in which a node acted although its rule does not apply."""
    return f"acted on {_cause(turn)}, which it has to ignore in its state"


def _cause(turn: Turn) -> str:
    if turn.message is not None:
        return f"{type(turn.message).__name__} from {turn.source}"
    return f"the timer {turn.timer}" if turn.timer else "a sync or the end of a batch"


def sent(turn: Turn, kind: type) -> bool:
    """Whether the node sent a message of that type in the turn."""
    return any(type(message) is kind for _, message in turn.sends)


def answers(turn: Turn) -> list[type]:
    """The types of the messages that the node sent back to the sender."""
    return [type(message) for to, message in turn.sends if to == turn.source] if turn.sends else []


def answered_with(*kinds: type) -> Judge:
    """The rule that the sender gets one answer, of one of these types."""

    def judge(ctx: Context, node: Any, turn: Turn, before: Any) -> str | None:
        given = answers(turn)
        return None if len(given) == 1 and given[0] in kinds else f"did not answer {_cause(turn)} properly"

    return judge


def holds(log: Any, index: int, term: int) -> bool:
    """Whether a log has an entry of that term at that index, or has compacted the index away."""
    held: bool = index < log.base or (index <= log.last and log.term(index) == term)
    return held


def keeps_its_word(says: Mapping[type, Callable[[Any], Any]], has: Callable[[Any], Any]) -> Audit:
    """The audit that a server boots with all that it has acknowledged, or else knows that it has lost its disk.

    ``says`` gives the position that a message vouches for, by its type. ``has`` gives the position of a server, or None
    if it has lost its disk. Only a message that has arrived counts, because only then is its write certainly durable.
    """
    vouched: dict[str, Any] = {}
    nodes: dict[str, Any] = {}
    excused: set[str] = set()

    def received(ctx: Context, node: Any, source: str, message: Any) -> None:
        position = says[type(message)](message) if type(message) in says else None
        if position is not None and (source not in vouched or position > vouched[source]):
            vouched[source] = position

    def step(ctx: Context, node: Any, servers: Servers) -> str | None:
        if nodes.get(ctx.id) is node:
            return None
        nodes[ctx.id] = node
        if (position := has(node)) is None:
            excused.add(ctx.id)
        if ctx.id not in excused and ctx.id in vouched and position < vouched[ctx.id]:
            return f"{ctx.id} takes part after a boot at {position}, although it has acknowledged {vouched[ctx.id]}"
        return None

    return Audit("acknowledgements_survive", step, received=received, on=(), of=says)
