"""How much of a history could have shown a violation: the operations whose answer says something about the state."""

from __future__ import annotations

import msgspec
import numpy as np

from ..history import transactions
from ..history.history import CAS, FAIL, OK, WRITE, History
from ..history.operations import Operation
from ..history.packed import PackedRegisters, PackedTransactions
from ..history.readers import Read
from ..history.readers.micro import KINDS, are_micro_operations
from ..history.transactions import Transactions
from .options import Options
from .table import Model
from .verdict import Verdict

BLIND = frozenset(
    {"write", "put", "append", "add", "increment", "decrement", "enqueue", "push", "broadcast", "transfer", "supply"}
)
"""Functions that are only acknowledged. Any number of them is correct in any order."""
NOTHING_READ = "nothing was read, so nothing wrong could have been seen"


def counted(verdict: Verdict, history: Read, model: Model, options: Options) -> Verdict:
    """The verdict with what it examined, unless its check has counted, or is a plug-in, which may look at anything."""
    if verdict.examined is not None or model.kind == "plug-in":
        return verdict
    # The writes of a versioned register return the version that they made.
    blind = frozenset() if model.name == "versioned-register" else BLIND
    count = _observations(history, blind, refusals=options.failed_cas == "unequal")
    if count:
        return msgspec.structs.replace(verdict, examined=count)
    if verdict.verdict == "valid":
        return msgspec.structs.replace(verdict, examined=0, reason=NOTHING_READ, satisfied=())
    return verdict


def _observations(history: Read, blind: frozenset[str], *, refusals: bool) -> int:
    """``refusals``: whether a compare-and-set that failed has seen another value."""

    def observes(function: str, argument: object) -> bool:
        if isinstance(argument, tuple) and (argument or function == "txn") and are_micro_operations(argument):
            return any(KINDS[step[0].removeprefix(":")] == transactions.READ for step in argument)
        return function not in blind

    if isinstance(history, Transactions | PackedTransactions):
        reads_before = np.append(0, np.cumsum(history.kind == transactions.READ))[history.first]
        reads = np.diff(reads_before) > 0
        if isinstance(history, PackedTransactions):  # its micro-operations are listed by event
            reads = reads[history.told]
        return int(np.count_nonzero((history.outcome == OK) & reads))
    if isinstance(history, History) and history.details is not None:
        details = (history.details[number] for number in history.argument[history.outcome == OK].tolist())
        return sum(observes(each.function, each.argument) for each in details)
    if isinstance(history, History | PackedRegisters):
        rows = (history.outcome == OK) & (history.function != WRITE)
        if refusals and isinstance(history, PackedRegisters):
            rows |= (history.outcome == FAIL) & (history.function == CAS)
        return int(np.count_nonzero(rows))
    refused = sum(each.outcome == FAIL and each.function == "cas" for each in history) if refusals else 0
    answered = (each for each in history if each.outcome == OK)
    return refused + sum(observes(each.function, _steps(each)) for each in answered)


def _steps(operation: Operation) -> object:
    """The argument; of a transaction, the answer, which some recorders fill in alone."""
    told = operation.function == "txn" and isinstance(operation.result, tuple)
    return operation.result if told else operation.argument


def undecided_if_unread(verdict: Verdict) -> Verdict:
    """For the only check of a file: unknown if it examined nothing, unless it was asked only to measure."""
    if verdict.applies or (verdict.figures and verdict.reason != NOTHING_READ):
        return verdict
    return msgspec.structs.replace(verdict, verdict="unknown", reason=verdict.reason or NOTHING_READ)
