"""Should an application find a tenant's shard by a hash, or in a directory that can place large tenants by hand?

Tenants have sizes by Zipf's law, and each stays whole on one server. The directory begins as the hash. Each of its
entries moves the tenant from the fullest to the emptiest server that narrows the gap between the two most.
"""

from __future__ import annotations

from bench.errors import UsageError
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from protocols.partitioning.directory import Directory
from protocols.partitioning.hashing import hash_key


def measured(tenants: int, servers: int, skew: float, entries: int, seed: int) -> dict[str, float]:
    """The fullest server over the mean, the least that any placement can reach, and the share of the data moved."""
    if min(tenants, servers) < 1:
        raise UsageError("tenants and servers must be at least 1")
    sizes = {f"tenant-{seed}-{rank}": rank**-skew for rank in range(1, tenants + 1)}
    total = sum(sizes.values())
    directory = Directory(0, lambda tenant: str(hash_key(tenant) % servers))

    def placed() -> list[tuple[float, str, list[str]]]:
        held: dict[str, list[str]] = {str(server): [] for server in range(servers)}
        for tenant in sizes:
            held[directory.owner(tenant)].append(tenant)
        return sorted((sum(sizes[tenant] for tenant in own), server, own) for server, own in held.items())

    for _ in range(entries):
        order = placed()
        (least, emptiest, _), (most, _, own) = order[0], order[-1]
        _, best = min((abs((most - least) / 2 - sizes[tenant]), tenant) for tenant in own)
        if sizes[best] >= most - least:
            break
        directory = directory.moving(best, emptiest)
    return {
        "fullest": placed()[-1][0] * servers / total,
        "bound": max(1.0, max(sizes.values()) * servers / total),
        "moved": sum(sizes[tenant] for tenant in directory.moved) / total,
    }


def conclude(result: SweepResult) -> Conclusion:
    """What the entries bring at the middle skew."""
    df = result.complete().sort_values(["skew", "entries"])
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    skews = sorted(df["skew"].unique())
    middle = df[df["skew"] == skews[len(skews) // 2]]
    fullest = middle.groupby("entries")["fullest"].median()
    bound = middle["bound"].median()
    answer = (
        f"If a directory places {fullest.index[-1]} tenants, the fullest server has {fullest.iloc[-1]:.2f} times the "
        f"mean, against {fullest.iloc[0]:.2f} times with {fullest.index[0] or 'a hash alone'}. This assumes that the "
        f"tenants' sizes have a skew of {middle['skew'].iloc[0]:g}"
    )
    answer += f", at which no directory gets below {bound:.2f} without splitting a tenant." if bound > 1 else "."
    columns = {
        "fullest server / mean": statistic("fullest", source="computed"),
        "lowest possible": statistic("bound", source="computed"),
        "data moved": statistic("moved", "share", source="computed"),
    }
    ends = df[df["entries"].isin([df["entries"].min(), df["entries"].max()])]
    panel = lines(df, "entries", "fullest", by="skew", model="bound", title="What a directory brings over a hash",
                  model_label="lowest possible without splitting a tenant", x_label="tenants placed by the directory",
                  y_label="data on the fullest server / mean")  # fmt: skip
    return Conclusion(answer=answer, table=compared(ends, ["skew", "entries"], columns), panels=[panel])


sweep = Sweep(
    name="tenants",
    question="Should an application shard its tenants by a hash or by a directory?",
    grid={"tenants": [1000], "servers": [8], "skew": [0.6, 0.9, 1.2], "entries": [0, 2, 5, 10, 20]},
    compute=measured,
    seeds=10,
    metric="fullest",
    conclude=conclude,
    axes={
        "tenants": "Number of tenants, such as customers, whose data stays together on one server.",
        "servers": "Number of servers.",
        "skew": "Zipf exponent of the tenants' sizes; 0 makes them all equal.",
        "entries": "The most tenants that the directory places; the hash places the others. 0 is the hash alone.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
