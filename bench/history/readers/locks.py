"""Histories of locks: which lock a call was for, who made it, whether it was granted, and with which fencing token.

Recorders put these into columns, fields, maps or bare values. Afterwards the key is the lock, the argument is the owner
(None: the process), a refused call has failed, and a token is the extra field ``token``. Whatever had to be inferred is
said in a note.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter
from collections.abc import Hashable
from dataclasses import dataclass, field
from typing import Any, Final

from msgspec.structs import replace

from ..history import FAIL, INFO, NEVER, OK
from ..operations import MISSING, Operation
from . import names
from .answers import granted, is_error
from .decimals import whole
from .events import shown
from .text import Source

_FIELDS: Final = {
    "name": "lock lockname lockid lockkey lockpath mutex name path resourcename",
    "owner": "owner ownerid holder holderid lockowner client clientid clientname",
    "token": "token fence fencing fencetoken fencingtoken fencingnumber fencingid fenceid locktoken sequencer",
    "answer": "status result answer reply response granted acquired got gotlock obtained locked success ok released",
    "mode": "mode lockmode type locktype",
}
_ROLES: Final = {name: role for role, some in _FIELDS.items() for name in some.split()}
_SHARED: Final = frozenset({"shared", "share", "read", "readlock", "s", "r", "sh"})
_OWNER: Final = re.compile(r"(?:node|client|worker|pod|proc|process|owner|holder|host|thread|[ncpw])(?:[-_ ]\w+|\d+)")


@dataclass
class _Call:
    """An operation taken apart. ``value`` and ``told`` are its bare argument and result, whose meaning is open."""

    operation: Operation
    acquires: bool
    outcome: int
    name: Hashable = None
    owner: Hashable = None
    token: Any = None
    value: Any = None
    told: Any = None
    answers: dict[str, Any] = field(default_factory=dict)
    rest: dict[str, Any] = field(default_factory=dict)

    @property
    def client(self) -> int:
        return self.operation.process if self.operation.client is None else self.operation.client

    @property
    def holder(self) -> Hashable:
        return self.name, self.client if self.owner is None else self.owner

    @property
    def refused(self) -> bool:
        return self.outcome == FAIL or any(granted(each) is False for each in self.answers.values())


def as_locks(source: Source, operations: list[Operation]) -> list[Operation]:
    """The operations in the form that the model ``mutex`` takes; unchanged unless all are calls of locks.

    Raises:
        UsageError: a lock is shared or spelled in two ways, a token is no number, or an answer of 0 may mean either.
    """
    if not operations or not all(names.lock_function(each.function) for each in operations):
        return operations
    calls = [_taken_apart(source, each) for each in operations]
    _refuse_broken_tokens(source, calls)
    _place_results(source, calls)
    _place_values(source, calls)
    _refuse_other_spellings(source, calls)
    _complete_releases(calls)
    _complete_owners(calls)
    _refuse_exit_codes(source, calls)
    _decide(source, calls)
    return _operations(calls)


def _taken_apart(source: Source, operation: Operation) -> _Call:
    call = _Call(operation, names.lock_function(operation.function) == "acquire", operation.outcome, operation.key)
    fields = dict(operation.extra)
    bare = [operation.argument, None if operation.result is MISSING else operation.result]
    for place, value in enumerate(bare):
        if _is_map(value):
            fields, bare[place] = fields | dict(value), None
        elif type(value) is tuple and len(value) == 2 and (value[0] == call.name or (not place and call.name is None)):
            call.name, bare[place] = value
    call.value, call.told = bare[0], bare[1] if whole(bare[1]) is None else whole(bare[1])
    for name, value in fields.items():
        role = _ROLES.get(names.plain(name)) or ("name" if names.role(name)[0] == "key" else None)
        if role == "mode" and names.plain(str(value)) in _SHARED:
            words = f"its {name} is {shown(value)!r}, and only exclusive locks can be checked"
            source.refuse(operation.line, f"{words}: leave out the calls of shared locks")
        if role == "answer":
            call.answers[name] = value
        elif role == "token" and (value is None or whole(value) is not None):
            call.token = whole(value)
        elif role in ("name", "owner") and getattr(call, role) is None:
            setattr(call, role, value)
        else:
            call.rest[name] = value
    return call


def _is_map(value: Any) -> bool:
    pairs = type(value) is tuple and bool(value) and all(type(each) is tuple and len(each) == 2 for each in value)
    return pairs and all(isinstance(name, str) for name, _ in value)


def _refuse_broken_tokens(source: Source, calls: list[_Call]) -> None:
    """Random strings are no fencing tokens, and are left out. But a rounded number must not hide a violation."""
    for call in calls:
        for name, value in call.rest.items():
            if _ROLES.get(names.plain(name)) == "token" and re.fullmatch(r"\d+[.,]\d+(?:[eE]\+\d+)?", str(value)):
                source.refuse(call.operation.line, f"its {name} is {shown(value)}: a fencing token is a whole number")


def _refuse_other_spellings(source: Source, calls: list[_Call]) -> None:
    """A lock that is only released, beside one that is spelled nearly the same, is a slip of the recorder."""

    def folded(name: Hashable) -> str:
        return names.plain(unicodedata.normalize("NFKC", str(name)))

    acquired = {each.name for each in calls if each.acquires and not each.refused}
    spellings = {folded(name): name for name in acquired}
    for call in calls:
        strange = not call.acquires and call.name is not None and call.name not in acquired
        if strange and folded(call.name) in spellings:
            words = f"it releases {call.name!r}, and only {spellings[folded(call.name)]!r} is acquired"
            source.refuse(call.operation.line, f"{words}: write both in one way")


def _place_results(source: Source, calls: list[_Call]) -> None:
    """A bare result is an answer, unless grants return numbers that differ: those are fencing tokens."""
    numbers = {each.told for each in calls if each.acquires and type(each.told) is int and each.told > 0}
    tokens = len(numbers) > 1 and any(granted(each) is None for each in numbers)
    tokens = tokens and all(each.token is None for each in calls)
    if tokens:
        source.notes.append("the numbers that acquire returns are taken as fencing tokens")
    elif len(numbers) == 1 and granted(number := min(numbers)) is None:
        source.notes.append(f"acquire returns only {number}; if that is a fencing token, call the field token")
    for call in calls:
        if tokens and type(call.told) is int:
            call.token = call.told
        elif call.told is not None:
            call.answers["the result"] = call.told


def _place_values(source: Source, calls: list[_Call]) -> None:
    """A bare argument names the lock or its owner."""
    given = [each for each in calls if each.value is not None]
    if not given:
        return
    role = _role_of_values(given, any(each.name is not None for each in calls), any(each.owner for each in calls))
    for call in given:
        if role == "other":
            call.rest["value"] = call.value
        else:
            setattr(call, role, call.value)
    if role == "name" and not _is_shared(given) and len({each.value for each in given}) > 1:
        words = f"values such as {shown(given[0].value)!r} are taken as names of locks, and no two clients use the same"
        source.notes.append(f"{words}; if they name the owner or a fencing token, call the field owner or token")
    elif role == "owner" and all(type(each.value) is int and each.value != each.client for each in given):
        source.notes.append("its values are taken as owners; if they are fencing tokens, call the field token")


def _role_of_values(given: list[_Call], named: bool, owned: bool) -> str:
    uses = Counter(each.value for each in given)
    if len(uses) == len(given) and not all(each.acquires for each in given):
        return "other"  # no release repeats the value of an acquire: ids of requests
    if named:
        return "other" if owned or len(uses) == 1 else "owner"
    if owned:
        return "name"
    steady = len({(each.client, each.value) for each in given}) == len({each.client for each in given})
    if all(each.value == each.client for each in given):
        return "owner"
    if steady and all(_OWNER.fullmatch(str(each).lower()) for each in uses):
        return "owner"
    # A lock that only one client ever asks for is never refused.
    return "owner" if not _is_shared(given) and any(each.acquires and each.refused for each in given) else "name"


def _is_shared(given: list[_Call]) -> bool:
    """Whether two clients ask for the same value."""
    asked = {(each.value, each.client) for each in given if each.acquires}
    return len(asked) > len({value for value, _ in asked})


def _complete_releases(calls: list[_Call]) -> None:
    """A release that names no lock, or no owner, is for what its client acquired last."""
    held: dict[int, list[_Call]] = {}
    for call in calls:
        own = held.setdefault(call.client, [])
        if call.acquires:
            own += [] if call.refused else [call]
            continue
        place = next((row for row in reversed(range(len(own))) if call.name in (None, own[row].name)), None)
        if place is not None:
            call.name = own[place].name
            call.owner = own[place].owner if call.owner is None else call.owner
            if call.outcome == OK:
                del own[place]


def _complete_owners(calls: list[_Call]) -> None:
    """Where only answers name the owner, a call without one has the owner of its process, or of its Jepsen thread.

    After a crash, a thread of Jepsen goes on as the process whose number is higher by the number of threads.
    """
    known = {(each.client, each.owner) for each in calls if each.owner is not None}
    unnamed = [each for each in calls if each.owner is None]
    if not known or not unnamed or len(dict(known)) < len(known):
        return
    for threads in range(len({owner for _, owner in known}), min(max(each.client for each in calls), 1000) + 2):
        owners = {client % threads: owner for client, owner in known}
        if all(owners[client % threads] == owner for client, owner in known):
            for call in unnamed:
                call.owner = dict(known).get(call.client) if call.outcome == OK else owners.get(call.client % threads)
            return


def _refuse_exit_codes(source: Source, calls: list[_Call]) -> None:
    """``flock`` and ``pthread_mutex_trylock`` answer 0 for success; then every release is answered 0."""

    def zero(call: _Call) -> bool:
        return any(whole(each) == 0 for each in call.answers.values())

    releases = [each for each in calls if not each.acquires and each.answers]
    tried = {each.holder for each in calls if each.acquires and zero(each)}
    if releases and all(zero(each) and each.holder in tried for each in releases):
        words = "every release is answered 0: is 0 success, as of programs, or a refusal? Write true and false"
        source.refuse(releases[0].operation.line, words)


def _decide(source: Source, calls: list[_Call]) -> None:
    """Turn the answers into outcomes.

    An acquire with an unknown word for an answer, or with none where others have one, was granted if its owner goes on
    to release the lock, as after the same word elsewhere.
    """
    grants = [each for each in calls if each.acquires and each.outcome == OK]
    telling = {name for each in grants for name, answer in each.answers.items() if granted(answer) is not False}
    fenced = any((each.token or 0) > 0 for each in grants)
    released = _followed_by_release(calls)
    words = {answer for each in grants for answer in each.answers.values()}
    good = {answer for each in grants if id(each) in released for answer in each.answers.values()}
    unclear = []
    for call in calls:
        if call.outcome != OK:
            continue
        answers = [each for each in call.answers.values() if each is not None]
        if call.refused:
            call.outcome = FAIL
        elif any(map(is_error, answers)):
            call.outcome = INFO
        elif call.acquires and id(call) not in released and (call.token or 0) <= 0:
            blank = any(call.answers.get(name) is None for name in telling) or (fenced and not answers)
            strange = len(words) > 1 and any(_is_strange(each, call) and each not in good for each in answers)
            counts_from_zero = call is grants[0] and call.token == 0
            if (blank or strange) and not counts_from_zero:
                call.outcome = FAIL
                unclear.append(call)
    if unclear:
        answer = shown(next((each for each in unclear[0].answers.values() if not granted(each)), None))
        more = f" (and {len(unclear) - 1} more)" if len(unclear) > 1 else ""
        where = f"the acquire in line {unclear[0].operation.line}{more}"
        source.notes.append(f"{where} is taken as refused: its answer is {answer}, and no release follows")
    _drop_idle_releases(calls)


def _is_strange(answer: Any, call: _Call) -> bool:
    """Whether it is an unknown word, and not a handle, a number or the name of the owner or the lock."""
    if not isinstance(answer, str) or granted(answer) or answer in (call.owner, call.name):
        return False
    return " " in answer or not any(map(str.isdigit, answer))


def _followed_by_release(calls: list[_Call]) -> set[int]:
    """The identities of the acquires after which the next call of that owner for that lock is a successful release."""
    found, last = set(), dict[Hashable, _Call]()
    for call in calls:
        before = last.get(call.holder)
        if before is not None and before.acquires and not call.acquires and not call.refused:
            found.add(id(before))
        last[call.holder] = call
    return found


def _drop_idle_releases(calls: list[_Call]) -> None:
    """Clients unlock in a ``finally`` even after a refusal. That released nothing, unless its result says so."""
    depth: Counter[Hashable] = Counter()
    refused: dict[Hashable, bool] = {}
    for call in calls:
        results = call.answers.keys() - {"status"}
        if call.acquires:
            depth[call.holder] += call.outcome != FAIL
            refused[call.holder] = call.outcome == FAIL and call.operation.outcome == OK
        elif depth[call.holder]:
            depth[call.holder] -= call.outcome == OK
        elif refused.get(call.holder) and not any(granted(call.answers[name]) for name in results):
            call.outcome = FAIL


def _operations(calls: list[_Call]) -> list[Operation]:
    """A client gets a new process after a timeout, but what it holds stays with the process that acquired it."""
    depth: Counter[Hashable] = Counter()
    process: dict[Hashable, int] = {}
    owed: Counter[Hashable] = Counter()
    inside = set()  # acquires after which more is released than acquired: an earlier call in doubt holds the lock too
    for call in reversed(calls):
        if call.outcome == OK:
            own = call.name, call.client
            owed[own] = max(0, owed[own] + (-1 if call.acquires else 1))
            inside |= {id(call)} if owed[own] else set()
    found = []
    for call in calls:
        operation, own = call.operation, (call.name, call.client)
        if call.outcome != FAIL:
            if call.acquires and (own not in process or not (depth[own] or id(call) in inside)):
                process[own] = operation.process
            depth[own] = depth[own] + (call.outcome == OK) if call.acquires else max(0, depth[own] - 1)
        # Hazelcast answers 0 where it gives no token.
        token = call.token if call.acquires and call.outcome == OK and (call.token or 0) > 0 else None
        found.append(
            replace(
                operation, process=process.get(own, operation.process), key=call.name, argument=call.owner,
                function="acquire" if call.acquires else "release", result=MISSING if token is None else token,
                outcome=call.outcome, completed=NEVER if call.outcome == INFO else operation.completed,
                extra=(*call.rest.items(), *(() if token is None else (("token", token),))),
            )
        )  # fmt: skip
    return found
