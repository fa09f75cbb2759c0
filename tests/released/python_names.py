"""The facts of Python names. A subject is ``module:name`` or ``module:Class.method``."""

from __future__ import annotations

import enum
import inspect
import pkgutil
import re
import typing
from collections.abc import Collection
from typing import Any

import msgspec

import bench
from bench import reference
from tests.released.snapshot import Facts

NEVER_CONSTRUCTED = ("Cluster", "Member", "Trials", "Adapter", "Links", "Distribution", "Input")
"""Users only receive instances of these classes, so their constructors may change."""


def documented() -> set[str]:
    """The names that a new release promises: those that ``bench`` exports, and the headings of the reference."""
    found = {f"bench:{name}" for name in bench.__all__}
    pages = reference.pages()
    for page in reference.PAGES:
        for section in pages[f"{page}.md"].split("\n## `")[1:]:
            module = section.partition("`")[0]
            found |= {f"{module}:{name}" for name in re.findall(r"^###+ `(?:class )?([\w.]+)", section, re.MULTILINE)}
    return found


def python(subjects: Collection[str]) -> Facts:
    found = {}
    for subject in subjects:
        try:
            value = pkgutil.resolve_name(subject)
        except (ImportError, AttributeError):
            continue  # The comparison reports it as gone.
        found[subject] = _facts(value)
    return found


def _facts(value: Any) -> set[str]:
    if typing.get_origin(value) is not None:
        return set()  # A type alias is spelled differently by each version of Python.
    if inspect.isclass(value):
        return _class(value)
    if callable(value):
        return {"callable", *_arguments(value)}
    if inspect.isdatadescriptor(value):
        return set()
    if isinstance(value, dict):
        return {f"[{key}]" for key in value}
    return {f"is {_text(value)}"} if isinstance(value, int | float | str | tuple) else set()


def _class(cls: type) -> set[str]:
    own = [each for each in cls.__mro__ if each.__module__.partition(".")[0] in ("bench", "protocols")]
    facts = {f"extends {base.__name__}" for base in cls.__mro__[1:] if base in own or issubclass(base, Exception)}
    constructor_of_python = not own or issubclass(cls, enum.Enum) or typing.Protocol in cls.__bases__
    if not constructor_of_python and cls.__name__ not in NEVER_CONSTRUCTED:
        facts |= _arguments(cls)
    members = {name for each in own for name in (*vars(each), *inspect.get_annotations(each))}
    facts |= {f".{name}" for name in members if not name.startswith("_")}
    if issubclass(cls, msgspec.Struct):  # These options decide how it is stored, and whether it can be a key.
        options = {name: getattr(cls.__struct_config__, name) for name in ("tag", "tag_field", "array_like", "frozen")}
        facts.add(" ".join(["struct", *(f"{name}={value!r}" for name, value in options.items() if value)]))
    return {"class", *facts}


def _arguments(function: Any) -> set[str]:
    try:
        parameters = inspect.signature(function).parameters.values()
    except ValueError:  # Exceptions inherit a constructor without a signature.
        return set()
    facts, positional = set(), []
    for each in parameters:
        if each.name == "self":
            continue
        if each.kind in (each.VAR_POSITIONAL, each.VAR_KEYWORD):
            facts.add("*args" if each.kind is each.VAR_POSITIONAL else "**keywords")
            continue
        if each.kind is not each.KEYWORD_ONLY:
            positional.append(each.name + "/" * (each.kind is each.POSITIONAL_ONLY))
        if each.default is each.empty:
            facts.add(f"requires {each.name}")
        else:
            facts.add(f"{each.name}={_text(each.default)}")
    if positional:
        facts.add(" ".join(["positional", *positional]))
    return facts


def _text(value: Any) -> str:
    """A text that is the same in every process."""
    if inspect.isfunction(value) or inspect.isclass(value):
        return "<lambda>" if value.__name__ == "<lambda>" else f"<{value.__qualname__}>"
    return re.sub(r" at 0x[0-9a-f]+", "", repr(value))
