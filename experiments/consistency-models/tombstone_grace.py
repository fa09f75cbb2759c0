"""What does a replica that is away for long do to deletes and to tombstones, for each way of collecting them?

Three replicas hold an OR-Set whose elements are deleted at an even rate. One is cut off, and takes an add every day.
"""

from __future__ import annotations

import math
from typing import TYPE_CHECKING

from bench.advisor.questions.subjects.tombstones import Step, away, scripted
from bench.errors import UsageError
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.subsets import one_world
from bench.trial import Trial

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

DELETES = 3
"""Per day, which is one simulated second."""
LEAVES, MOST_DAYS = 2, 60
WAYS = {
    "grace": {"tombstones": "grace"},
    "rejoin-empty": {"tombstones": "grace", "rejoin": "discard"},
    "stable": {"tombstones": "stable"},
}


def trial(collection: str, grace_days: float, absence_days: float) -> Trial:
    """The deletes begin with the absence, and go on until both it and the grace period are over."""
    for name, days in (("grace_days", grace_days), ("absence_days", absence_days)):
        if not 1 <= days <= MOST_DAYS:
            raise UsageError(f"{name} {days:g} is out of range: from 1 to {MOST_DAYS}")
    days = max(grace_days, absence_days) + 1
    rows = range(math.ceil(days * DELETES))
    steps: list[Step] = [(0.1, 0, "add", row) for row in rows]
    steps += [(LEAVES + (row + 0.5) / DELETES, 0, "remove", row) for row in rows]
    steps += [(LEAVES + day + 0.5, 2, "add", 1000 + day) for day in range(int(absence_days))]
    params = WAYS[collection] | {"set_type": "or-set", "gc_grace_s": float(grace_days), "gossip_interval_s": 1 / 8}
    return scripted("set", steps, 3, LEAVES + days + 1, params, faults=(away(3, LEAVES, absence_days),))


def conclude(result: SweepResult) -> Conclusion:
    """What each way costs once the absence exceeds the grace period."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df)
    grace = df["grace_days"].map("{:g} days".format)
    names = {"grace": "grace of {}", "rejoin-empty": "grace of {}, rejoin empty", "stable": "when stable"}
    df = df.assign(
        way=[names[way].format(days) for way, days in zip(df["collection"], grace, strict=True)],
        back=df["resurrected_deletes"] / (DELETES * df["absence_days"]).round(),
        lost=df["lost_writes"] / df["absence_days"].astype(int),
        kept=df["replicas.peak_tombstones"] / DELETES,
    )
    longest = df[df["absence_days"] == df["absence_days"].max()]
    days = f"{df['absence_days'].max():g} days"
    plain = df[df["collection"] == "grace"]
    within, beyond = (plain[side] for side in (plain["absence_days"] < plain["grace_days"], plain["back"] > 0))
    first = (
        f"A grace period brought back {shown(within['back'].max(), 'share')} of the missed deletes after a shorter "
        f"absence, and up to {shown(beyond['back'].max(), 'share')} after a longer one."
        if len(within) and len(beyond)
        else f"Up to {shown(df['back'].max(), 'share')} of the missed deletes came back."
    )
    prices = []
    if len(rows := longest[longest["collection"] == "stable"]):
        prices.append(
            f"collection when stable brought back {shown(rows['back'].max(), 'share')} and kept "
            f"{rows['kept'].max():.0f} days of tombstones"
        )
    if len(rows := longest[longest["collection"] == "rejoin-empty"]):
        prices.append(
            f"rejoining empty brought back {shown(rows['back'].max(), 'share')} and lost "
            f"{shown(rows['lost'].max(), 'share')} of that replica's writes"
        )
    columns = {
        "missed deletes that came back": statistic("back", "share", "mean"),
        "its own writes lost": statistic("lost", "share", "mean"),
        "days of tombstones": statistic("kept", how="max"),
    }
    return Conclusion(
        answer=first + f" After {days}, {'; '.join(prices)}." * bool(prices),
        table=compared(longest, "way", columns, heading=f"collection, absence of {days}"),
        panels=[Panel("Harm and tombstones by the length of the absence", "Means over trials.", lambda: draw(df))],
    )


def draw(df: pd.DataFrame) -> Figure:
    """Harm of both sorts, and the cost. A colour is a grace period, and a dashed line rejoins empty."""
    from matplotlib.figure import Figure

    from bench.report.drawings.canvas import COLOURS
    from bench.report.drawings.theme import HEIGHT, INK, WIDTH

    figure = Figure(figsize=(WIDTH * 1.3, HEIGHT))
    colours = {days: COLOURS[at % len(COLOURS)] for at, days in enumerate(df["grace_days"].unique())}
    shown_as = {
        "back": ("missed deletes back [%]", 100),
        "lost": ("its own writes lost [%]", 100),
        "kept": ("tombstones [days of deletes]", 1),
    }
    for axes, (column, (name, scale)) in zip(figure.subplots(1, 3), shown_as.items(), strict=True):
        for way, rows in df.groupby("way", sort=False):
            means, first = rows.groupby("absence_days")[column].mean() * scale, rows.iloc[0]
            style = {"grace": "o-", "rejoin-empty": "x--", "stable": ":"}[first["collection"]]
            colour = INK if first["collection"] == "stable" else colours[first["grace_days"]]
            axes.plot(means.index, means, style, color=colour, markersize=4, label=way if column == "back" else None)
        axes.set(xlabel="absence [days]", ylabel=name, xlim=(0, None), ylim=(-4, 104) if scale > 1 else (0, None))
    figure.legend(loc="outside lower center", ncols=3)
    return figure


sweep = Sweep(
    name="tombstone_grace",
    question="How long may a replica be away before deletes come back, and what do the alternatives cost?",
    grid={"collection": list(WAYS), "grace_days": [3, 10], "absence_days": [2, 3, 4, 10, 11, 15, 20]},
    trial=trial,
    seeds=5,
    metric="resurrected_deletes",
    conclude=conclude,
    named=["collection"],
    axes={
        "collection": "When tombstones go. grace: after the grace period. rejoin-empty: the same, but a replica that "
        "has missed one discards its state. stable: once every replica has them, whatever the grace period.",
        "grace_days": "Days for which a tombstone is kept. Cassandra's gc_grace_seconds is 10 days by default.",
        "absence_days": "Days for which one replica is cut off from the other two.",
    },
    biases=(
        "A simulated second stands for a day, and the replicas gossip every three hours. A slower repair adds to the "
        "absence.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
