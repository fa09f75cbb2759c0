"""Records the messages of one host while a trial runs; :mod:`..driver.messages` makes a trace of all hosts' records.

Messages are stored a batch at a time, as the wires encode them, so that recording costs little per message. They go to
a file of the host's machine, because a fault may kill the process whose last messages explain a violation.
"""

import asyncio
import struct
from collections.abc import Iterator
from io import FileIO
from pathlib import Path

from ..links.codec import Entry, encode_entries
from ..machine.hostclock import monotonic_ns
from ..orders import Plan
from .inbox import Arrival, Inbox
from .local import LOAD_END, SEALED, LocalNode

SENT, ARRIVED, LOST, FULL = range(4)
"""What became of the messages of a batch. ``FULL`` has none, and ends the recording."""
HEADER = struct.Struct("<qBII")
"""CLOCK_MONOTONIC in ns, one of the above, the number of messages, and the length of their encoding."""
SAVE_S = 0.01
"""Seconds that a batch waits in memory, so that many share a write. A killed process loses those."""


class Tap:
    """See the module.

    Attributes:
        on: whether it still records. Callers test this first, so that a trial without recording pays nothing.
        cost: ns that it has taken in this process during the load.
    """

    def __init__(self, plan: Plan, node: LocalNode) -> None:
        """``node``: any of this host, whose counters say when the load ends."""
        self._node = node
        self._folder, self._pattern = Path(plan.folder), f"{plan.host}.*.messages"
        self._path = self._folder / f"{plan.host}.{plan.life}.messages"
        self._file: FileIO | None = None
        self._room = plan.trial.record_bytes - sum(each.stat().st_size for each in self._folder.glob(self._pattern))
        self._unsaved = bytearray()
        self._loop = asyncio.get_running_loop()
        self._numbers = {name: number for number, name in enumerate(plan.names)} if self._room > 0 else {}
        self.on = self._room > 0
        self.cost = self._spent = 0  # the latter since the last write

    def note(self, fate: int, entries: list[Entry]) -> None:
        """Record these messages."""
        began = monotonic_ns()
        try:
            body = encode_entries(entries)[1]
        except (TypeError, ValueError, OverflowError):  # a message within the process need not be encodable
            return
        self._spent += monotonic_ns() - began
        self.note_encoded(fate, began, len(entries), body)

    def note_encoded(self, fate: int, at: int, count: int, body: bytes) -> None:
        """Record the body of a frame."""
        if not self.on:
            return
        began = monotonic_ns()
        if not self._unsaved:
            self._loop.call_later(SAVE_S, self._save)
        self._room -= HEADER.size + len(body)
        if self._room < 0:
            self.on, fate, count, body = False, FULL, 0, b""
        self._unsaved += HEADER.pack(at, fate, count, len(body))
        self._unsaved += body
        self._spent += monotonic_ns() - began

    def note_arrivals(self, arrivals: list[Arrival], inbox: Inbox) -> None:
        """Record the messages among the events of a tick. Those of a paused node come again when it resumes."""
        began = monotonic_ns()
        arrived: list[Entry] = []
        lost: list[Entry] = []
        for source, target, what in arrivals:
            if source >= 0:
                node, entry = inbox.nodes.get(target), (source, target, what)
            elif source == -SEALED:
                node, entry = target, (self._numbers[what[0]], target.number, what[1].content)
            else:
                continue
            if node is not None and node.engine is None:
                lost.append(entry)
            elif node is not None and not node.paused:
                arrived.append(entry)
        self._spent += monotonic_ns() - began
        if arrived:
            self.note(ARRIVED, arrived)
        if lost:
            self.note(LOST, lost)

    def _save(self) -> None:
        if not self._unsaved:
            return
        began = monotonic_ns()
        try:
            self._file = self._file or FileIO(self._path, "a")
            written = self._file.write(self._unsaved)
        except OSError:
            written = 0
        self.on &= written == len(self._unsaved)  # a full disk ends the recording, and not the trial
        self._unsaved.clear()
        if began < self._node.counters[LOAD_END]:
            self.cost += self._spent + monotonic_ns() - began
        self._spent = 0

    def recorded(self) -> list[Path]:
        """The files with what each incarnation of this host has recorded."""
        self._save()
        return list(self._folder.glob(self._pattern))

    def close(self) -> None:
        """Record nothing more, and leave the trial's folder alone."""
        self.on = False
        self._unsaved.clear()
        if self._file is not None:
            self._file.close()


def batches(recorded: bytes) -> Iterator[tuple[int, int, int, memoryview]]:
    """(time, fate, number of messages, their encoding) of each batch that was written completely."""
    data, start = memoryview(recorded), 0
    while start + HEADER.size <= len(data):
        at, fate, count, length = HEADER.unpack_from(data, start)
        start += HEADER.size + length
        if start <= len(data):
            yield at, fate, count, data[start - length : start]
