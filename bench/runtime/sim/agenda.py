"""The queue of a simulated world's events: a sorted list while it is short, and a heap from then on.

Most events are due soon, and most entries are timers that are due late. A heap takes such an event past all its levels
twice, and a sorted list bisects once. A sorted list is also a valid heap, so nothing is converted when it gets long.
"""

from __future__ import annotations

from collections.abc import Callable
from typing import Any

Entry = tuple[int, int, int, Any, Any, Any]
"""Time, sequence number, kind, machine, and two values that depend on the kind."""
Push = Callable[[list[Entry], Entry], None]

LONG = 2000
"""Entries beyond which moving them costs more than the comparisons that a sorted list saves."""
