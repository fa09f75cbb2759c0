"""The table of models that a history can be held to (``Family.model``, ``bench check --model``)."""

from __future__ import annotations

from dataclasses import dataclass, replace
from typing import Final, Literal

from .. import plugins
from ..errors import unknown_name

Takes = Literal["operations", "transactions", "either", "events"]
Kind = Literal["object", "session", "workload", "isolation", "level", "events", "plug-in", ""]


@dataclass(frozen=True)
class Model:
    """What a history can be held to.

    Attributes:
        name: of the model.
        about: one line of help.
        kind: what sort of claim it is: a sequential object to be linearizable to, a guarantee to sessions, a workload
            with a test of its own, transactions of one kind, an isolation level of transactions of any kind, something
            that nodes promise about the events that they emit.
        takes: what its checks work on.
        options: those of :class:`.judging.Options` that say something to it.
        asked: (events) the properties that are checked; empty: those that the model has by default.
    """

    name: str
    about: str
    kind: Kind
    takes: Takes
    options: tuple[str, ...] = ()
    asked: tuple[str, ...] = ()


_REGISTER = ("initial", "nil_reads", "failed_cas")
_WRITTEN = ("initial", "nil_reads", "closed")
_SESSION = (*_REGISTER, "closed")

_MODELS = (
    Model("register", "linearizable: read, write (and cas) of each key", "object", "operations", _REGISTER),
    Model("cas-register", "linearizable: read, write, cas [expected, new]", "object", "operations", _REGISTER),
    Model("versioned-register", "linearizable: the same, every value being [version value]", "object", "operations"),
    Model("multi-register", "linearizable: txn of reads and writes over several registers", "object", "operations",
          ("initial", "nil_reads")),
    Model("kv", "linearizable: get, put, append, cas, delete of each key", "object", "operations",
          ("initial", "failed_cas")),
    Model("set", "linearizable: add, remove, contains, read of all", "object", "operations"),
    Model("counter", "linearizable: add, fetch-add, read", "object", "operations", ("initial",)),
    Model("queue", "linearizable: enqueue, dequeue, first in first out", "object", "operations"),
    Model("stack", "linearizable: push, pop", "object", "operations"),
    Model("mutex", "linearizable: acquire, release, by one owner at a time", "object", "operations", ("lease",)),
    Model("set-full", "Jepsen's: no element that was there is lost", "workload", "operations"),
    Model("set-final", "Jepsen's: the last read has every element added", "workload", "operations"),
    Model("counter-bounds", "Jepsen's: reads are within what additions allow", "workload", "operations"),
    Model("unordered-queue", "enqueue, dequeue, drain: what went in came out once, all of it by the drain", "workload",
          "operations"),
    Model("unique-ids", "generate: no id is given out twice", "workload", "operations"),
    Model("query", "scan, find, join: each row is a read of its record, all pairs are there", "workload", "operations"),
    Model("query-complete", "put, find: no look-up misses a record", "workload", "operations"),
    Model("log", "produce, consume: each committed record at one offset, in order, and counted once", "workload",
          "operations"),
    Model("log-at-least-once", "the same, but records may be appended or counted twice", "workload", "operations"),
    Model("bank", "transfers keep the total; no balance below 0", "workload", "either", ("total",)),
    Model("shop", "orders took effect wholly or not at all, once, as soon as nothing is under way", "workload",
          "operations"),
    Model("no-lost-updates", "every acknowledged update under a lock, or transfer, is in the final value", "workload",
          "operations"),
    Model("long-fork", "no two reads see two writes in opposite orders", "workload", "either", ("group_size",)),
    Model("list-append", "transactions that append to lists and read them; see --level", "isolation", "transactions",
          ("level", "closed")),
    Model("rw-register", "transactions that write registers and read them; see --level", "isolation", "transactions",
          ("level", *_WRITTEN)),
    *(
        Model(name, about, "level", "transactions", (*_WRITTEN, "failed_cas"))
        for name, about in (
            ("strict-serializable", "transactions: one order, in real time"),
            ("serializable", "transactions: one order"),
            ("repeatable-read", "transactions: no item changes under a reader"),
            ("strong-session-snapshot-isolation", "transactions: snapshots that hold what the session did"),
            ("snapshot-isolation", "transactions: snapshots, no lost update"),
            ("parallel-snapshot-isolation", "transactions: snapshots that may fork, no lost update"),
            ("read-uncommitted", "transactions: writes in one order"),
        )
    ),
    *(
        Model(name, about, "session", "either", _SESSION)
        for name, about in (
            ("sequential", "sessions: one order that keeps that of each session"),
            ("causal", "sessions: causal convergence, one order of all writes; AWDIT's causal consistency"),
            ("causal-memory", "sessions: causal memory, an order of its past for each session"),
            ("weak-causal", "sessions: each read is explained by some order of its past"),
            ("pram", "sessions: an order for each session that keeps the order of the others"),
            ("consistent-prefix", "sessions: reads see states of one order"),
            ("read-atomic", "sessions: all of a transaction's writes are seen, or none"),
            ("read-committed", "sessions: only committed writes, and none older after newer in a transaction"),
            ("read-your-writes", "sessions: what a session wrote, it sees"),
            ("monotonic-reads", "sessions: what a session saw, it does not lose sight of"),
            ("monotonic-writes", "sessions: the writes of a session are seen in order"),
            ("writes-follow-reads", "sessions: a write is seen after what its session had seen"),
            ("read-consistency", "sessions: no read of what nobody wrote"),
        )
    ),
    Model("bounded-staleness", "sessions: how stale reads are, and no staler than asked", "session", "either",
          (*_SESSION, "stale_s", "stale_k")),
    Model("convergence", "sessions: after the last write, all reads agree", "session", "either",
          (*_SESSION, "quiescence")),
    Model("models", "sessions: which of these models hold, the strongest", "session", "either", _SESSION),
    *(
        Model(name, about, "events", "events")
        for name, about in (
            ("broadcast", "events: all deliver the same in one order; or broadcast:fifo-order,causal-order ..."),
            ("virtual-synchrony", "events: agreed views, in each the same messages; or :primary-component ..."),
            ("atomic-commitment", "events: one decision, by the votes, in the end; also :nonblocking"),
            ("mutual-exclusion", "events: no two nodes hold a lock at a time, and its tokens grow"),
            ("coordination", "events: one leader or writer, barriers hold, watches in order; or :exclusion ..."),
            ("fencing", "events: no resource accepts an older token after a newer one"),
            ("effects", "events: each request took effect exactly once; or :at-least-once, :order, :within=60s ..."),
        )
    ),
    Model("none", "nothing is asked", "", "either"),
)  # fmt: skip

MODELS: Final[dict[str, Model]] = {model.name: model for model in _MODELS}


def model_named(name: str) -> Model:
    """The model of that name; after the name of one of events, a colon and the properties that are asked of it.

    Raises:
        UsageError: there is none.
    """
    if name in MODELS:
        return MODELS[name]
    plain, _, asked = name.partition(":")
    if asked and plain in MODELS and MODELS[plain].kind == "events":
        return replace(MODELS[plain], asked=tuple(each.strip() for each in asked.split(",")))
    check = plugins.checker(name)
    if check is None:
        raise unknown_name("model", name, (*MODELS, *plugins.names("checkers")))
    about = (check.__doc__ or "").strip().partition("\n")[0]
    return Model(name, about or "a checker that says nothing of itself", "plug-in", "operations")
