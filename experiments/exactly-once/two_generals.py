"""Can any number of acknowledgements make two generals sure of each other?

Computed: every pair of rules by which they may decide after so many messages, against every loss of messages. A
reliable channel is the control, on which the same search finds a solution.
"""

from __future__ import annotations

import pandas as pd

from bench.errors import UsageError
from bench.results.answer import Metric
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared
from bench.sweep.panels import tables
from protocols.delivery.generals import census

MOST = 4
"""Messages; with five the second general alone has 2^43 rules."""


def enumerable(messages: int, channel: str) -> bool:
    """True, or a usage error before any work."""
    if not 0 <= messages <= MOST:
        raise UsageError(f"messages {messages} is out of range: 0 to {MOST}")
    return True


def count(messages: int, channel: str, seed: int) -> dict[str, float]:
    """Pairs of rules, by what they lead to."""
    found = census(messages, lossy=channel == "lossy")
    return {"pairs": sum(found), **found._asdict()}


def _exact(metric: str) -> Column:
    """A count with all its digits."""

    def cell(rows: pd.DataFrame) -> Metric:
        value = float(rows[metric].iloc[0])
        return Metric(text=f"{value:,.0f}", value=value, source="computed")

    return cell


def conclude(result: SweepResult) -> Conclusion:
    """The solutions on each channel."""
    df = result.complete("solutions")
    if not len(df):
        return Conclusion(answer="No cell was computed.")
    told = [
        f"On a {channel} channel, the search finds a pair of rules that solves the problem."
        if rows["solutions"].any()
        else f"On a {channel} channel, no pair of rules solves the problem with any number of messages tried "
        f"(at most {rows['messages'].max()})."
        for channel, rows in df.groupby("channel", sort=False)
    ]
    columns = {
        "pairs of rules": _exact("pairs"),
        "one may attack alone": _exact("alone"),
        "solutions": _exact("solutions"),
    }
    table = compared(df.sort_values("channel", kind="stable"), ["channel", "messages"], columns)
    solutions = {"pairs of rules that solve the problem": lambda rows: rows["solutions"].iloc[0]}
    panel = tables(df, "channel", "messages", solutions, title="Solutions by channel and number of messages",
                   x_label="messages before the generals decide", more_is_better=True)  # fmt: skip
    return Conclusion(answer=" ".join(told), table=table, panels=[panel])


sweep = Sweep(
    name="two-generals",
    question="Can any number of acknowledgements make two generals sure of each other?",
    grid={"messages": [1, 2, 3, 4], "channel": ["lossy", "reliable"]},
    named=("channel",),
    where=enumerable,
    compute=count,
    seeds=1,
    metric="solutions",
    axes={
        "messages": "Number of messages that the generals send in turn before they decide, from 0 to 4.",
        "channel": "A lossy channel may lose any message. A reliable one loses none, and is the control on which a "
        "solution exists.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
