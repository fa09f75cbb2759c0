"""Does a ring stay even when its nodes are replaced?

Each key has three replicas. In each replacement, a random node leaves and one with another name joins.
"""

from __future__ import annotations

from random import Random

from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.sweep.subsets import only
from bench.units import plural
from protocols.partitioning.measures import spread_of
from protocols.partitioning.ring import Ring, even_tokens

REPLICAS = 3
RINGS = {"4 chosen": 4, "16 chosen": 16, "100 random": 100, "256 random": 256}
"""Tokens a node, and how they are found."""


def fullest(nodes: int, tokens: str, replaced: int, seed: int) -> dict[str, float]:
    """``peak``: the load of the fullest node over the mean, after so many replacements."""
    number = seed - 1  # in the names of the nodes
    rng = Random(number)
    allocate = even_tokens if "chosen" in tokens else None
    ring = Ring([f"r{number}-n{at}" for at in range(nodes)], RINGS[tokens], allocate=allocate)
    for again in range(1, replaced + 1):
        ring = ring.removing(rng.choice(ring.nodes)).adding(f"r{number}-n{nodes + again}")
    return {"peak": spread_of(ring.shares(REPLICAS)).peak}


def conclude(result: SweepResult) -> Conclusion:
    """The fullest node at first and in the end."""
    df = result.complete()
    last = df["replaced"].max()
    medians = df.groupby(["nodes", "tokens", "replaced"])["peak"].median().unstack()
    ends = medians[last]
    worst, best = ends.idxmax(), ends.idxmin()
    answer = (
        f"After {plural(last, 'replacement')}, the fullest node has {ends[worst]:.2f} times the mean load with "
        f"{worst[1]} tokens per node"
    )
    answer += f", and {ends[best]:.2f} times with {best[1]} ones" * (best[1] != worst[1])
    answer += f". This assumes {REPLICAS} replicas per key, and that a new node does not inherit the old one's tokens."
    columns = {
        f"fullest node / mean, {count} replaced": only(statistic("peak", source="computed"), replaced=count)
        for count in medians.columns
    }
    panel = lines(
        df.assign(tokens=df["tokens"] + " tokens"), "replaced", "peak", by="tokens", from_zero=False,
        title="How even a ring stays", x_label="nodes replaced", y_label="load of the fullest node / mean",
    )  # fmt: skip
    return Conclusion(answer=answer, table=compared(df, ["tokens", "nodes"], columns), panels=[panel])


sweep = Sweep(
    name="ring-replacements",
    question="Does a ring stay even when its nodes are replaced?",
    grid={"nodes": [30], "tokens": list(RINGS), "replaced": [0, 30, 60, 120]},
    named=("tokens",),
    compute=fullest,
    seeds=10,
    metric="peak",
    conclude=conclude,
    axes={
        "nodes": "Number of nodes on the ring, which stays the same as nodes are replaced.",
        "tokens": "Number of tokens per node, and how they are found: chosen ones take load from the fullest nodes, "
        "and random ones are drawn.",
        "replaced": "How many times a random node leaves and a new one joins before the ring is measured.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
