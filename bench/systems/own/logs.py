"""Follows the members' logs for a pattern."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterable

from ..processes.servers import Servers


class LogWatch:
    """The lines that match a pattern. Each look reads only what is new.

    Attributes:
        matched: The members with such a line since their last start.
        latest: The member with the newest one, or with the highest number in the pattern's group ``term``.
    """

    def __init__(self, servers: Servers, pattern: re.Pattern[str]) -> None:
        self.matched: set[str] = set()
        self.latest: str | None = None
        self._servers = servers
        self._pattern = pattern
        self._offsets: Counter[str] = Counter()
        self._term = 0

    def look(self, names: Iterable[str]) -> None:
        """Read these logs. Of two matches since the last look, that in the log which changed last counts as newer."""
        paths = {name: path for name in names if (path := self._servers.log(name)).exists()}
        for name in sorted(paths, key=lambda name: paths[name].stat().st_mtime_ns):
            with paths[name].open("rb") as log:
                log.seek(self._offsets[name])
                lines, end, _ = log.read().rpartition(b"\n")
            self._offsets[name] += len(lines) + len(end)
            for found in filter(None, map(self._pattern.search, lines.decode(errors="replace").splitlines())):
                self.matched.add(name)
                digits = found.groupdict().get("term") or ""
                if (term := int(digits) if digits.isdecimal() else self._term) >= self._term:
                    self.latest, self._term = name, term

    def forget(self, name: str) -> None:
        """Discard the lines of a member that has crashed."""
        self.look([name])
        self.matched.discard(name)
