"""The command of a run in the user's own spelling, as its provenance records it.

A description stores the command in one canonical spelling, such as ``--fsync 0.002`` for ``--fsync 2ms``. Users
recognize a run, and search for it, by what they typed.
"""

import shlex
from collections.abc import Mapping, Sequence
from itertools import pairwise
from typing import Any

from ...results.spelling import same_words

type Provenances = Sequence[Mapping[str, Any]]


def typed_arguments(invocations: Provenances, verb: str) -> str:
    """Return what followed ``bench VERB``, without ``--out``; empty if a program started the run.

    A command that only resumed the run is usually pasted from our output. So this returns the earliest command that has
    all the words of the latest.
    """
    typed = [_without_out(words[2:]) for words in map(_words, invocations) if words[:2] == ["bench", verb]]
    return next((shlex.join(each) for each in typed if _includes(each, typed[-1])), "")


def searchable(invocations: Provenances) -> str:
    """Return the commands of all invocations as one text."""
    return " ".join(shlex.join(_without_out(_words(each))) for each in invocations)


def _words(provenance: Mapping[str, Any]) -> list[str]:
    argv = provenance.get("argv")
    return [str(word) for word in argv] if isinstance(argv, list) else []


def _without_out(words: Sequence[str]) -> list[str]:
    pairs = pairwise(["", *words])
    return [word for before, word in pairs if "--out" not in (before, word.partition("=")[0])]


def _includes(words: Sequence[str], others: Sequence[str]) -> bool:
    return all(any(same_words(shlex.quote(word), shlex.quote(other)) for word in words) for other in others)
