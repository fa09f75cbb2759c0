"""A sweep or a study that a script declares in the words of a command, and that a command line can still change."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, fields, replace
from pathlib import Path
from types import ModuleType
from typing import TYPE_CHECKING, Any, TypeVar

from ..errors import UsageError

if TYPE_CHECKING:
    from ..tune import Study
    from .api import Sweep

Declared = TypeVar("Declared", "Sweep", "Study")
Asked = TypeVar("Asked")
FLAG = re.compile(r"(?<![\w-])--[a-z-]+")


@dataclass(frozen=True)
class Origin:
    """How ``Sweep.of`` or ``Study.of`` made its result.

    Attributes:
        plain: what the command builds from the script's arguments alone.
        build: takes the options of a run. It returns what the command builds when they change those arguments, and the
            options that are left to run it with.
        keywords: maps the flag of each option that the script gave to the keyword by which it did.
        given: the fields that the script's arguments set directly.
    """

    plain: Any
    build: Callable[[Any], tuple[Any, Any]]
    keywords: Mapping[str, str]
    given: Collection[str]

    def owns(self, declared: object, field: str) -> bool:
        """Whether the script set a field, as an argument or later with ``dataclasses.replace``."""
        return field in self.given or getattr(declared, field) is not getattr(self.plain, field)


@contextmanager
def rewording(keywords: Mapping[str, str]) -> Iterator[None]:
    """Make errors name a script's keywords, instead of the flags that a command would have had in their place."""
    try:
        yield
    except UsageError as error:
        error.args = (FLAG.sub(lambda flag: keywords.get(flag[0], flag[0]), str(error)),)
        raise


def in_its_words(declared: Declared, typed: Iterable[str]) -> AbstractContextManager[None]:
    """:func:`rewording` for a run of a script. The flags among the ``typed`` words were the user's, and stay."""
    keywords = declared.origin.keywords if declared.origin else {}
    given = {word.partition("=")[0] for word in typed}
    return rewording({flag: keyword for flag, keyword in keywords.items() if flag not in given})


def settled(declared: Declared, options: Asked) -> tuple[Declared, Asked]:
    """Apply a run's options to the script's arguments. A sweep or study that was declared otherwise stays as it is.

    Raises:
        UsageError: an override is invalid.
    """
    origin = declared.origin
    if origin is None:
        return declared, options
    built, options = origin.build(options)
    own = {each.name: getattr(declared, each.name) for each in fields(declared) if origin.owns(declared, each.name)}
    return replace(built, **own | {"origin": None}), options


def titled(declared: Declared, script: ModuleType) -> Declared:
    """Take the name from the script's file and the question from its docstring, unless the script gave them."""
    origin = declared.origin
    if origin is None:
        return declared
    question = " ".join(inspect.cleandoc(script.__doc__ or "").partition("\n\n")[0].split())
    if question and not origin.owns(declared, "question"):
        declared = replace(declared, question=question)
    if (file := getattr(script, "__file__", None)) and not origin.owns(declared, "name"):
        declared = replace(declared, name=Path(file).stem)
    return declared
