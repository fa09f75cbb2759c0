"""How large do version vectors get, and what does pruning them cost?

No cluster runs. Random actors write one key, each having seen the write before, so no two versions are concurrent. A
replica that is ``behind`` by some writes compares its vector with the newest: every conflict that it finds is false.
"""

from __future__ import annotations

from collections import Counter
from random import Random

import msgspec

from bench.errors import UsageError
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import comparable
from bench.sweep.panels import lines
from protocols.clocks import pruned
from protocols.clocks.vectors import Vector, Version, order

WRITES = 2000
"""Of a trial; the second half is measured."""


def possible(actors: int, limit: int, behind: int) -> bool:
    """True; invalid values are refused before any work."""
    for name, value, least in (("actors", actors, 1), ("limit", limit, 0), ("behind", behind, 1)):
        if not least <= value <= WRITES // 2:
            raise UsageError(f"{name} {value} is out of range: {least} to {WRITES // 2}")
    return True


def compute(actors: int, limit: int, behind: int, seed: int) -> dict[str, float]:
    """Entries and encoded bytes of the last vector; the share of comparisons that find a conflict. Limit 0: none."""
    rng = Random(seed)
    counts: Counter[str] = Counter()
    entries: pruned.Recent = ()
    vectors: list[Vector] = []
    for _ in range(WRITES):
        actor = f"{rng.randrange(actors):08x}"
        counts[actor] += 1
        entries = pruned.write(entries, Version(counts[actor], actor), limit)
        vectors.append(pruned.vector(entries))
    orders = [order(vectors[at - behind], vectors[at]) for at in range(WRITES // 2, WRITES)]
    return {
        "entries": len(entries),
        "bytes": len(msgspec.msgpack.encode(vectors[-1])),
        "false_siblings": orders.count("concurrent") / len(orders),
    }


def conclude(result: SweepResult) -> Conclusion:
    """Size against false siblings, with the most actors."""
    df = comparable(result, "bytes")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = df.assign(pruning=[f"at most {limit} entries" if limit else "unpruned" for limit in df["limit"]])
    most = df["actors"].max()
    largest = df[df["actors"] == most]
    means = largest.groupby("pruning", sort=False)[["bytes", "false_siblings"]].mean()
    size, false = means["bytes"], means["false_siblings"]
    conflicts = "No comparison found a false conflict."
    if false.max() > 0:
        conflicts = f"With {false.idxmax()}, {shown(false.max(), 'share')} of comparisons find a false conflict."
    answer = f"With {most} actors, a vector takes {shown(size.max())} bytes ({size.idxmax()}). {conflicts}"
    columns = {
        "entries": statistic("entries", how="mean"),
        "bytes": statistic("bytes", how="mean"),
        "comparisons that find a false conflict": statistic("false_siblings", "share", "mean"),
    }
    panels = [
        lines(df, "actors", "false_siblings", by="pruning", title="False siblings", scale=100.0, log_x=True,
              x_label="actors that write the key", y_label="comparisons that find a false conflict [%]"),
        lines(df, "actors", "bytes", by="pruning", title="Size of a vector", log_x=True, log_y=True,
              x_label="actors that write the key", y_label="size of a vector [bytes]"),
    ]  # fmt: skip
    table = compared(largest, "pruning", columns, heading=f"vector of {most} actors")
    return Conclusion(answer=answer, table=table, panels=panels)


sweep = Sweep(
    name="vector-size",
    question="How large do version vectors get, and what does pruning them cost?",
    grid={"actors": [3, 10, 12, 20, 50, 100, 200], "limit": [0, 10, 50], "behind": [1]},
    compute=compute,
    where=possible,
    seeds=3,
    metric="false_siblings",
    conclude=conclude,
    axes={
        "actors": "Number of actors that write the key, at most 1,000. An unpruned vector has an entry for each.",
        "limit": "Most entries that a vector keeps before the oldest is pruned; 0 means no pruning. A lower limit "
        "gives smaller vectors and more false conflicts.",
        "behind": "Number of writes that a replica has missed when it compares its vector with the newest. With "
        "more, a pruned vector finds more false conflicts.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
