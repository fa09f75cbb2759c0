"""How many messages does causal broadcast buffer, by senders, delay and stability interval?

A member holds a message back until its causes have arrived, and buffers it until all members have acknowledged it.
Every member sends 100 messages per second (Poisson). Delays are exponential, so messages overtake; none is lost.
"""

from __future__ import annotations

import pandas as pd

from bench.errors import UsageError
from bench.network import Constant, Exponential, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import comparable
from bench.sweep.panels import lines
from bench.sweep.subsets import only
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds
from bench.workload.spec import Workload

RATE = 100.0
FREE = ServiceTimes(message=0, byte=0.0, fsync=0, wakeup=0)


def trial(part: str, senders: int, delay_s: float = 0.01, stability_s: float = 0.05) -> Trial:
    """Work takes no time and nothing is retransmitted: whatever waits, waits for the network."""
    if senders < 2:
        raise UsageError(f"senders {senders} is out of range: at least 2")
    return Trial(
        protocol="broadcast",
        nodes=senders,
        duration=nanoseconds(max(12 / senders, 4 * stability_s)),
        params={"order": "causal", "stability_s": stability_s, "retransmit_s": 3600.0},
        network=Network(latency=Exponential(nanoseconds(delay_s)), client_latency=Constant(0)),
        workload=Workload(clients=senders, rate=RATE * senders),
        service=FREE,
    )


def occupancy(result: Result, record: RunRecord) -> dict[str, float]:
    """Mean messages at a member, by Little's law: the rate at which they arrive times how long they stay."""
    rate = result.throughput_ops_s
    return {
        "held": rate * (1 - 1 / result.nodes) * result.figures["buffers.held_s"],
        "buffered": rate * result.figures["buffers.kept_s"],
    }


def conclude(result: SweepResult) -> Conclusion:
    """Held back by delay, buffered by stability interval."""
    df = comparable(result)
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    said, panels, parts = [], [], []
    for part, column, what, axis in (
        ("delay", "held", "held back", "mean delay"),
        ("stability", "buffered", "buffered", "stability interval"),
    ):
        rows = df[df["part"] == part]
        if rows.empty:
            continue
        rows = rows.assign(ms=rows[f"{part}_s"].astype(float) * 1e3, group=rows["senders"].map("{} senders".format))
        means = rows[rows["senders"] == rows["senders"].max()].groupby("ms")[column].mean()
        said.append(f"{shown(means.iloc[-1])} messages are {what} with a {axis} of {means.index[-1]:g} ms")
        parts.append(rows.assign(messages=rows[column], case=[f"{what}, {axis} {ms:g} ms" for ms in rows["ms"]]))
        panels.append(
            lines(
                rows,
                "ms",
                column,
                by="group",
                title=f"Messages {what} by {axis}",
                x_label=f"{axis} [ms]",
                y_label=f"messages {what} at a member",
                log_x=True,
                log_y=True,
            )
        )
    columns = {
        f"{count} senders": only(statistic("messages", how="mean"), senders=count) for count in df["senders"].unique()
    }
    return Conclusion(
        answer=f"At each of {df['senders'].max()} members, {', and '.join(said)}. These are averages, and assume that "
        "no message is lost and no member is down.",
        table=compared(pd.concat(parts), "case", columns, heading="messages at a member"),
        panels=panels[::-1],  # the buffer is the larger of the two
    )


sweep = Sweep(
    name="causal-buffers",
    question="How many messages does causal broadcast buffer, by senders, delay and stability interval?",
    grid={
        "part": ["delay", "stability"],
        "senders": [2, 3, 5],
        "delay_s": [0.001, 0.01, 0.05],
        "stability_s": [0.02, 0.1, 0.5],
    },
    parts={"delay": ["delay_s"], "stability": ["stability_s"]},
    named=["part"],
    trial=trial,
    measure=occupancy,
    seeds=3,
    metric="buffered",
    conclude=conclude,
    axes={
        "part": "What varies: the network's delay, which decides how many messages wait for their causes (delay), or "
        "the stability interval, which decides how many are buffered (stability).",
        "senders": "Number of members, at least 2. Each broadcasts 100 messages per second.",
        "delay_s": "Mean one-way delay of a message, in seconds. Delays are exponential, so with a longer one more "
        "messages overtake each other.",
        "stability_s": "Interval between a member's acknowledgements, in seconds. A message is buffered until all "
        "members have acknowledged it.",
    },
    biases=("Each message has a delay of its own. Over TCP, messages of one sender wait in the kernel instead.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
