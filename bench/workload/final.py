"""The final read: after the load, the clients read back every object that was written.

Without it, the last writes could be lost and no checker would notice. :mod:`bench.runtime.readback` decides when the
final read happens and whether it is repeated. The simulator and the live load generator then each use a
:class:`FinalRead` to choose their clients' reads, which enter the history like any other operation. An *object* is
whatever the workload writes to, such as a key, a queue or a partition of a log.

The first final read has the same time limit as the liveness phase. Running out of time is not a violation: the checkers
just have fewer reads to judge.
"""

import math
from collections import deque
from itertools import count
from typing import Any, Literal

import msgspec

from ..checkers.harm import done
from ..checkers.harm.evidence import Evidence
from .generator import Load
from .kind import Kind

Target = tuple[str, int]
"""One read to make: the name of the operation, such as ``read``, and the number of the object."""
Seen = Literal["nothing", "loss", "answers"]
"""The outcome of a final read. ``nothing`` means that no read was answered, and ``loss`` that a write may be missing,
so that the read should be repeated. ``answers`` is any other outcome."""
PATIENCE = 5
"""A client gives up on an object after this many equal results in a row. For example, an open transaction can keep a
reader from ever reaching the end of a log's partition."""
MOST = 2_000
"""The maximum number of objects to read. If more were written, an evenly spaced sample is read, because reading all of
them could take as long as the load did."""
MOST_READERS = 32
"""The number of reads in flight up to which a final read may widen."""
QUEUEING = 2
"""A read that takes this many times as long as the quickest has waited in a queue, so more at once would not help."""


class Order(msgspec.Struct, frozen=True):
    """The instructions for one final read, which :mod:`bench.runtime.readback` gives to a runtime.

    Attributes:
        limit: the time limit, in nanoseconds.
        copies: how many times each object is read. Several reads may reach several replicas.
        compare: whether to search the history for missing writes afterwards, to learn if replicas still lag.
        promised: the models that the subject promises. With ``compare``, anything else that they would count against a
            lagging replica is treated like a missing write.
    """

    limit: int
    copies: int = 1
    compare: bool = False
    promised: tuple[str, ...] = ()


class FinalRead:
    """The progress of one final read: which objects are unread, and which one each client is reading.

    A runtime calls :meth:`probe` for a client's next read, and :meth:`goes_on` with each result. A client reads one
    object to its end, which may take many reads, and then takes the next from a shared queue. In workloads whose every
    replica must be read, each client has a queue of its own with all objects.

    A client may have several *readers*, each with one read in flight (:meth:`further_reader`). A client's first reader
    has the client's number, and the others' numbers leave the same remainder when divided by the number of clients.
    """

    def __init__(self, load: Load, copies: int = 1) -> None:
        self._load = load
        self._began: dict[int, int] = {}  # when each reader's latest read began
        self._quickest = math.inf
        targets = load.unread()
        self._sample = targets[:: -(-len(targets) // MOST)]
        self._everywhere = load.next_round()
        self._shared = deque(target for target in self._sample for _ in range(copies))
        self._own: dict[int, deque[Target]] = {}  # each client's queue, if every client reads every object
        self._filler = self._sample[0]
        self._reading: dict[int, tuple[Target, list[Any]]] = {}  # each reader's object, and its results so far
        self._answered = False

    def _queue_of(self, client: int) -> deque[Target]:
        """Return the queue from which this client takes its next object."""
        if self._everywhere and client not in self._own:
            self._own[client] = deque(self._sample)
        return self._own.get(client, self._shared)

    def probe(self, reader: int, now: int) -> tuple[int, Any]:
        """Start the reader's next read, and return its (operation, request).

        A reader with no object left reads the first one again, because the runtime expects answers from every client.
        """
        if reader not in self._reading and self._queue_of(reader):
            self._reading[reader] = (self._queue_of(reader).popleft(), [])
        self._began[reader] = now
        target = self._reading[reader][0] if reader in self._reading else self._filler
        return self._load.read(target, reader % self._load.clients, now)

    def further_reader(self, answered: int, now: int) -> int | None:
        """Return a new reader for the client of one that has just been answered, or None if none would help.

        One read per client mostly waits for the network. So the final read widens while its reads meet no queue.
        """
        took = now - self._began[answered]
        self._quickest = min(self._quickest, took)
        readers = len(self._began)
        if took > QUEUEING * self._quickest or readers >= min(MOST_READERS, len(self._shared)):
            return None
        return next(each for each in count(answered, self._load.clients) if each not in self._began)

    def goes_on(self, reader: int, result: Any) -> bool:
        """Record the result of the reader's read, and return whether that reader has more to read."""
        self._answered = True
        if reader in self._reading:
            results = self._reading[reader][1]
            results.append(result)
            if not self._load.has_more(result) or results[-PATIENCE:] == [result] * PATIENCE:
                del self._reading[reader]
        return reader in self._reading or bool(self._queue_of(reader))

    def seen(self, order: Order, kind: Kind, healed: int) -> Seen:
        """Return the outcome of the final read, once it is over. ``healed`` is when the load ended, in ns."""
        if not self._answered:
            return "nothing"
        if not order.compare:
            return "answers"
        if kind.everywhere and self._load.is_part:  # other generators have updates too, so assume a loss
            return "loss"
        run = Evidence(self._load.history(), healed)
        harm = done(kind.harm(run))
        missing = "lost_writes" in harm or "resurrected_deletes" in harm
        return "loss" if missing or kind.unsettled(run, order.promised) else "answers"


def final_read(load: Load, copies: int = 1) -> FinalRead | None:
    """Return a final read of what the load has written, or None if there is nothing that it can read back."""
    return FinalRead(load, copies) if load.unread() else None
