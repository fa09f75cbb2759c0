"""The audit of a coordinator: whom it asks for a read or write, when it answers, and what it does at the timeout."""

from __future__ import annotations

from collections import OrderedDict
from collections.abc import Collection
from operator import itemgetter
from typing import Any

from ...audit import Turn
from ...node import Context
from . import items, required
from .coordinator import Reading, Writing
from .messages import Answer, Forwarded, Get, Got, Put, Replicate, Replicated, Short, Stored, Unavailable
from .server import Server

_message = itemgetter(1)
_BEGINNING, _ANSWERING = frozenset({Get, Put, Forwarded}), frozenset({Answer, Replicated})
COORDINATED = _BEGINNING | _ANSWERING | {"expire", "speculate"}
"""The messages and timers that :class:`Rounds` judges."""


class _Round:
    """A read or write, and how far it was after its last turn."""

    __slots__ = ("asked", "began", "decided", "done", "needs", "reads", "work")

    def __init__(self, work: Any, needs: dict[str | None, int], began: int, *, reads: bool) -> None:
        self.work, self.needs, self.began, self.reads = work, needs, began, reads
        self.done = self.decided = False
        self.asked = 0


class Rounds:
    """Follows each round from the client's request until the coordinator forgets it."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.rounds: OrderedDict[int, _Round] = OrderedDict()
        self.hinted = node.hinted

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the round that the turn concerns."""
        node, message, timer = self.node, turn.message, turn.timer
        kind, hinted, self.hinted = type(message), self.hinted, node.hinted
        if timer == "expire":
            if node.hinted > hinted and not (node.config.hints or node.config.sloppy):
                return "keeps a hint although hints=false"
            return self._expired(ctx, turn)
        if kind in _BEGINNING:
            return self._begun(ctx, turn, message.put if kind is Forwarded else message)
        if kind not in _ANSWERING and timer != "speculate":
            return None
        number = turn.key if timer else message.round
        if (known := self.rounds.get(number)) is None:
            return None
        if timer and (problem := self._speculated(known)):
            return problem
        return self._progress(ctx, turn, number, known)

    def _enough(self, known: _Round, servers: Collection[str]) -> bool:
        distinct, anywhere = set(servers), known.needs.get(None)
        if anywhere is not None and self.node.zones.keys() >= distinct:  # then no zone has a need of its own
            return len(distinct) >= anywhere
        zones = [self.node.zones[each] for each in dict.fromkeys(servers)]
        return all((len(zones) if zone is None else zones.count(zone)) >= n for zone, n in known.needs.items())

    def _begun(self, ctx: Context, turn: Turn, request: Get | Put) -> str | None:
        node = self.node
        replicas, reads = node.replicas(request.key), type(request) is Get
        refuses = Unavailable in map(type, map(_message, turn.sends))
        if refuses != too_few_alive(ctx, node, request):
            return f"{'refuses' if refuses else 'accepts'} level {request.level} with {sorted(node.dead)} believed dead"
        if refuses:
            return None
        forwards = Forwarded in map(type, map(_message, turn.sends))
        if forwards != (not reads and node.config.conflict != "lww" and ctx.id not in replicas):
            return f"{'forwards' if forwards else 'coordinates'} a write of {request.key}, which it should not"
        if forwards or (work := node.rounds.get(node.last_round)) is None:  # a single replica is done at once
            return None
        needs = required.per_zone(request.level, replicas, node.zones, ctx.id)
        known = self.rounds[node.last_round] = _Round(work, needs, ctx.monotonic(), reads=reads)
        problem = self._asked(ctx, known) if reads else self._stand_ins(ctx, known.work)
        return problem or self._progress(ctx, turn, node.last_round, known)

    def _asked(self, ctx: Context, known: _Round) -> str | None:
        """A read asks all replicas, or just enough: itself first, suspects last. Stand-ins are asked for suspects."""
        node, work = self.node, known.work
        asked = [each for each in work.asked if each in work.replicas]
        if node.config.read_from == "all" and not node.config.phi_threshold:
            right = len(asked) == len(work.replicas)
        else:  # a session's token may call for more
            right = self._enough(known, asked) and (work.floor > items.NEVER or not self._enough(known, asked[:-1]))
            right = right and (work.floor > items.NEVER or node.dead.isdisjoint(asked))
        away = len(node.suspects.intersection(work.replicas)) if node.config.sloppy else 0
        right = right and len(work.asked) - len(asked) == min(away, len(node.servers) - node.n)
        if not right or (ctx.id in work.replicas and asked[0] != ctx.id):
            return f"asks {', '.join(work.asked)} for a read of {work.key} at level {work.level}"
        if node.identity.joining and ctx.id in work.answers:
            return f"counts its own copy of {work.key} although it has lost its disk"
        return None

    def _stand_ins(self, ctx: Context, work: Writing) -> str | None:
        """Each suspected replica gets a stand-in of its own while there is one. Its own hint counts if it is kept."""
        node = self.node
        away = node.suspects.intersection(work.replicas) if node.config.sloppy else set()
        if not (away or work.asked or work.stand_ins or work.level == "ANY"):
            return None
        free = set(node.servers).difference(work.replicas, node.suspects) if away else set()
        chosen = set(work.asked.values())
        if not (work.asked.keys() <= away and chosen <= free and len(work.asked) == len(chosen)):
            return f"asks the stand-ins {work.asked} for {work.key}, and suspects {sorted(node.suspects)}"
        if len(chosen) < min(len(away), len(free)):
            return f"asks no stand-in for a suspected replica of {work.key}"
        mine = [replica for replica, server in work.asked.items() if server == ctx.id]
        if work.level == "ANY" and ctx.id not in work.replicas:
            mine.append(work.replicas[0])
        kept = {replica: ctx.id for replica in mine if work.key in node.hints.get(replica, ())}
        if work.stand_ins != kept or (len(kept) < len(set(mine)) and node.hinted < node.config.max_hints):
            return f"counts the stand-ins {work.stand_ins} for {work.key}, and has hints for {sorted(kept)}"
        return None

    def _speculated(self, known: _Round) -> str | None:
        """Each time ``speculate_s`` passes, an undecided read asks one more replica, and a decided one none."""
        work = known.work
        more = len(work.asked) - known.asked
        left = not set(work.replicas) <= self.node.dead.union(work.asked)
        if not self.node.config.speculate_s or (more if work.decided else more > 1 or (left and not more)):
            return f"asks {more} more replicas for {work.key} with speculate_s={self.node.config.speculate_s:g}"
        return None

    def _progress(self, ctx: Context, turn: Turn, number: int, known: _Round) -> str | None:
        """The client gets one answer, in the turn in which the level is reached."""
        node, work = self.node, known.work
        answers = [sent for _, sent in turn.sends if type(sent) in (Got, Stored)] if turn.sends else []
        if known.reads:
            problem = self._read(ctx, turn, known)
            waits = node.config.read_repair == "blocking" and work.merged is not None
            due = work.decided and (not waits or self._enough(known, work.holders))
            known.decided, known.asked = work.decided, len(work.asked)
        else:
            problem = self._written(turn, number, work, answers)
            due = known.done or self._enough(known, [*work.heard, *work.stand_ins.values()])
        if len(answers) != (due and not known.done):
            problem = f"sends {len(answers)} answers for {work.key} at level {work.level} at the wrong moment"
        known.done = due
        if number not in node.rounds:
            del self.rounds[number]
        return problem

    def _written(self, turn: Turn, number: int, work: Writing, answers: list[Any]) -> str | None:
        if answers and any((answer.item is None) != (self.node.config.conflict == "lww") for answer in answers):
            return f"acknowledges a write of {work.key} with an item that does not fit the parameter conflict"
        if number in self.node.rounds and work.done and set(work.heard) >= set(work.replicas):
            return f"keeps a write of {work.key} that every replica has acknowledged"
        if type(turn.message) is Replicated:
            for replica, server in work.asked.items():
                if (server == turn.source) != (work.stand_ins.get(replica) == turn.source):
                    return f"miscounts the stand-in {turn.source} for {replica}"
        return None

    def _read(self, ctx: Context, turn: Turn, known: _Round) -> str | None:
        """Read repair reaches the replicas that differ, and no others. A session gets nothing older than its token."""
        work: Reading = known.work
        config = self.node.config
        if len(set(work.asked)) < len(work.asked) or len(set(work.holders)) < len(work.holders):
            return f"counts a server twice in a read of {work.key}"
        judged: Collection[str] = ()
        if work.decided and not known.decided:
            judged = work.answers
            forgotten = work.missed and config.clock != "lamport" and ctx.wall() - work.floor.time > config.grace
            if items.newest(work.merged) < work.floor and not forgotten:
                return f"reads a version of {work.key} that is older than the session's token"
        elif work.decided and type(turn.message) is Answer and turn.source is not None:
            judged = () if turn.source in work.refetched and not turn.message.full else (turn.source,)
        due, repaired = set(), set()
        for each in judged:
            stale = each in work.replicas and _differs(work.answers[each], work.merged)
            if stale and each != ctx.id and config.read_repair != "none" and work.merged is not None:
                due.add(each)
        for to, sent in turn.sends:
            if type(sent) is Replicate:
                repaired.add(to)
        return None if repaired == due else f"repairs {work.key} on {sorted(repaired)} instead of {sorted(due)}"

    def _expired(self, ctx: Context, turn: Turn) -> str | None:
        """The client hears of a failure, and each replica that has missed a write gets a stand-in or a hint."""
        node, config = self.node, self.node.config
        if turn.sends and not config.sloppy and any(type(sent) is Replicate for _, sent in turn.sends):
            return "asks a stand-in although sloppy=false"
        over, latest = [], ctx.monotonic() - config.request_timeout
        for number, known in self.rounds.items():
            if number not in node.rounds:
                over.append(number)
            elif known.began > latest:
                break
            elif known.reads or not config.sloppy:
                return f"keeps an operation on {known.work.key} after request_timeout_s"
            else:
                known.done = known.work.done  # it got more time, and its own hint may have completed the level
        if not over and not turn.sends:
            return None
        ended = [self.rounds.pop(number) for number in over]
        failed = [known for known in ended if not known.done]
        if len(failed) != sum(type(sent) is Short for _, sent in turn.sends):
            return f"gives up {len(failed)} operations, and does not tell exactly their clients"
        for known in ended:
            work = known.work
            if known.reads:
                continue
            if config.sloppy and not known.done and not work.asked and len(node.servers) > node.n:
                return f"gives up a write of {work.key} without asking a stand-in"
            if config.hints and node.hinted < config.max_hints:
                for replica in sorted(set(work.replicas).difference(work.heard, work.stand_ins)):
                    if work.key not in node.hints.get(replica, ()):
                        return f"keeps no hint of {work.key} for a replica that has missed the write"
        return None


def too_few_alive(ctx: Context, node: Server, request: Get | Put) -> bool:
    """Whether the replicas that the detector trusts cannot reach the request's level."""
    if not node.dead or request.level == "ANY":
        return False
    replicas = node.replicas(request.key)
    alive = [node.zones[each] for each in replicas if each not in node.dead]
    needs = required.per_zone(request.level, replicas, node.zones, ctx.id)
    return any((len(alive) if zone is None else alive.count(zone)) < n for zone, n in needs.items())


def _differs(answer: Answer, item: items.Item | None) -> bool:
    return answer.item != item if answer.full else answer.digest != items.digest(item)
