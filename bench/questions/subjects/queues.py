"""Queues that hide a message while a worker has it: their limits, and a setting in their own keys."""

from __future__ import annotations

import math
from dataclasses import dataclass

from bench.report.results.answer import Configuration, shown

HOUR = 3600.0
# Sources: the SQS API reference (ChangeMessageVisibility: 12 hours, which extensions cannot exceed); the Lambda
# developer guide (Configuring an SQS event source mapping: six times the function's timeout, plus the batch window);
# Celery's "Using Redis" (1 hour, ETA tasks, the three keys); Pub/Sub's Subscription.ack_deadline_seconds (10 to 600),
# "Extend ack time with lease management" and FlowControl of its Python client (1 hour, 1,000 messages).
SYSTEMS = {
    "sqs": ("Amazon SQS", 0, 12 * HOUR),
    "lambda": ("AWS Lambda with SQS", 0, 12 * HOUR),
    "celery": ("Celery with Redis", 0, 7 * 24 * HOUR),
    "pubsub": ("Google Pub/Sub", 10, 600),
    "pubsub-push": ("Google Pub/Sub", 10, 600),
}
"""The name, and the shortest and the longest timeout. Celery has no limit; a week is the most that makes sense."""
ASSUMES = {
    "sqs": "Heartbeats, if any, cover waiting messages too, and SQS accepts them for 12 hours.",
    "lambda": "The function runs its batch in turn; if it times out, the whole batch is delivered again.",
    "celery": "Each worker has one process, the worst case, and overdue tasks are noticed at once.",
    "pubsub": "The client library extends the deadline of every message that it holds, by timeout each time.",
    "pubsub-push": "The endpoint answers only after the job; a push deadline cannot be extended.",
}
ACKS: dict[bool | None, str] = {
    True: " A task is held while it waits for the others of its prefetch, and while it runs.",
    False: " Without acks_late a task is held only while it waits for the running and the prefetched ones, and a crash "
    "loses the running one.",
}


@dataclass(frozen=True)
class Setting:
    """What the user can change. ``cap`` is when heartbeats end or, for Lambda, the function's timeout."""

    timeout: float
    prefetch: int
    heartbeat: float | None
    cap: float

    @property
    def extends(self) -> bool:
        """Whether a heartbeat comes before the timeout is over."""
        return self.heartbeat is not None and self.heartbeat < self.timeout


def exactly(seconds: float) -> str:
    """Whole seconds where larger units would round a setting."""
    text = shown(seconds, "s")
    if seconds > 24 * HOUR and "." in text and not seconds % HOUR:
        return f"{seconds / HOUR:,.0f} h"
    return f"{seconds:,.0f} s" if seconds > 120 and "." in text and seconds % 1800 else text


def configuration(system: str, now: Setting, best: Setting) -> list[Configuration]:
    """The setting in the system's own keys."""
    seconds, fewer = math.ceil(best.timeout), best.prefetch != now.prefetch
    if system == "celery":
        lines = [
            f"app.conf.{key}_transport_options['visibility_timeout'] = {seconds}"
            for key in ("broker", "result_backend")
        ]
        lines += [f"app.conf.visibility_timeout = {seconds}"] + ["app.conf.worker_prefetch_multiplier = 1"] * fewer
        return [Configuration("every Celery app that shares this Redis", tuple(lines))]
    if system == "pubsub":
        flow = f"min_duration_per_lease_extension={seconds}, max_lease_duration={math.ceil(best.cap)}"
        flow += ", max_messages=N" * fewer
        call = ("flow_control = pubsub_v1.types.FlowControl(", f"    {flow}" + "  # N threads" * fewer, ")")
        return [Configuration("the Python subscriber", call)]
    if system == "pubsub-push":
        return [Configuration("gcloud CLI", (f"gcloud pubsub subscriptions update NAME --ack-deadline={seconds}",))]
    shell = [f"aws sqs set-queue-attributes --queue-url URL --attributes VisibilityTimeout={seconds}"]
    if system == "lambda":
        function = f"aws lambda update-function-configuration --function-name NAME --timeout {math.ceil(best.cap)}"
        shell += [function] * (best.cap != now.cap)
        shell += [f"aws lambda update-event-source-mapping --uuid UUID --batch-size {best.prefetch}"] * fewer
        return [Configuration("AWS CLI", tuple(shell))]
    worker = ["ReceiveMessage: MaxNumberOfMessages=1"] * fewer
    if best.extends:
        worker.append(f"ChangeMessageVisibility: VisibilityTimeout={seconds}, every {exactly(best.heartbeat or 0)}")
    return [Configuration("AWS CLI", tuple(shell))] + [Configuration("the worker", tuple(worker))] * bool(worker)
