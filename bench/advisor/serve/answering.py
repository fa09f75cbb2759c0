"""The process that answers one form. It reads an :class:`Order` from standard input and prints :class:`Event` lines.

The inputs never pass through a command line, so no value can become an option such as ``--live``.
"""

import os
import shutil
import signal
import sys
import threading
from collections.abc import Sequence
from pathlib import Path
from typing import Literal

import msgspec

from ...errors import UsageError
from ..review.findings import Review

MARK = b"event "
"""Begins the line of an event; other lines are whatever libraries and tracebacks print."""


class Order(msgspec.Struct, frozen=True):
    """What to answer.

    Attributes:
        question: its name.
        typed: (input, value) pairs.
        out: the folder of the answer, relative to the working folder so that no message has a path of this machine.
        scratch: the private folder around the working folder.
        reads: files that are only to be read: for the form of the question, or for a review if there is none.
        budget_s: the time budget; None for the default.
    """

    question: str
    typed: list[tuple[str, str]]
    out: str
    scratch: str
    reads: list[str] = []
    budget_s: float | None = None


class Filling(msgspec.Struct, frozen=True):
    """What files put into a form.

    Attributes:
        values: by input.
        measured: by input, the place among the files of the one that it takes.
        notes: what is not covered.
    """

    values: dict[str, str]
    measured: dict[str, int]
    notes: list[str]


class Event(msgspec.Struct, frozen=True, omit_defaults=True):
    """What has happened.

    Attributes:
        kind: ``read`` once the inputs are, then ``trial`` after each; the last is ``answered`` or ``wrong``.
        done, total: trials of the present batch.
        messages: of ``wrong``, by the name of the input; the empty name is for the whole form.
        review, filling: of ``answered``, if files were only read.
    """

    kind: Literal["read", "trial", "answered", "wrong"]
    done: int = 0
    total: int = 0
    messages: dict[str, str] = {}
    review: Review | None = None
    filling: Filling | None = None


def main() -> None:
    """Answer the order."""
    order = msgspec.json.decode(sys.stdin.buffer.readline(), type=Order)
    threading.Thread(target=_end_with_server, args=(order.scratch,), daemon=True).start()
    if order.reads:
        _tell(_read(order))
        return
    from ..questions import asking

    sys.argv = ["bench", "ask", order.question, *(f"{name}={value}" for name, value in order.typed)]  # the provenance
    sys.argv += [] if order.budget_s is None else ["--budget", f"{order.budget_s:g}"]
    if messages := _invalid(order.question, order.typed):
        _tell(Event("wrong", messages=messages))
        return
    _tell(Event("read"))
    try:
        asking.answer(
            order.question,
            order.typed,
            budget_s=order.budget_s,
            out=Path(order.out),
            quiet=True,
            watch=lambda done, total: _tell(Event("trial", done, total)),
        )
    except UsageError as error:  # inputs contradict each other; such a message mostly begins with one of them
        first = str(error).replace("=", " ").partition(" ")[0]
        _tell(Event("wrong", messages={first if first in dict(order.typed) else "": str(error)}))
    else:
        _tell(Event("answered"))


def _read(order: Order) -> Event:
    from ..review.filling import fill
    from ..review.judging import review

    try:
        if not order.question:
            return Event("answered", review=review(order.reads, order.typed))
        filled = fill(order.question, order.reads)
    except UsageError as error:
        return Event("wrong", messages={"": str(error)})
    values = {name: str(value) for name, value in filled.pairs if str(value) not in order.reads}
    measured = {name: order.reads.index(file) for name, file in filled.measured.items() if name not in values}
    notes = [filled.stand_in.text, *filled.notes] if filled.stand_in else filled.notes
    return Event("answered", filling=Filling(values, measured, notes))


def _invalid(question: str, typed: Sequence[tuple[str, str]]) -> dict[str, str]:
    """The message of each input that is invalid by itself, so that the form can show all of them at once."""
    from ..questions import catalog
    from ..questions.inputs import inputs_of

    declared = inputs_of(catalog.load(catalog.paths()[question]).situation)
    messages = {}
    for name, value in typed:
        try:
            declared[name].read(name, value)
        except UsageError as error:
            messages[name] = str(error)
    return messages


def _tell(event: Event) -> None:
    print("\n" + (MARK + msgspec.json.encode(event)).decode(), flush=True)


def _end_with_server(scratch: str) -> None:
    """Standard input closes when the server ends, even if it is killed and cannot stop this process itself."""
    os.read(0, 1)
    shutil.rmtree(scratch, ignore_errors=True)
    os.killpg(os.getpid(), signal.SIGKILL)


if __name__ == "__main__":
    main()
