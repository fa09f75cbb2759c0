"""Reads a value of an annotated type from text or from a value of Python, and writes it back as text.

This module knows types only. :mod:`.params` finds the type that a protocol's parameter has.
"""

import enum
import math
import os
import types
import typing
from contextlib import suppress
from typing import Any, Literal

from ..errors import UsageError
from ..units import parse_duration, seconds

_TRUE = ("true", "on", "yes")
_FALSE = ("false", "off", "no")


class Unreadable(ValueError):
    """The text is not a value of the type."""


def _seconds(text: str) -> float:
    """``0.15`` (seconds) or ``150ms``."""
    try:
        return _number(text)
    except Unreadable:
        try:
            return seconds(parse_duration(text))
        except (UsageError, OverflowError):
            raise Unreadable from None


def _number(text: str) -> float:
    try:
        number = float(text)
    except ValueError:
        raise Unreadable from None
    if not math.isfinite(number):
        raise Unreadable
    return number


def _truth(text: str) -> bool:
    if text.lower() in (*_TRUE, *_FALSE):
        return text.lower() in _TRUE
    raise Unreadable


def choices_of(annotation: Any) -> tuple[Any, ...]:
    """The values of a Literal or an Enum; empty for other types."""
    if typing.get_origin(annotation) is Literal:
        return typing.get_args(annotation)
    if isinstance(annotation, type) and issubclass(annotation, enum.Enum):
        return tuple(member.value for member in annotation)
    return ()


def _read(text: str, annotation: Any, in_seconds: bool) -> Any:
    """A value of the annotated type.

    Raises:
        Unreadable: the text is none.
    """
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    for choice in choices_of(annotation):
        if str(choice) == text:
            return choice
    if annotation is bool:
        return _truth(text)
    if annotation is int:
        try:
            return int(text)
        except ValueError:
            raise Unreadable from None
    if annotation is float:
        return _seconds(text) if in_seconds else _number(text)
    if annotation is str:
        return text
    if origin in (types.UnionType, typing.Union):
        return _read_union(text, arguments, in_seconds)
    if origin is tuple:
        if len(arguments) == 2 and arguments[1] is not Ellipsis:
            parts = text.split("..")
        else:
            parts = text.replace("..", ",").split(",") if text else []
            arguments = (arguments[0],) * len(parts) if arguments[-1] is Ellipsis else arguments
        if len(parts) != len(arguments):
            raise Unreadable
        return tuple(_read(part.strip(), each, in_seconds) for part, each in zip(parts, arguments, strict=True))
    raise Unreadable


def _read_union(text: str, members: tuple[Any, ...], in_seconds: bool) -> Any:
    if type(None) in members and text.lower() == "none":
        return None
    # str takes anything, so it comes last
    for member in sorted((each for each in members if each is not type(None)), key=lambda each: each is str):
        try:
            return _read(text, member, in_seconds)
        except Unreadable:
            continue
    raise Unreadable


def expected(annotation: Any, in_seconds: bool) -> tuple[str, str]:
    """(what it is, how it is written), for people."""
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    choices = choices_of(annotation)
    if choices:
        return "|".join(map(str, choices)), str(choices[0])
    if annotation is bool:
        return "true or false", "true"
    if annotation is int:
        return "an integer", "64"
    if annotation is float:
        return ("seconds", "0.15 or 150ms") if in_seconds else ("a number", "0.5")
    if origin in (types.UnionType, typing.Union):
        parts = [expected(each, in_seconds) for each in arguments if each is not type(None)]
        none = ["none"] if type(None) in arguments else []
        return " or ".join([what for what, _ in parts] + none), parts[0][1]
    if origin is tuple and len(arguments) == 2 and arguments[1] is not Ellipsis:
        if arguments == (float, float):
            return ("a range of seconds", "0.15..0.3 or 150ms..300ms") if in_seconds else ("a range", "0.1..0.9")
        return "a range", "1..2"
    if origin is tuple and arguments:
        return f"a list ({expected(arguments[0], in_seconds)[0]})", "1,2,3"
    return "text", "name"


def typed(given: Any, annotation: Any, in_seconds: bool) -> Any:
    """A value of Python as one of the annotated type. Text is read as on the command line.

    Raises:
        Unreadable: it is none.
    """
    if isinstance(given, enum.Enum):
        given = given.value
    if isinstance(given, str | os.PathLike):
        return _read(str(given).strip(), annotation, in_seconds)
    origin, arguments = typing.get_origin(annotation), typing.get_args(annotation)
    if origin in (types.UnionType, typing.Union):
        for member in sorted(arguments, key=lambda each: each is str):  # str takes anything, so it comes last
            with suppress(Unreadable):
                return typed(given, member, in_seconds)
    elif origin is tuple:
        parts = given if isinstance(given, tuple | list) else (given,)
        arguments = (arguments[0],) * len(parts) if arguments[-1] is Ellipsis else arguments
        if len(parts) == len(arguments):
            return tuple(typed(part, each, in_seconds) for part, each in zip(parts, arguments, strict=True))
    elif annotation is str:  # a quorum, for one, is a name or a number
        return "..".join(map(format_value, given)) if isinstance(given, tuple | list) else format_value(given)
    elif choices := choices_of(annotation):
        for choice in (each for each in choices if format_value(each) == format_value(given)):
            return choice
    elif given is None or isinstance(given, bool):
        if annotation is type(given):
            return given
    elif isinstance(given, int | float) and annotation in (int, float):
        with suppress(OverflowError, ValueError):
            if math.isfinite(value := annotation(given)) and (annotation is float or value == given):
                return value
    raise Unreadable


def format_value(value: Any) -> str:
    """A value as ``--param`` reads it back."""
    if isinstance(value, bool):
        return "true" if value else "false"
    if value is None:
        return "none"
    if isinstance(value, enum.Enum):
        return str(value.value)
    if isinstance(value, float):
        return repr(value).removesuffix(".0")
    if isinstance(value, tuple | list):
        parts = [format_value(part) for part in value]
        return "..".join(parts) if len(parts) == 2 else ",".join(parts)
    return str(value)
