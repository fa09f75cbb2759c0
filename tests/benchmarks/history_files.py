"""Long valid histories, written as Jepsen writes them: JSON lines or EDN, with a nemesis and some errors."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path
from typing import Any

import numpy as np

from bench.history import history as registers
from bench.history import transactions
from tests.bench.checkers.histories import columnar
from tests.bench.checkers.transactions.large import large

Event = dict[str, Any]
NEMESIS_EVERY = 5_000
"""Lines."""
BLOCK = 10_000
"""Operations."""


def register(count: int, *, independent: bool = False) -> Iterator[Event]:
    """Reads and writes of unique values by 100 clients, with a key per 1,000 operations; 1% time out.

    With ``independent``, every value is ``[key value]``. Otherwise the key is a field.
    """
    history = columnar(count, 100, max(1, count // 1000))
    function, key, argument = history.function.tolist(), history.key.tolist(), history.argument.tolist()
    result, outcome = history.result.tolist(), history.outcome.tolist()
    ended = np.where(history.outcome == registers.OK, history.completed, history.invoked + 1)

    def fields(row: int, begins: bool) -> Event:
        reads = function[row] == registers.READ
        value = argument[row] if not reads else None if begins or result[row] < 0 else result[row]
        told = {"value": [key[row], value]} if independent else {"key": key[row], "value": value}
        return {"f": "read" if reads else "write", **told}

    return _events(history.invoked, ended, outcome, fields)


def list_append(count: int) -> Iterator[Event]:
    """Transactions of one to four steps by 50 clients; a key is replaced after 32 appends."""
    history = large(count)
    first, kind, key, value = (each.tolist() for each in (history.first, history.kind, history.key, history.value))

    def step(at: int, begins: bool) -> list[Any]:
        if kind[at] == transactions.APPEND:
            return ["append", key[at], value[at]]
        return ["r", key[at], None if begins else history.elements[history.start[at] : history.end[at]].tolist()]

    def fields(row: int, begins: bool) -> Event:
        return {"f": "txn", "value": [step(at, begins) for at in range(first[row], first[row + 1])]}

    return _events(history.invoked * 10_000, history.completed * 10_000, history.outcome.tolist(), fields)


HISTORIES: dict[str, Callable[[int], Iterator[Event]]] = {
    "register": register,
    "independent": partial(register, independent=True),
    "list-append": list_append,
}


def _events(invoked: Any, ended: Any, outcome: list[int], fields: Callable[[int, bool], Event]) -> Iterator[Event]:
    """Invocations and answers by time. A process that timed out is never used again."""
    count, times = len(invoked), np.concatenate((invoked, ended))
    times -= times.min()
    order = np.argsort(times, kind="stable")
    idle: list[int] = []
    busy: dict[int, int] = {}
    fresh = index = 0
    for place, time in zip(order.tolist(), times[order].tolist(), strict=True):
        row, begins = place % count, place < count
        if index % NEMESIS_EVERY == NEMESIS_EVERY - 1:
            yield {"index": index, "time": time, "type": "info", "process": "nemesis", "f": "kill", "value": "n1"}
            index += 1
        if begins and not idle:
            idle.append(fresh)
            fresh += 1
        process = busy.setdefault(row, idle.pop()) if begins else busy.pop(row)
        kind = "invoke" if begins else registers.OUTCOMES[outcome[row]]
        event = {"index": index, "time": time, "type": kind, "process": process, **fields(row, kind != "ok")}
        yield event | {"error": "timeout"} if kind == "info" else event
        index += 1
        if kind in ("ok", "fail"):
            idle.append(process)


def edn(value: Any) -> str:
    """The value as Clojure prints it; text becomes a keyword."""
    if isinstance(value, dict):
        return "{" + ", ".join([f":{name} {edn(each)}" for name, each in value.items()]) + "}"
    if isinstance(value, list):
        return "[" + " ".join([str(each) if type(each) is int else edn(each) for each in value]) + "]"
    return "nil" if value is None else f":{value}" if isinstance(value, str) else str(value).lower()


def write(path: Path, name: str, count: int) -> None:
    """Write one of :data:`HISTORIES` in the format that the suffix names. The file appears only when it is complete.

    Formatting a million operations would take longer than checking them. So a long history is copies of one of
    :data:`BLOCK` operations, one after the other, each with its number in front of all numbers in it.
    """
    events = list(HISTORIES[name](min(count, BLOCK)))
    digits = {field: max(_digits(event.get(field)) for event in events) for field in events[0]}
    text = edn if path.suffix == ".edn" else json.dumps
    lines = [text({field: _marked(each, digits.get(field, 0)) for field, each in event.items()}) for event in events]
    block = re.sub(r'[:"](@\d+)"?', r"\1", "\n".join(lines) + "\n")
    unfinished = path.with_name(f"{path.name}.part")
    with unfinished.open("w") as file:
        file.writelines(block.replace("@", str(copy + 1)) for copy in range(-(-count // BLOCK)))
    unfinished.replace(path)


def _digits(value: Any) -> int:
    return max(map(_digits, value), default=0) if type(value) is list else len(str(value)) * (type(value) is int)


def _marked(value: Any, digits: int) -> Any:
    if type(value) is list:
        return [_marked(each, digits) for each in value]
    return f"@{value:0{digits}}" if type(value) is int else value
