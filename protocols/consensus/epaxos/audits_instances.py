"""The audit of how an EPaxos replica treats each instance, as its acceptor and as its leader or recoverer.

Quorums are counted from the messages that the replica has received, and sized without the protocol's arithmetic.
"""

from __future__ import annotations

from collections.abc import Collection
from typing import Any

from ...audit import Turn, is_majority
from ...node import SECOND, Context
from ...requests import Read
from ..clients import Submit
from .messages import (
    Accept,
    AcceptOK,
    Bundle,
    Commit,
    Gone,
    Id,
    Instance,
    PreAccept,
    PreAcceptOK,
    Prepare,
    PrepareOK,
    Status,
    Validate,
    ValidateOK,
)
from .replica import FORGOTTEN, UNKNOWN, Replica

ANSWERS: dict[type, type] = {PreAccept: PreAcceptOK, Accept: AcceptOK, Prepare: PrepareOK, Validate: ValidateOK}
Said = list[tuple[str, Any]]


def parts_of(message: Any) -> tuple[Any, ...]:
    """The messages that share this one, or itself."""
    return message.parts if type(message) is Bundle else () if message is None else (message,)


def _fast(n: int) -> int:
    """The fast path may do without e replicas where n >= 2e + f - 1, and never without half of them."""
    return n - max(e for e in range(n) if 2 * e < n and n >= 2 * e + (n - 1) // 2 - 1)


class Story:
    """What a replica has heard and said about one instance that it has not committed.

    Attributes:
        answers: (type, ballot) -> sender -> its answer, in the order of arrival.
        said: the (type, ballot) of what the replica has asked of others.
        granted: when the replica last gave a ballot its time, in ns.
    """

    __slots__ = ("answers", "granted", "said")

    def __init__(self) -> None:
        self.answers: dict[tuple[type, int], dict[str, Any]] = {}
        self.said: set[tuple[type, int]] = set()
        self.granted: int | None = None

    def of(self, kind: type, ballot: int) -> dict[str, Any]:
        """The answers of that type in that ballot."""
        return self.answers.setdefault((kind, ballot), {})


class Instances:
    """Promises are kept, each step follows the answers of its quorum, and what is open is watched."""

    def __init__(self, node: Replica) -> None:
        self.node = node
        self.fast = _fast(node.n)
        self.before: dict[Id, Instance] = {}
        self.stories: dict[Id, Story] = {}
        self.forgotten = node.forgotten
        self.execution: object = None  # a boot or a state transfer replaces it
        self.outbox: object = None
        self.read: dict[str, int] = {}  # how much of the outbox was seen
        self.proposed = 0

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        """Judge the instances that the turn spoke of against what the previous turn left."""
        node = self.node
        if node.silent or node.n == 1:  # a single replica has nobody to tell what it does
            return None
        heard: dict[Id, list[Any]] = {}
        said = self._said()
        for part in parts_of(turn.message):
            if hasattr(part, "instance"):
                heard.setdefault(part.instance, []).append(part)
                self._note(turn.source or "", part)
        problem = self._resumed(ctx) if node.execution is not self.execution else None
        gone = said.pop(None, [])
        if type(turn.message) is Submit and said and len(node.proposed) == self.proposed:
            problem = "proposes a command again that is under way"
        touched = [*heard, *(each for each in said if each is not None and each not in heard)]
        for instance in touched:
            told = said.get(instance, [])
            wrong = self._judge(ctx, turn, instance, heard.get(instance, []), told, gone)
            problem = problem or (wrong and f"{wrong} (instance {instance})")
        for instance in touched:
            known = node.instances.get(instance)
            if known is not None:
                self.before[instance] = known
                if known.status is Status.COMMITTED:
                    self.stories.pop(instance, None)
        if node.forgotten is not self.forgotten:
            for place, last in enumerate(node.forgotten):
                for number in range(self.forgotten[place] + 1, last + 1):
                    self.before.pop((place, number), None)
        self.forgotten, self.proposed = node.forgotten, len(node.proposed)
        return problem

    # --- what happened in the turn ------------------------------------------------------------------------------------

    def _said(self) -> dict[Id | None, Said]:
        """What the turn has added to the outbox, by instance."""
        if self.node.outbox is not self.outbox:
            self.outbox, self.read = self.node.outbox, {}
        said: dict[Id | None, Said] = {}
        for to, messages in self.node.outbox.items():
            for message in messages[self.read.get(to, 0) :]:
                said.setdefault(getattr(message, "instance", None), []).append((to, message))
            self.read[to] = len(messages)
        return said

    def _was(self, instance: Id) -> Instance:
        return self.before.get(instance, FORGOTTEN if instance[1] <= self.forgotten[instance[0]] else UNKNOWN)

    def _story(self, instance: Id) -> Story:
        if instance not in self.stories:
            self.stories[instance] = Story()
        return self.stories[instance]

    def _note(self, source: str, part: Any) -> None:
        kind = type(part)
        if kind in ANSWERS.values() and self._was(part.instance).status is not Status.COMMITTED:
            answers = self._story(part.instance).of(kind, getattr(part, "ballot", 0))
            if kind is ValidateOK and source in answers:
                # A duplicated question may be answered differently. Only what both answers say was surely considered.
                both = tuple(each for each in part.objections if each in answers[source].objections)
                part = ValidateOK(part.instance, part.ballot, both)
            answers[source] = part

    def _resumed(self, ctx: Context) -> str | None:
        """After a boot or a state transfer, any instance may have changed, and all attempts begin anew."""
        node, problem = self.node, None
        for instance, known in node.instances.items():
            was = self.before.get(instance, UNKNOWN)
            if known is not was and ctx.read(f"instance:{instance[0]}.{instance[1]}") != known:
                problem = f"does not have instance {instance} on disk"
            wrong = self._state(instance, was, known)
            problem = problem or (wrong and f"{wrong} (instance {instance})")
        self.execution, self.stories = node.execution, {}
        self.before = dict(node.instances)
        return problem

    # --- the rules ----------------------------------------------------------------------------------------------------

    def _judge(self, ctx: Context, turn: Turn, instance: Id, heard: list[Any], told: Said, gone: Said) -> str | None:
        was, known = self._was(instance), self.node.instances.get(instance)
        if len(heard) == 1 and type(heard[0]) in ANSWERS:
            answers = [message for to, message in (*told, *gone) if to == turn.source]
            if problem := self._answered(ctx, turn, heard[0], was, answers):
                return problem
        if known is None:
            return None
        if problem := self._state(instance, was, known):
            return problem
        if was.status is Status.COMMITTED:
            return None
        if known.status is Status.COMMITTED:
            learned = any(type(part) is Commit for part in heard)
            return None if learned else self._decided(ctx, instance, known)
        steps: list[Any] = []  # a broadcast is one object that stands there once per recipient
        for _, message in told:
            if type(message) in ANSWERS and not any(each is message for each in steps):
                steps.append(message)
        for message in steps:
            if problem := self._step(ctx, turn, message, was, {to for to, each in told if each is message}):
                return problem
        if any(type(message) in (Prepare, PrepareOK, AcceptOK) for _, message in told):
            self._story(instance).granted = ctx.monotonic()
        return self._stalled(ctx, instance)

    def _state(self, instance: Id, was: Instance, known: Instance) -> str | None:
        node = self.node
        if was.command is not None and known.command != was.command:
            return "has lost the command"
        if known.status is not Status.COMMITTED:
            if known.ballot < was.ballot or known.status < was.status:
                return "has taken back a promise or a vote"
            return None if instance in node.open and node.looking else "does not watch an open instance"
        if was.status is Status.COMMITTED and known is not was:
            return "has rewritten a decision"
        if instance in node.open or instance in node.attempts or instance in node.waiting:
            return "goes on with an instance that is committed"
        if any(map(int.__gt__, known.deps, node.highest)):
            return "does not watch all dependencies of a decision"
        return None

    def _answered(self, ctx: Context, turn: Turn, asked: Any, was: Instance, answers: list[Any]) -> str | None:
        """An acceptor answers exactly what its promise allows, and reports a decision instead."""
        kind = type(asked)
        if was.status is Status.COMMITTED:
            allowed = False
            if not any(type(each) in (Commit, Gone) for each in answers):
                return f"does not tell {turn.source} of its decision"
        elif kind is PreAccept:
            allowed = was.ballot == 0 and was.status < Status.ACCEPTED
        elif asked.ballot == was.ballot:
            allowed = kind is not Prepare
        else:
            allowed = asked.ballot > was.ballot and kind is not Validate
        answer = next((each for each in answers if type(each) is ANSWERS[kind]), None)
        if (answer is not None) != allowed:
            return f"{'ignores' if allowed else 'answers'} a {kind.__name__} after promising ballot {was.ballot}"
        if type(answer) is PreAcceptOK and was.status is Status.PREACCEPTED and answer.deps != was.deps:
            return "pre-accepts twice with different dependencies"
        if type(answer) is ValidateOK and parts_of(turn.message)[-1] is asked:
            return self._objected(asked, {each.instance for each in answer.objections})
        return None

    def _objected(self, asked: Validate, named: set[Id]) -> str | None:
        """Objections are the interfering instances without a dependency either way, and executed ones beyond."""
        node, request, (place, number) = self.node, asked.command.request, asked.instance
        if request is None:
            return None
        conflicts: set[Id] = set()
        executed: set[Id] = set()
        for other in node.interference.same_key(asked.command):
            theirs = node.instances[other]
            deps = theirs.initial if theirs.status is not Status.COMMITTED else () if theirs.noop else theirs.deps
            reads = type(request) is Read and theirs.command is not None and type(theirs.command.request) is Read
            if deps and deps[place] < number and not reads:
                conflicts.add(other)
        if request.key in node.execution.keys:
            executed.update(enumerate(node.execution.keys[request.key].last[type(request) is not Read]))
        expected = {each for each in conflicts | executed if each[1] > asked.deps[each[0]] and each != asked.instance}
        return None if named == expected else f"objects with {sorted(named)}, and not with {sorted(expected)}"

    def _decided(self, ctx: Context, instance: Id, known: Instance) -> str | None:
        story = self._story(instance)
        if is_majority(ctx, {ctx.id, *story.of(AcceptOK, known.accepted)}):
            return None
        agreeing = [each for each in story.of(PreAcceptOK, 0).values() if each.deps == known.deps]
        if len(agreeing) + 1 >= self.fast and known.ballot == 0 and known.deps == known.initial:
            return None
        return "commits without a quorum of answers in its ballot"

    def _stalled(self, ctx: Context, instance: Id) -> str | None:
        attempt = self.node.attempts.get(instance)
        if attempt is None or attempt.stage == "wait":
            return None
        needed = {"pre-accept": self.fast, "validate": len(attempt.quorum)}.get(attempt.stage)
        if is_majority(ctx, attempt.replies) if needed is None else len(attempt.replies) >= needed:
            return f"stays in the stage {attempt.stage} with all the answers that it needs"
        return None

    def _step(self, ctx: Context, turn: Turn, message: Any, was: Instance, to: Collection[str]) -> str | None:
        node, kind, ballot = self.node, type(message), getattr(message, "ballot", 0)
        story, own = self._story(message.instance), message.instance[0] == node.place
        again = (kind, ballot) in story.said
        story.said.add((kind, ballot))
        if ballot == 0:
            if not own or was.ballot > 0:
                return f"sends a {kind.__name__} in a first ballot that is over or not its own"
            return self._leads(ctx, turn, message, was, to)
        if again:
            return f"sends a second {kind.__name__} in ballot {ballot}"
        if kind is not Prepare:
            return self._recovers(ctx, message, story)
        story.of(PrepareOK, ballot)[ctx.id] = PrepareOK(message.instance, ballot, was)
        if own:
            return None if was.ballot > 0 else "recovers an instance that it still leads"
        patience = round(node.config.recovery_s * SECOND)
        if turn.timer != "look" or (story.granted is not None and ctx.monotonic() < story.granted + patience):
            return "takes an instance over before recovery_s has passed"
        return None

    def _leads(self, ctx: Context, turn: Turn, message: Any, was: Instance, to: Collection[str]) -> str | None:
        answers = self._story(message.instance).of(PreAcceptOK, 0)
        enough = is_majority(ctx, {ctx.id, *answers})
        if type(message) is PreAccept:
            thrifty = self.node.config.thrifty and was is UNKNOWN
            if turn.timer == "look" and (enough or any(name in answers for name in to)):
                return "asks again for answers that it has or does not need"
            if turn.timer == "look" or was is UNKNOWN:
                expected = self.fast - 1 if thrifty else len(ctx.bootstrap) - 1 - len(answers)
                return None if len(to) == expected else f"asks {len(to)} replicas to pre-accept, and not {expected}"
        elif was.status is not Status.ACCEPTED:
            fast = len(answers) + 1 >= self.fast
            if not (enough if turn.timer else fast):
                return f"ends phase 1 after {len(answers)} answers"
            if fast and all(each.deps == was.initial for each in answers.values()):
                return "takes the slow path although a fast quorum agrees"
        return None

    def _recovers(self, ctx: Context, message: Any, story: Story) -> str | None:
        """What a recovery proposes follows from the first majority of promises, or from a complete validation."""
        promises = [(name, each.known) for name, each in story.of(PrepareOK, message.ballot).items()]
        size = len(ctx.bootstrap) // 2 + 1
        first, leader = dict(promises[:size]), ctx.bootstrap[message.instance[0]]
        if len(first) < size:
            return f"goes on after {len(first)} promises"
        accepted = [each for each in first.values() if each.status is Status.ACCEPTED]
        agreeing = sum(each.status is Status.PREACCEPTED and each.deps == each.initial for each in first.values())
        maybe_fast = not accepted and leader not in first and agreeing + len(ctx.bootstrap) - size >= self.fast
        if maybe_fast != ((Validate, message.ballot) in story.said):
            return "does not validate exactly if the fast path may have been taken"
        if accepted:
            latest = max(accepted, key=lambda each: each.accepted)
            same = (message.command is None, message.deps) == (latest.noop, latest.deps)
            return None if same else "does not propose what was accepted in the highest ballot"
        if type(message) is Validate or not maybe_fast:
            return None
        if any(name == leader or known.status is Status.ACCEPTED for name, known in promises[size:]):
            return None  # a late promise has settled it
        answers = story.of(ValidateOK, message.ballot)
        if any(name not in answers for name in first if name != ctx.id):
            return "ends a validation before its whole quorum has answered"
        for other in (each.instance for answer in answers.values() for each in answer.objections):
            theirs = self.node._at(other)
            cleared = theirs.status is Status.COMMITTED and (
                theirs.noop or theirs.deps[message.instance[0]] >= message.instance[1]
            )
            if message.command is not None and not cleared:
                return f"proposes the command against the objection of {other}"
        return None
