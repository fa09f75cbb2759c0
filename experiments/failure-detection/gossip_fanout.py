"""How far does a rumor get, at what cost, and how soon?

One replica receives an update, and the protocol runs in synchronised rounds until nobody spreads it any more. Rumors
are pushed or pulled, and replicas lose interest by different rules. The results are compared with the means that
Demers et al. (1987) published.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

import numpy as np

from bench.errors import UsageError
from bench.network import Constant, Network
from bench.results.answer import Metric, shown, words
from bench.runtime.sim.world import World
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import contenders, filled
from bench.sweep.panels import pairs
from bench.trial import ServiceTimes
from protocols.gossip import Client, ClientConfig, GossipConfig, Server, formulas
from protocols.requests import Write

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

MS = 1_000_000
PERIOD = 100 * MS
WAYS: dict[str, dict[str, Any]] = {
    "push k=1": {"k": 1},
    "push k=2": {"k": 2},
    "push k=3": {"k": 3},
    "push blind k=1": {"k": 1, "loses_interest": "blind", "by": "coin"},
    "push blind k=2": {"k": 2, "loses_interest": "blind", "by": "coin"},
    "pull k=1": {"k": 1, "rumors": "pull"},
    "pull k=2": {"k": 2, "rumors": "pull"},
    "anti-entropy push": {"rumors": "off", "anti_entropy": "push"},
    "anti-entropy pull": {"rumors": "off", "anti_entropy": "pull"},
    "anti-entropy push-pull": {"rumors": "off", "anti_entropy": "push-pull"},
}
"""Rumors lose interest by feedback and a counter up to k; blind ones with a probability of 1/k after each round."""
PUBLISHED: dict[tuple[str, int], dict[str, float]] = {
    ("push k=1", 1000): {"residue": 0.176, "traffic": 1.74, "rounds": 16.8},
    ("push k=2", 1000): {"residue": 0.037, "traffic": 3.30, "rounds": 16.9},
    ("push k=3", 1000): {"residue": 0.011, "traffic": 4.53, "rounds": 17.4},
    ("push blind k=1", 1000): {"residue": 0.96, "traffic": 0.04, "rounds": 38.0},
    ("push blind k=2", 1000): {"residue": 0.205, "traffic": 1.59, "rounds": 33.0},
    ("pull k=1", 1000): {"residue": 3.1e-2, "traffic": 2.70, "rounds": 17.63},
    ("pull k=2", 1000): {"residue": 5.8e-4, "traffic": 4.49, "rounds": 15.39},
    ("anti-entropy push", 100): {"rounds": 12.3},
    ("anti-entropy push", 1000): {"rounds": 18.1},
    ("anti-entropy pull", 100): {"rounds": 9.8},
    ("anti-entropy pull", 1000): {"rounds": 13.7},
    ("anti-entropy push-pull", 100): {"rounds": 6.5},
    ("anti-entropy push-pull", 1000): {"rounds": 9.1},
}
"""Means as Demers et al. print them (tables 1 to 3, and their text)."""


class Counting(Server):
    """The replica, which counts the updates that it sends."""

    sent = 0

    def _hot_items(self, ctx: Any) -> Any:
        items = super()._hot_items(ctx)
        Counting.sent += len(items)
        return items


def epidemic(way: str, members: int, seed: int) -> dict[str, float | None]:
    """Let one go: the share that never heard, updates sent a member, and the round in which the last one heard."""
    params = {"anti_entropy": "off", **WAYS[way]}
    config = GossipConfig(period_s=PERIOD / 1e9, anti_entropy_s=PERIOD / 1e9, synchronised=True, **params)
    service = ServiceTimes(message=1000, byte=0.0, fsync=1000, wakeup=0)
    world = World(seed - 1, Network(latency=Constant(MS)), service, hashing=False)
    for number in range(members):
        world.add(f"n{number + 1}", lambda: Counting(config), server=True)
    client = world.add("c1", lambda: Client(ClientConfig()), server=False)
    Counting.sent = 0
    for machine in [*world.servers, client]:
        world.boot(machine)
    world.run(PERIOD - 20 * MS)
    world.request(client, 1, Write("k", b"news"))
    origin = PERIOD
    rounds = 0
    while rounds < 400:
        rounds += 1
        world.run(origin + rounds * PERIOD - 10 * MS)
        known = sum(1 for mark in world.marks if mark.name == "heard")
        hot = sum(1 for mark in world.marks if mark.name == "heard") - sum(
            1 for mark in world.marks if mark.name == "cooled"
        )
        if hot == 0 or (config.rumors == "off" and known == members):
            break
    heard = [mark.at for mark in world.marks if mark.name == "heard"]
    return {
        "residue": 1 - len(heard) / members,
        "traffic": None if config.rumors == "off" else Counting.sent / members,
        "rounds": float(max(0, max(heard) - origin) // PERIOD + 1),
    }


def beside(df: pd.DataFrame) -> list[tuple[str, float]]:
    """Each published mean that was measured, too: which, and how many standard errors it is away from ours."""
    found = []
    for (way, members), rows in df.groupby(["way", "members"], sort=False):
        for name, published in PUBLISHED.get((str(way), int(members)), {}).items():
            if (error := rows[name].sem()) > 0:
                found.append((f"{way}, {members} members, {name}", abs(rows[name].mean() - published) / error))
    return found


def in_paper(rows: pd.DataFrame) -> Metric:
    """The share that never hears, as Demers et al. published it for this cell."""
    residue = PUBLISHED.get((rows["way"].iloc[0], int(rows["members"].iloc[0])), {}).get("residue")
    return words("-" if residue is None else shown(residue, "share"))


def conclude(result: SweepResult) -> Conclusion:
    """Means, beside those that were published."""
    df = result.complete("traffic")
    means = df.groupby(["way", "members"], sort=False)[["residue", "traffic", "rounds"]].mean()
    sizes = list(df["members"].unique())[:2]
    rumors = means.dropna()
    rumors = rumors[rumors.index.get_level_values("members") == sizes[-1]]
    answer, details = [], []
    if len(rumors):
        (way, members), best = rumors["residue"].idxmin(), rumors.loc[rumors["residue"].idxmin()]
        missed = f"{shown(best.residue, 'share')} of {members:,} never hear it"
        trials = df[(df["members"] == members) & df["way"].isin(rumors.index.unique("way"))]
        answer.append(
            contenders(trials, "way", "residue", how="mean").claim(
                f"Of the rumors, '{way}' reaches the most members: {missed}, at a cost of {best.traffic:.2g} updates "
                "per member.",
                f"the rumor that reaches the most members ({missed})",
                repr,
            )
        )
    if published := beside(df):
        near = sum(away <= 3 for _, away in published)
        far, away = max(published, key=lambda pair: pair[1])
        details.append(
            f"{near} of {len(published)} means published by Demers et al. are within 3 standard errors of ours; the "
            f"farthest is {far} ({away:.1f})."
        )
    if len(rumors) and rumors["residue"].max() > 0:
        answer.append("A rumor can die out before everyone has heard it, so back it with anti-entropy.")
    columns = {
        f"share of {sizes[-1]:,} members that never hear": statistic("residue", "share", "mean"),
        "the same in Demers et al.": in_paper,
        "updates sent per member": statistic("traffic", how="mean"),
        "rounds until the last one hears": statistic("rounds", how="mean"),
    }
    table = filled(compared(df[df["members"] == sizes[-1]], "way", columns, heading="how the update spreads"))
    df = df.assign(**{f"rounds.{size}": df["rounds"].where(df["members"] == size) for size in sizes})
    return Conclusion(
        answer=" ".join(answer) or f"Everybody heard after {means['rounds'].max():.3g} rounds at most, on average.",
        table=table,
        details=details,
        panels=[
            *([price(rumors)] if len(rumors) else []),
            pairs(df, "way", {f"{size} members": f"rounds.{size}" for size in sizes},
                  title="How soon the last one hears", x_label="rounds until the last member hears"),
        ],
    )  # fmt: skip


def price(means: pd.DataFrame) -> Panel:
    """Who never hears, against what is sent: ours, the published, and the curve that all push epidemics lie on."""

    def draw() -> Figure:
        from matplotlib.figure import Figure

        from bench.report.drawings.theme import INK
        from bench.report.plotting.scales import plain_log
        from bench.report.plotting.style import style

        x = np.linspace(0.02, 5, 100)
        known = [PUBLISHED[place] for place in means.index if place in PUBLISHED]
        theirs = [100 * each["residue"] for each in known]
        with style() as palette:
            figure = Figure(figsize=(5.4, 3.8))
            axes = figure.subplots()
            for (way, _), row in means.iterrows():
                axes.plot(row.traffic, 100 * row.residue, "o", color=palette[list(WAYS).index(way)], label=way)
            if known:
                axes.plot([each["traffic"] for each in known], theirs, "x", color=INK, ms=9, mew=0.8, zorder=1,
                          label="Demers et al.")  # fmt: skip
            predicted = [100 * formulas.residue_of_traffic(each) for each in x]
            axes.plot(x, predicted, ":", color=INK, zorder=1, label="predicted for push")
            plain_log(axes, "y", [*(100 * means["residue"][means["residue"] > 0]), *theirs, *predicted])
            axes.set(xlabel="updates sent per member", ylabel="members that never hear the rumor [%]")
            figure.legend(loc="outside upper left", ncols=3, fontsize=8)
            return figure

    return Panel(
        title="Members that miss a rumor, against its traffic",
        caption="Means over trials. The prediction is exp(-updates per member). A rumor that all heard has no dot.",
        draw=draw,
    )


def known(way: str, members: int) -> bool:
    """True; an invalid size is refused before any work."""
    if members < 2:
        raise UsageError(f"members {members} is out of range: at least 2")
    return True


sweep = Sweep(
    name="gossip-fanout",
    question="How far does a rumor get, at what cost, and how soon?",
    grid={"way": list(WAYS), "members": [100, 1000]},
    named=("way",),
    where=known,
    compute=epidemic,
    seeds=30,
    metric="residue",
    conclude=conclude,
    axes={
        "way": "How an update spreads: a rumor is pushed to or pulled from a random member each round, until k "
        "contacts already knew it or, if blind, until a coin with probability 1/k stops it. Anti-entropy compares "
        "whole states each round and never stops.",
        "members": "Number of replicas. The rounds needed grow with its logarithm.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
