"""From what a form sent to the inputs of a question, none of which can name a file of this machine.

The readers of durations, networks and clock offsets take a value for a file if it exists, has a suffix or has a slash,
and some first strip it or cut it at ``#`` or ``@``. Instead of predicting that, two rules leave them nothing to find:

- A typed value consists of the characters in :data:`TYPED`, where a slash can only follow a letter or a digit, as in
  ``10/day`` or ``us-east/eu:80ms``. So neither it nor a piece of it is an absolute path or contains ``../``.
- It is read in a new folder that holds the uploads and nothing else, within a second one that is private too
  (:mod:`.jobs`). So a relative name, ``.`` and ``..`` lead to nothing but what the same form sent.

Both hold for every input, whatever its kind.
"""

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass, field
from typing import Any

import msgspec

from ...errors import unknown_name
from ...support.limits import MIB
from ...support.literal import one_line
from ..questions.question import Question
from ..questions.safety import BUDGET
from .bounds import Bounds
from .fields import Field, fields_of

TYPED = re.compile(r"(?:[^\W_]/?|[ _.,:;+\-%()<>=±\N{MINUS SIGN}])*")
_FILE_NAME = re.compile(r"[\w/.-]*\w\.[a-z]{2,}")
"""No guard: "there is no file gc.log" would puzzle a user who has one."""
_SECONDS = re.compile(r"[0-9]*\.?[0-9]+ ?s?")
LONGEST_NAME = 50
"""Characters of a stored upload's name. At four bytes each, they fit into a file name."""


class Measurement(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A file that was uploaded, or a text that was pasted.

    Attributes:
        data: its content, which is Base64 in JSON.
        name: of the file on the user's machine; empty for a pasted text.
        part, over: the ``#PART`` and ``@TIME`` of a file of durations.
    """

    data: bytes
    name: str = ""
    part: str = ""
    over: str = ""


class Sent(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The body of a request, by the names of the inputs. One that is absent or empty has its default.

    Among the values, :data:`~bench.advisor.questions.safety.BUDGET` is the option of that name.
    """

    values: dict[str, str] = {}
    files: dict[str, Measurement] = {}


class Wrong(Exception):
    """Inputs are invalid. ``messages`` has a sentence for each, and under the empty name one on the whole form."""

    def __init__(self, messages: Mapping[str, str]) -> None:
        super().__init__("; ".join(messages.values()))
        self.messages = dict(messages)


@dataclass
class Submission:
    """What a question is started with.

    Attributes:
        question: its name.
        typed: (input, value) pairs, in which a measurement is the name of one of ``files``.
        files: the contents by the names under which they are stored.
        words: the inputs as a user types them in a shell.
        notes: which files these need.
        reads: the names of ``files``, if these are only to be read: for the question's form, or for a review.
        budget_s: the value of ``--budget``; None for its default.
    """

    question: str
    typed: list[tuple[str, str]] = field(default_factory=list)
    files: dict[str, bytes] = field(default_factory=dict)
    words: list[str] = field(default_factory=list)
    notes: list[str] = field(default_factory=list)
    reads: list[str] = field(default_factory=list)
    budget_s: float | None = None

    @property
    def command(self) -> str:
        """The command that gives the same answer."""
        return " ".join(filter(None, ["bench ask", self.question, *self.reads, *self.words]))


def accept(question: Question[Any], sent: Sent, bounds: Bounds) -> Submission:
    """The declared inputs of a question, checked for their size and characters. Their meaning is checked by the run.

    Raises:
        Wrong: an input is not declared, is too large, or could be a path.
    """
    fields = {each.name: each for each in fields_of(question)}
    if stray := [
        name for name in (*(each for each in sent.values if each != BUDGET), *sent.files) if name not in fields
    ]:
        raise Wrong({"": str(unknown_name("input", stray[0][:LONGEST_NAME], fields))})
    found = Submission(question.name)
    wrong: dict[str, str] = {}
    for name, each in fields.items():
        try:
            value = shown = _typed(each, sent.values.get(name, ""), bounds)
            if each.pasted and _FILE_NAME.fullmatch(value):
                raise _invalid(each, value)
            if name in sent.files:
                if value:
                    raise Wrong({name: f"{name} has both a value and a measurement: remove one of them"})
                value, shown = _measured(each, sent.files[name], found, bounds)
        except Wrong as error:
            wrong |= error.messages
            continue
        if value:
            found.typed.append((name, value))
            found.words.append(f"{name}={shlex.quote(shown)}")
    if budget := sent.values.get(BUDGET, "").strip():
        found.budget_s = float(budget.removesuffix("s")) if _SECONDS.fullmatch(budget) else 0.0
        found.words.append(f"{BUDGET} {found.budget_s:g}")
        if not 0 < found.budget_s <= bounds.budget_s:
            wrong[BUDGET] = f"budget {budget[:80]!r} is invalid: write seconds, above 0 and at most {bounds.budget_s:g}"
    if wrong:
        raise Wrong(wrong)
    return found


def _typed(each: Field, text: str, bounds: Bounds) -> str:
    if len(text) > bounds.characters:
        raise Wrong({each.name: f"{each.name} has {len(text):,} characters: at most {bounds.characters:,} are allowed"})
    text = re.sub(r"(?<=\w) */ *(?=\w)", "/", " ".join(text.split())).replace("+/-", "±")
    if not TYPED.fullmatch(text):
        raise _invalid(each, text)
    return text


def _invalid(each: Field, text: str) -> Wrong:
    wanted = each.hint or f"one of {', '.join(each.options)}"
    files = ". A form reads no file by its name: paste or upload it" * bool(each.pasted)
    return Wrong({each.name: f"{each.name} {text[:80]!r} is invalid: write {wanted}{files}"})


def _measured(each: Field, given: Measurement, found: Submission, bounds: Bounds) -> tuple[str, str]:
    """Add the file to the submission, and return the input's value here and in the user's shell."""
    if not each.pasted or ((given.part or given.over) and not each.selects):
        raise Wrong({each.name: f"{each.name} takes no such measurement: type its value"})
    if len(given.data) > bounds.file_bytes:
        raise Wrong({each.name: too_large(bounds)})
    own = one_line(re.split(r"[/\\]", given.name)[-1])[-255:]
    stored = stored_name(own) if own else f"{each.name}.txt"
    while stored in found.files:
        own, stored = "", f"{each.name}-{stored}"
    found.files[stored] = given.data
    if not given.name:
        found.notes.append(f"Save the text that you pasted for {each.name} as {stored}.")
    elif not own:
        found.notes.append(f"Save the file that you chose for {each.name} as {stored}.")
    part, over = given.part.strip(), given.over.strip()
    for text in (part, over):  # a column may be called "pause [ms]", and a label has quotes
        if len(text) > bounds.characters or not TYPED.fullmatch(re.sub(r'[][{}"]', "_", text)):
            wanted = "name a column or a metric, and how long the measurement ran, as in 24h"
            raise Wrong({each.name: f"{each.name} {text[:80]!r} is invalid: {wanted}"})
    suffix = f"#{part}" * bool(part) + f"@{over}" * bool(over)
    return stored + suffix, (own or stored) + suffix


def stored_name(name: str) -> str:
    """A name of words and single dots, which begins with a letter and has a suffix.

    No reader takes it for a value, such as ``5s`` or ``lan``, and no library for its settings, as ``matplotlibrc``.
    """
    words = re.findall(r"[\w-]+", re.sub(r"[^\w.-]+", "-", name[-LONGEST_NAME:])) or ["file"]
    plain = ".".join(words if len(words) > 1 else [*words, "txt"])
    return plain if plain[0].isalpha() else f"file-{plain}"


def too_large(bounds: Bounds) -> str:
    """The message for a measurement beyond the limit."""
    return (
        f"a measurement may have {bounds.file_bytes / MIB:g} MiB, and the form {bounds.request_bytes / MIB:g} MiB as "
        "it is sent: compress the file with gzip, or use bench ask in a terminal"
    )
