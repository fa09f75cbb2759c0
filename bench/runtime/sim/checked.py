"""The engine of a user's node, which checks the arguments that the node gives to its context."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from typing import Any

from protocols.node import MICROSECOND, ConventionError, ProtocolError, stored_type

from ..child import Scoped
from ..conventions import check_value, is_ours
from .engine import SimEngine

TINY = 10 * MICROSECOND
"""A delay below this was probably meant in seconds or milliseconds."""
IN_A_ROW = 3
"""A computed delay, such as the rest of a deadline, may be tiny by chance, but not this often from the start."""


class CheckedEngine(SimEngine):
    """Refuses delays in the wrong unit, and values that a live run could not encode."""

    __slots__ = ("_tiny",)

    def __init__(self, *arguments: Any) -> None:
        super().__init__(*arguments)
        self._tiny: dict[str, int] = {}  # by timer; -1 once it has had a plausible delay

    def set_timer(self, name: str, delay: float, key: Any = None) -> None:
        """See :class:`Context`."""
        if delay >= TINY:
            self._tiny[name] = -1
        elif delay > 0 and self._tiny.get(name, 0) >= 0:
            caller = sys._getframe(1)
            self._tiny[name] = self._tiny.get(name, 0) + 1
            certain = self._tiny[name] >= IN_A_ROW or delay in caller.f_code.co_consts
            if certain and not is_ours(caller.f_globals.get("__name__", "")):
                raise ConventionError(
                    f"set_timer({name!r}, {delay:g}) takes nanoseconds: multiply by SECOND or MILLISECOND of "
                    "protocols.node, or give 0 for the next turn"
                )
        super().set_timer(name, delay, key)

    def send(self, to: str, message: Any, early: bool = False) -> None:
        """See :class:`Context`."""
        inner = message.message if type(message) is Scoped else message
        check_value(inner, type(inner), f"a field of {type(inner).__name__}")
        super().send(to, message, early)

    def _declared(self, name: str) -> Any:
        try:
            return stored_type(type(self.node), name)
        except ProtocolError as error:
            raise ConventionError(f"{error}; a name that ends in ':' declares all that begin with it") from None

    def persist(self, key: str, value: Any) -> None:
        """See :class:`Context`."""
        check_value(value, self._declared(key), f"the value of {key!r}")
        super().persist(key, value)

    def append(self, log: str, entries: Sequence[Any]) -> None:
        """See :class:`Context`."""
        for entry in entries:
            check_value(entry, self._declared(log), f"an entry of {log!r}")
        super().append(log, entries)
