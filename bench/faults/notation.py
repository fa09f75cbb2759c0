"""Reads and writes faults as people type them on the command line: ``crash leader at 5s for 2s``."""

import difflib
from collections.abc import Sequence
from typing import Any

from ..errors import UsageError, unknown_name
from ..units import exact_duration
from .forms import FORMS, Form, usage
from .spec import (
    AnyFault,
    Crash,
    Membership,
    is_lasting,
    length_of,
    tag_of,
)
from .targets import SHAPES
from .values import (
    START,
    TIME,
    format_links,
    parse_links,
)

_REPEAT = {"every": ("every", TIME), "until": ("until", START)}
_OWN_SIDES = "To choose the sides, write 'isolate n1' or name the links, as in 'cut n1-n3,n2-n3'"


def parse_fault(text: str) -> AnyFault:
    """Read one fault.

    Raises:
        UsageError: one sentence with the word that is wrong, what is allowed, and the nearest valid name.
    """
    fault, every, _ = parse_repeated(text)
    if every is not None:
        raise UsageError(f"fault {text!r} repeats, so it is several faults: read it with parse_faults")
    return fault


def parse_repeated(text: str) -> tuple[AnyFault, int | None, int | None]:
    """The first occurrence of a fault, and the ns after its ``every`` and ``until``; None for one that it lacks.

    Raises:
        UsageError: as from :func:`parse_fault`.
    """
    words = _words(text)
    if not words:
        raise UsageError("the fault is empty: write for example 'crash leader at 5s for 2s'")
    kind, rest = words[0], words[1:]
    if kind in SHAPES:
        kind, rest = "partition", words
    if kind not in FORMS:
        raise unknown_name("fault", kind, FORMS)
    form = FORMS[kind]
    values: dict[str, Any] = {}
    for name in form.words:
        if not rest or _begins_with_keyword(rest, form) or (rest[0] in _REPEAT and name in form.optional):
            if name in form.optional:
                continue
            raise UsageError(f"fault {text!r} names no {name}: write '{usage(kind)}'")
        word, rest = rest[0], rest[1:]
        if name == "shape" and word not in SHAPES:
            raise UsageError(f"{unknown_name('partition', word, SHAPES)}. {_OWN_SIDES}")
        values[name] = parse_links(word) if name == "links" else word
    _read_keywords(text, kind, form, rest, values)
    for keyword, (name, _) in form.keywords.items():
        if name not in values and name not in form.optional:
            raise UsageError(f"fault {text!r} lacks {keyword!r}: write '{usage(kind)}'")
    if kind == "ramp" and not values.keys() & form.optional.keys():
        raise UsageError(f"fault {text!r} lacks 'to' or 'from': write '{usage(kind)}'")
    every, until = values.pop("every", None), values.pop("until", None)
    fault: AnyFault = form.make(**{**form.optional, **form.fixed, **values})
    _check_repeat(text, fault, every, until)
    return fault, every, until


def _begins_with_keyword(words: Sequence[str], form: Form) -> bool:
    """``clients`` is also a target, and is the keyword only before one of its values."""
    if words[0] == "clients" and {"connected", "random", "all"}.isdisjoint(words[1:2]):
        return False
    return words[0] in form.keywords


def can_repeat(fault: AnyFault) -> bool:
    """Whether ``every`` applies. Of the lasting faults it does only to a crash, which takes one node after another."""
    return isinstance(fault, Crash) or not is_lasting(fault)


def _check_repeat(text: str, fault: AnyFault, every: int | None, until: int | None) -> None:
    if every is None:
        if until is not None:
            raise UsageError(f"fault {text!r}: 'until' ends the repetitions of 'every': for one fault, write 'for'")
    elif not can_repeat(fault):
        raise UsageError(
            f"fault {text!r} lacks 'for': a fault that lasts until the load ends cannot repeat"
        )
    elif every < max(1, length := length_of(fault)):
        least = f"at least the {exact_duration(length)} that the fault lasts" if length else "above 0"
        raise UsageError(f"fault {text!r}: every {exact_duration(every)} is out of range: {least}")
    elif until is not None and until <= fault.at:
        first = exact_duration(fault.at)
        raise UsageError(f"fault {text!r}: until {exact_duration(until)} is out of range: after the start, {first}")


def _read_keywords(text: str, kind: str, form: Form, words: list[str], values: dict[str, Any]) -> None:
    keywords = {**form.keywords, **_REPEAT}
    while words:
        keyword, words = words[0], words[1:]
        if keyword not in keywords:
            if difflib.get_close_matches(keyword, ["every"]):
                raise UsageError(f"fault {text!r}: {keyword!r} is not understood: did you mean 'every'?")
            close = difflib.get_close_matches(keyword, form.keywords, n=1, cutoff=0.5)
            hint = f"did you mean {close[0]!r}, as in" if close else "write"
            raise UsageError(f"fault {text!r}: {keyword!r} is not understood: {hint} '{usage(kind)}'")
        name, value = keywords[keyword]
        if name in values:
            raise UsageError(f"fault {text!r} says {keyword!r} twice: write '{usage(kind)}'")
        if not words or words[0] in keywords:
            raise UsageError(f"fault {text!r}: {keyword!r} lacks its value: write '{usage(kind)}'")
        try:
            values[name] = value.parse(words[0])
        except UsageError as error:
            raise UsageError(f"fault {text!r}: {keyword!r} is wrong: {error}") from None
        words = words[1:]


def _words(text: str) -> list[str]:
    """Split at white space outside parentheses."""
    words, depth, current = [], 0, ""
    for char in text:
        depth += (char == "(") - (char == ")")
        if char.isspace() and depth <= 0:
            if current:
                words.append(current)
            current = ""
        else:
            current += char
    return [*words, current] if current else words


def format_fault(fault: AnyFault) -> str:
    """The notation of a fault; :func:`parse_fault` reads it back exactly (but for an ``Empirical`` latency)."""
    kind = fault.action if isinstance(fault, Membership) else tag_of(fault)
    form = FORMS[kind]
    parts = [kind]
    for name in form.words:
        value = getattr(fault, name)
        if name not in form.optional or value != form.optional[name]:
            parts.append(format_links(value) if name == "links" else value)
    for keyword, (name, how) in form.keywords.items():
        value = getattr(fault, name)
        if name not in form.optional or value != form.optional[name]:
            parts += [keyword, how.format(value)]
    return " ".join(parts)
