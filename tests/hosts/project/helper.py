"""A module beside a user's script."""

import socket

from bench.history import OK
from bench.trial import Result
from bench.trial.record import RunRecord


def measure(result: Result, record: RunRecord) -> dict[str, float]:
    """What was acknowledged before and during the crash, and the numbers of the hosts involved."""
    history, crash = record.history, record.faults[0]
    acknowledged = history.outcome == OK
    while_down = (history.invoked > crash.start) & (history.completed < crash.end)
    metrics = {
        "served_before": float((acknowledged & (history.completed < crash.start)).sum()),
        "served_while_down": float((acknowledged & while_down).sum()),
        "measured_on": float(socket.gethostname().removeprefix("host")),
    }
    for worker in record.workers:
        if worker["nodes"] in crash.targets:
            metrics["crashed_on"] = float(worker["machine"].rpartition(".")[2])
    return metrics
