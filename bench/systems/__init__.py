"""Real servers, under the same trials as our protocols. A sweep of our own protocols imports nothing from here.

Each product has a folder, such as ``redis/``. In it, ``system.py`` declares the system, ``program.py`` starts its
server, ``existing.py`` attaches to one that the user runs, and ``lock_client.py`` takes its locks. :mod:`.registry`
names them all, and plug-ins add theirs through the entry points ``quorumbench.systems`` (:mod:`bench.plugins`).

The products share the other folders::

    declared/    how a system is declared; interface.py is the first interface, which plug-ins may still use
    driver/      runs one trial, from the first server to the record
    processes/   starts, signals and ends servers on any machine
    proxy/       delays and cuts the links between them, as a TCP proxy or as the relay of a private network
    clients/     connections, and the short path for frequent requests
    locks/       the processes that hold locks
    programs/    servers in a JVM, message brokers, and our own applications
    existing/    --connect
"""

from __future__ import annotations

import importlib
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from .driver.drive import Driven, drive
    from .interface import Asked, Client, Group, Refused, System, Unsure
    from .registry import description_of, system_named, system_names

__all__ = [
    "Asked",
    "Client",
    "Driven",
    "Group",
    "Refused",
    "System",
    "Unsure",
    "description_of",
    "drive",
    "system_named",
    "system_names",
]


def __getattr__(name: str) -> Any:
    """Import on first use: the applications in this package are restarted during trials, and must start fast."""
    for module in ("interface", "registry", "driver.drive") if name in __all__ else ():
        if name in (names := vars(importlib.import_module(f"{__name__}.{module}"))):
            return names[name]
    raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
