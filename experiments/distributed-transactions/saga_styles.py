"""Who directs a saga: an orchestrator, or nobody? Messages, latency, and what one more step changes.

Each step is a service on a server of its own. In a second part the parcel service is down, and a client asks where its
order hangs. Events go straight to the next service; ``saga_broker.py`` puts a broker between them.
"""

from __future__ import annotations

from difflib import SequenceMatcher
from typing import TYPE_CHECKING

import numpy as np

from bench.faults.spec import Crash
from bench.history.history import OK
from bench.history.readers.columns import operations_of
from bench.network import Constant, Network
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import lines
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload
from protocols.requests import Order
from protocols.transactions.choreography.rules import rules_with
from protocols.transactions.saga.table import steps_of

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

STYLES = {"orchestrated": "saga", "choreographed": "choreography"}
STEPS = 6
"""Of an order without further ones."""
DELAY_S = 0.001
WORRY_S, ASK_AGAIN_S = 0.2, 0.05


def changed_lines(style: str, steps: int) -> int:
    """Lines of tables or rules that differ, or are new, with one step more.

    >>> changed_lines("orchestrated", 6), changed_lines("choreographed", 6)
    (1, 3)
    """

    def text(more: int) -> list[str]:
        if style == "orchestrated":
            return [repr(step) for step in steps_of(Order(1, "buyer1", "article1", 1), more, locks=False)]
        return [repr(rule) for rule in rules_with(more)]

    before, after = text(steps - STEPS), text(steps - STEPS + 1)
    changes = SequenceMatcher(a=before, b=after, autojunk=False).get_opcodes()
    return sum(end - begin for what, _, _, begin, end in changes if what != "equal")


def predicted_s(style: str, steps: int) -> float:
    """To the first server and back to the client, and what is between: two messages a step, or one.

    None for a step on the server of its orchestrator, which one of n is, or of the step before it.
    """
    servers = steps - 2
    return DELAY_S * (2 + 2 * steps * (1 - 1 / servers) if style == "orchestrated" else steps)


def trial(part: str, style: str, steps: int) -> Trial:
    """Few orders at a time, so that none waits for another."""
    more = steps - STEPS
    hangs = part == "an order hangs"
    params: dict[str, object] = {"more": more}
    if hangs:
        params |= {"worry_s": WORRY_S, "ask_again_s": ASK_AGAIN_S, "operation_timeout_s": 30.0}
    if hangs and style == "orchestrated":
        params |= {"patience_s": 0.0, "cancel_s": 0.0}
    fault = Crash(at=nanoseconds(1), target="n4", down=nanoseconds(1))
    return Trial(
        protocol=STYLES[style],
        nodes=4 + more,
        duration=nanoseconds(3),
        network=Network(latency=Constant(nanoseconds(DELAY_S))),
        service=ServiceTimes(message=0, byte=0.0, wakeup=0, fsync=0),
        params=params,
        workload=Workload(
            clients=10, rate=50.0, keys=100, kind="transactions", functions=(("order", 0.9), ("books", 0.1))
        ),
        faults=(fault,) if hangs else (),
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """What orders took that were sent, messages between servers, and how many questions found one that hangs."""
    history = operations_of(record.history)
    sent = [each for each in history if each.function == "order" and each.outcome == OK and each.result == "sent"]
    orders = sum(each.function == "order" for each in history)
    asked = [mark.fields["questions"] for mark in record.marks if mark.name == "located"]
    steps = result.spec.nodes + 2
    return {
        "order_s": float(np.mean([each.completed - each.invoked for each in sent])) / 1e9,
        "messages": result.messages.server / orders,
        "lines": float(changed_lines({name: style for style, name in STYLES.items()}[result.protocol], steps)),
        "questions": float(np.mean(asked)) if asked else None,
    }


def conclude(result: SweepResult) -> Conclusion:
    """Both styles by the number of steps."""
    df = result.complete("order_s")
    df = df.assign(model=[predicted_s(row.style, row.steps) for row in df.itertuples()])
    calm, hanging = (df[df["part"] == part] for part in ("calm", "an order hangs"))
    answers, panels = [], []
    shown = {"by": "style", "x_label": "steps"}
    if len(calm):
        each = calm[calm["steps"] == calm["steps"].max()].groupby("style", sort=False)
        answers += [
            f"{style}, {rows['steps'].iloc[0]} steps take {1e3 * rows['order_s'].median():.1f} ms and "
            f"{rows['messages'].median():.0f} messages, and one more changes {rows['lines'].median():.0f} "
            f"line{'s' * int(rows['lines'].median() > 1)}"
            for style, rows in each
        ]
        panels += [
            lines(calm, "steps", "order_s", model="model", mean=True, scale=1e3, title="What an order takes",
                  y_label="[ms]", **shown),
            lines(calm, "steps", "messages", title="Messages between servers", y_label="an order", **shown),
        ]
    asked = hanging.groupby("style", sort=False)["questions"].mean().dropna()
    if len(asked):
        answers.append("where an order hangs is known after " + ", ".join(
            f"{count:.1f} question{'s' * int(count > 1)} ({style})" for style, count in asked.items()))
        panels.append(lines(hanging, "steps", "questions", mean=True, title="Until it is known where an order hangs",
                            y_label="questions", **shown))
    answer = "; ".join(answers) or "no trial was complete"
    details = ["Assumes that events go straight to the next service. With a broker, see `bench sweep saga_broker`."]
    return Conclusion(answer=f"{answer[:1].upper()}{answer[1:]}.", details=details, panels=panels)  # fmt: skip


sweep = Sweep(
    name="saga-styles",
    question="Who should direct a saga: an orchestrator, or nobody?",
    grid={"part": ["calm", "an order hangs"], "style": list(STYLES), "steps": [6, 8, 10, 14]},
    named=("part", "style"),
    live_where=lambda part, steps, **_: part == "calm" and steps == STEPS,
    trial=trial,
    measure=measure,
    seeds=3,
    metric="order_s",
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
