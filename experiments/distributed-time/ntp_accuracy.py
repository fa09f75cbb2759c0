"""How wrong is the offset that NTP measures, by the asymmetry and the jitter of the path?

A client whose clock is off polls a server every second over simulated links with a round trip of 40 ms, plus queueing.
"""

from __future__ import annotations

from statistics import fmean

from bench.errors import UsageError
from bench.network import Exponential
from bench.network.spec import Network, Regions
from bench.runtime.sim.world import World
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines, unfolded
from bench.sweep.subsets import only
from bench.units import nanoseconds
from protocols.clocks.ntp import STAGES, Peer
from protocols.node import MILLISECOND, SECOND

ROUND_TRIP, BEHIND, POLLS = 40 * MILLISECOND, 70 * MILLISECOND, 400
ESTIMATES = {"one exchange": "single", "fastest of 8": "filtered"}


def possible(asymmetry_s: float, queueing_s: float) -> bool:
    """Refuse invalid links."""
    if not 0 <= nanoseconds(asymmetry_s) < ROUND_TRIP:
        raise UsageError(f"asymmetry_s {asymmetry_s:g} is out of range: 0 to below the round trip, 0.04")
    if not 0 <= queueing_s <= 1:
        raise UsageError(f"queueing_s {queueing_s:g} is out of range: 0 to 1")
    return True


def errors(asymmetry_s: float, queueing_s: float, seed: int) -> dict[str, float]:
    """The mean absolute error of each estimate; each message is queued for an exponential time of that mean."""
    more = nanoseconds(asymmetry_s)
    rtt = ((0, ROUND_TRIP - more), (ROUND_TRIP + more, 0))
    regions = Regions(names=("server", "client"), rtt=rtt, place=(0, 1))
    queues = tuple((name, Exponential(nanoseconds(queueing_s))) for name in ("Poll", "Time") if queueing_s)
    world = World(seed, Network(regions=regions, by_message=queues))
    server, client = (world.add(name, lambda: Peer(SECOND), server=True) for name in ("n1", "n2"))
    client.clock.offset = -BEHIND
    world.boot(server)
    world.boot(client)
    world.run(POLLS * SECOND)
    found = [mark.fields for mark in world.marks[STAGES:]]
    return {
        **{
            f"error_s.{name}": fmean(abs(each[key] - BEHIND) for each in found) / 1e9 for name, key in ESTIMATES.items()
        },
        "within_bound": fmean(abs(each["filtered"] - BEHIND) <= each["bound"] for each in found),
    }


def conclude(result: SweepResult) -> Conclusion:
    """The error by asymmetry."""
    df = unfolded(result.frame(), ["error_s"], "estimate", list(ESTIMATES)).dropna(subset="error_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    worst = df[(df["asymmetry_s"] == df["asymmetry_s"].max()) & (df["queueing_s"] == df["queueing_s"].min())]
    answer = (
        f"If one direction takes {worst['asymmetry_s'].max() * 1e3:g} ms longer than the other, the offset is wrong by "
        f"{worst['error_s'].mean() * 1e3:.1f} ms. A client knows only that the error is within half the round trip, "
        f"which held for {df['within_bound'].mean():.0%} of the filtered estimates."
    )
    names = [
        f"{mean * 1e3:g} ms queueing, {estimate}" if mean else "no queueing"
        for mean, estimate in zip(df["queueing_s"], df["estimate"], strict=True)
    ]
    panel = lines(
        df.assign(ms=df["asymmetry_s"] * 1e3, line=names),
        "ms",
        "error_s",
        by="line",
        title="Error of the offset by the asymmetry of the path",
        x_label="one direction takes longer than the other by [ms]",
        y_label="mean error of the measured offset [ms]",
        scale=1e3,
    )
    columns = {f"error, {name}": only(statistic("error_s", "s"), line=name) for name in dict.fromkeys(names)}
    table = compared(df.assign(line=names, error_s=df["error_s"].round(6)), "asymmetry_s", columns)
    return Conclusion(answer=answer, table=table, panels=[panel])


sweep = Sweep(
    name="ntp-accuracy",
    question="How wrong is the offset that NTP measures, by the asymmetry and the jitter of the path?",
    grid={"queueing_s": [0.0, 0.01], "asymmetry_s": [0.0, 0.002, 0.01, 0.02, 0.03]},
    compute=errors,
    where=possible,
    seeds=8,
    metric="error_s.fastest of 8",
    conclude=conclude,
    axes={
        "queueing_s": "Mean time for which each message is queued, in seconds, at most 1. It is exponentially "
        "distributed, and adds an error that the fastest of 8 exchanges mostly avoids.",
        "asymmetry_s": "How much longer the way to the server takes than the way back, in seconds, below 0.04. Half "
        "of it becomes an error that no client can detect.",
    },
    biases=("One server, no drift between polls, and delays that are independent of each other.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
