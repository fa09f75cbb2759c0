"""Checks of a user's protocol for what would otherwise fail late, or only on Ray. Errors name the user's line."""

from __future__ import annotations

import functools
import inspect
import os
import re
import traceback
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

import msgspec

from protocols.family import Family
from protocols.node import ConventionError, Node, message_types

from ..errors import UsageError, unknown_name
from ..faults.excluding import EXCLUDABLE
from .decoding import message_decoder

_encode = msgspec.msgpack.Encoder().encode
_decoder = functools.lru_cache(maxsize=1024)(msgspec.msgpack.Decoder)


def is_ours(module: str) -> bool:
    """Whether a module is part of quorumbench."""
    return module.startswith(("protocols.", "bench."))


def is_users(family: Family) -> bool:
    """Whether a role was written by a user. The conformance tests check the built-in ones."""
    return not (is_ours(family.server.__module__) and is_ours(family.client.__module__))


def check_family(family: Family) -> None:
    """Raise :class:`UsageError` for a declaration that cannot run in both runtimes."""
    for field, role in (("server", family.server), ("client", family.client)):
        if role is Node:
            stock = ", such as protocols.consensus.clients.LogClient" if field == "client" else ""
            raise UsageError(f"the protocol {family.name!r} has no {field}: set Family.{field} to a node class{stock}")
        _check_role(role)  # type: ignore[arg-type]  # mypy takes classes for unhashable
    for name in family.excludes:
        if name not in EXCLUDABLE:
            raise unknown_name(f"fault in Family.excludes of {family.name}", name, EXCLUDABLE)


@functools.lru_cache(maxsize=256)
def _check_role(role: type[Node]) -> None:
    for kind in (*message_types(role), *role.stored.values(), role):
        try:
            message_decoder(role) if kind is role else _decoder(kind)
        except TypeError as error:
            culprit = kind if isinstance(kind, type) else role
            raise UsageError(f"{_defined_at(culprit)}: {culprit.__name__} cannot be decoded on Ray: {error}") from None


def check_value(value: Any, kind: Any, what: str) -> None:
    """Raise :class:`ConventionError` unless the value can be encoded, and is the same when decoded as that type."""
    try:
        decoded = _decoder(kind).decode(_encode(value))
    except (msgspec.MsgspecError, TypeError, OverflowError) as error:
        said = str(error)
        if isinstance(value, msgspec.Struct) and value.__struct_config__.array_like:
            names = ("",) * (value.__struct_config__.tag is not None) + value.__struct_fields__
            said = re.sub(r"\$\[(\d+)]", lambda place: f"$.{names[int(place[1])]}", said)
        raise ConventionError(f"{what} does not match its declared type, which Ray needs: {said}") from None
    if decoded != value and repr(decoded) != repr(value):  # NaN is unequal to itself
        raise ConventionError(f"{what} does not match its declared type: on Ray, {value!r} would become {decoded!r}")


@contextmanager
def naming_the_line(family: Family) -> Iterator[None]:
    """Turn a :class:`ConventionError` into a :class:`UsageError` that names the user's line."""
    try:
        yield
    except ConventionError as error:
        place = _defined_at(family.server.inspect)  # invariants read a view after the user's code has returned
        for frame, line in traceback.walk_tb(error.__traceback__):
            if frame.f_globals is not globals() and not is_ours(frame.f_globals.get("__name__", "")):
                place = f"{os.path.relpath(frame.f_code.co_filename)}:{line}"
        if family.server.inspect is Node.inspect and "inspect" in str(error):
            place = _defined_at(family.server)
        raise UsageError(f"{place}: {error}") from None


def _defined_at(definition: Any) -> str:
    try:
        return f"{os.path.relpath(inspect.getfile(definition))}:{inspect.getsourcelines(definition)[1]}"
    except (OSError, TypeError):
        return str(definition.__module__)
