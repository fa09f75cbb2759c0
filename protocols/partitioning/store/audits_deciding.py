"""The audit of the coordinator: what it orders is what its parameters and the servers' reports call for."""

from __future__ import annotations

from collections import Counter
from itertools import pairwise

from ...audit import Turn
from ...node import Context
from ...overdue import Overdue
from .config import StoreConfig
from .coordinator import ended_by
from .messages import Give, Gone, Load, Membership, Merge, Report, Shape, Shaped, Split
from .server import Server
from .shaping import Coordinator

TIMERS = {"shuffle": "move_every_s", "join": "join_at_s", "decide": "report_s", "reshape": "reshape_every_s"}
"""The coordinator's optional timers, and the parameter that turns each on."""


class _State:
    """A copy of the coordinator's state. ``goals``: where each partition is once nothing moves or waits."""

    def __init__(self, head: Coordinator) -> None:
        self.members, self.changed = head.members, head.changed
        self.entries, self.moves, self.shapings = dict(head.entries), dict(head.moves), dict(head.shapings)
        self.waiting = dict(head.waiting)
        self.shaped = {at for shaping in self.shapings.values() for at in ended_by(shaping)}
        self.busy = {*self.moves, *self.waiting, *self.shaped}
        bound = {at: move.target for at, move in self.moves.items()} | self.waiting
        self.goals = {at: bound.get(at, entry.server) for at, entry in self.entries.items()}


class Deciding:
    """Compares the coordinator's state before and after each turn in which it acts."""

    def __init__(self, node: Server) -> None:
        self.head, self.config = node.coordinator, node.config
        self.urging = Overdue()
        self.loads: dict[int, Load] = {}
        if self.head is not None:
            self.state = _State(self.head)
            self.changed = self.head.changed  # at boot

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge one turn."""
        head, message = self.head, turn.message
        if head is None:
            return None
        if type(message) is Report:
            return self._reported(head, turn.source, message)
        acts = turn.timer in TIMERS or type(message) in (Gone, Shaped, Membership)
        if problem := self._urged(ctx, head, turn):
            return problem
        if not acts:
            return None
        if turn.timer and (not getattr(self.config, TIMERS[turn.timer]) or (turn.timer == "join" and self.changed)):
            return f"runs its {turn.timer} timer, which should be off"
        old, new, loads = self.state, _State(head), self.loads
        self.state, self.loads = new, dict(head.loads)
        if problem := _moves(self.config, old, new, turn):
            return problem
        if turn.timer == "decide":
            fresh = {at: load for at, load in loads.items() if at in old.entries and at not in old.busy}
            return _decided(head, old, new, fresh)
        if turn.timer == "shuffle":
            return _shuffled(self.config, old, new)
        if type(message) is Shaped:
            return _shaped(old, new, turn.source, message)
        if type(message) is Membership or turn.timer == "join":
            return _members(ctx, self.config, old, new, message)
        return None

    def _reported(self, head: Coordinator, source: str | None, report: Report) -> str | None:
        """Only the owner's report of the current epoch counts."""
        for load in report.loads:
            entry = head.entries.get(load.partition)
            if entry is not None and (entry.server, entry.epoch) == (source, load.epoch):
                self.loads[load.partition] = load
        return None if head.loads == self.loads else f"uses a stale report from {source}, or ignores a current one"

    def _urged(self, ctx: Context, head: Coordinator, turn: Turn) -> str | None:
        """Orders are repeated until they are carried out, and no timer runs for that otherwise."""
        if turn.timer == "urge":
            if self.urging.due is None:
                return "sets a timer to repeat orders although it has given none"
            self.urging.expect(ctx, None)
        if any(type(sent) in (Give, Shape) for _, sent in turn.sends):
            self.urging.expect(ctx, self.config.retry)
        missed = (head.moves or head.shapings) and self.urging.missed(ctx, turn)
        return "does not repeat an order after retry_s" if missed else None


def _moves(config: StoreConfig, old: _State, new: _State, turn: Turn) -> str | None:
    """A move ends when its source says so. One begins as soon as it can, and only with a partition that is free."""
    for at, move in old.moves.items():
        over = turn.source == move.source and turn.message == Gone(at, move.epoch)
        if over == (new.moves.get(at) == move):
            return f"{'continues' if over else 'drops'} {move} after {turn.message or turn.timer}"
    for at, move in new.moves.items():
        if move.source == move.target or at in new.shaped:
            return f"orders {move}, which goes nowhere or is of a partition that is being split or merged"
    room = len(new.moves) < config.moves
    if room and new.moves != old.moves and (ready := new.waiting.keys() - new.moves.keys() - new.shaped):
        return f"lets partition {min(ready)} wait although there is room for its move"
    return None


def _shuffled(config: StoreConfig, old: _State, new: _State) -> str | None:
    """A move for no reason never waits or overtakes one that does, and an idle cluster always gets one."""
    begun = len(new.moves) - len(old.moves)
    if new.waiting != old.waiting or (begun and old.waiting) or (not begun and not old.busy and len(old.members) > 1):
        return f"begins {begun} moves for move_every_s={config.move_every_s:g} while {len(new.waiting)} wait"
    return None


def _shaped(old: _State, new: _State, source: str | None, message: Shaped) -> str | None:
    """What a member has split or merged stays with it, except for the half that was split off for another member."""
    shaping = old.shapings.get(message.number)
    if shaping is None or source not in new.members:
        return None
    goals = {at: old.goals.get(at, source) for at in new.entries}
    if isinstance(shaping, Split) and shaping.then in new.members:
        goals[shaping.right] = shaping.then
    return None if goals == new.goals else f"moves the wrong partitions after {shaping}"


def _members(ctx: Context, config: StoreConfig, old: _State, new: _State, asked: Membership | None) -> str | None:
    """Servers join and leave as asked. One that leaves keeps nothing, and one that has nothing gets its share."""
    members = set(ctx.bootstrap)
    if asked is not None:
        members &= {*old.members, asked.node} if asked.joins else set(old.members) - {asked.node} or {asked.node}
    differs = members != set(old.members)
    if members != set(new.members) or new.changed != (old.changed or differs):
        return f"has the members {', '.join(new.members)} after {asked or 'join_at_s'}"
    if not differs:
        return None
    before, after = Counter(old.goals.values()), Counter(new.goals.values())
    if strangers := after.keys() - members:
        return f"leaves a partition with {min(strangers)}, which is no member"
    if before.keys() <= members:
        if config.per_node and new.goals != old.goals:
            return "moves whole partitions to a new member although per_node is set"
        share = 0 if config.per_node else len(new.goals) // len(members)
        if poor := [name for name in new.members if not before[name] and after[name] < share]:
            return f"gives {poor[0]} {after[poor[0]]} partitions, and its share is {share}"
    return None


def _decided(head: Coordinator, old: _State, new: _State, loads: dict[int, Load]) -> str | None:
    """``loads``: the reports of partitions with which nothing was under way."""
    orders = [shaping for number, shaping in new.shapings.items() if number not in old.shapings]
    splits = [order for order in orders if isinstance(order, Split)]
    if problem := _split(head.config, old, splits, loads):
        return problem
    whole = {at: load for at, load in loads.items() if all(at != split.partition for split in splits)}
    small = _small(head.config, old, whole)
    used = whole.keys() - head.loads.keys()
    if wrong := used - {at for pair in small for at in pair}:
        return f"merges partition {min(wrong)}, which is not small enough or has no such neighbour"
    if missed := [pair for pair in small if used.isdisjoint(pair)]:
        return f"does not merge the small partitions {missed[0][0]} and {missed[0][1]}"
    for order in orders:
        if isinstance(order, Merge) and {old.entries[at].server for at in ended_by(order)} != {order.server}:
            return f"orders {order} of a server that does not have both partitions"
    moved = {at: goal for at, goal in new.goals.items() if goal != old.goals[at]}
    for at in used & moved.keys():
        partners = [other for pair in small if at in pair for other in pair if old.entries[other].server == moved[at]]
        if all(whole[other].keys < whole[at].keys for other in partners):
            return f"moves partition {at} for a merge although it is not the smaller one"
    may_even = not (old.moves or old.waiting or used & moved.keys()) and head.guessed.keys() >= new.entries.keys()
    evening = {at: goal for at, goal in moved.items() if at not in used}
    if may_even and head.config.even:
        return _evened(head, new, evening)
    return f"moves partition {min(evening)} although it is not the time to even out" if evening else None


def _split(config: StoreConfig, old: _State, splits: list[Split], loads: dict[int, Load]) -> str | None:
    """What is over a limit is split, and each member gets as many halves as it lacks of ``per_node``."""
    divisible = {at: load for at, load in loads.items() if load.at}
    over = {at for at, it in divisible.items() if 0 < config.split_keys < it.keys or 0 < config.split_rate < it.rate}
    if wrong := over ^ {split.partition for split in splits if not split.then}:
        return f"{'does not split' if min(wrong) in over else 'splits'} partition {min(wrong)}: {loads.get(min(wrong))}"
    has = Counter(entry.server for entry in old.entries.values())
    has.update([*old.waiting.values(), *(move.target for move in old.moves.values())])
    has.update(order.then for order in old.shapings.values() if isinstance(order, Split))
    spare = {old.entries[at].server for at in divisible.keys() - {split.partition for split in splits}}
    for name in old.members:
        givers, lacks = [split.server for split in splits if split.then == name], max(0, config.per_node - has[name])
        if name in givers or len(givers) > lacks or (len(givers) < lacks and spare - {name}):
            return f"splits partitions of {givers} for {name}, which lacks {lacks} of per_node={config.per_node}"
    return None


def _small(config: StoreConfig, old: _State, loads: dict[int, Load]) -> list[tuple[int, int]]:
    """The pairs of neighbours that may be merged."""
    if not config.merge_keys or len(old.entries) <= config.per_node * len(old.members):
        return []
    order = sorted(old.entries, key=lambda at: old.entries[at].low)
    pairs = [(loads[one], loads[other]) for one, other in pairwise(order) if one in loads and other in loads]
    return [
        (one.partition, other.partition)
        for one, other in pairs
        if one.keys + other.keys <= config.merge_keys
        and (not config.split_rate or one.rate + other.rate <= config.merge_rate)
    ]


def _evened(head: Coordinator, new: _State, moved: dict[int, str]) -> str | None:
    """A partition goes from the richest to the poorest member if, and only if, that narrows a wide gap enough."""
    amounts = {at: keys if head.config.even == "keys" else rate for at, (keys, rate) in head.guessed.items()}
    sums = dict.fromkeys(new.members, 0.0)
    for at, entry in new.entries.items():
        sums[entry.server] = sums.get(entry.server, 0.0) + amounts[at]
    most, least = max(sums[name] for name in new.members), min(sums[name] for name in new.members)
    gap, mean = most - least, sum(sums.values()) / len(sums)

    def worth(at: int, margin: float) -> bool:  # the margin leaves rounding errors undecided
        narrowed = 2 * min(amounts[at], gap - amounts[at])
        return gap > (0.2 + margin) * mean and narrowed > (0.1 + margin) * mean

    for at, goal in moved.items():
        if (sums[new.entries[at].server], sums[goal]) != (most, least) or not worth(at, -1e-6):
            return f"moves partition {at} to {goal}, which is not worth a move for even={head.config.even}"
    able = {entry.server for at, entry in new.entries.items() if at not in new.shaped and worth(at, 1e-6)}
    if not moved and all(name in able for name in new.members if sums[name] == most):
        return f"leaves a gap of {gap:g} in {head.config.even} that a move would narrow"
    return None
