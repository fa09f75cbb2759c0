"""At which fill of its one server must the sharding of a growing table begin, and what do more servers bring?

Time and size are scaled: the server holds 400 simulated keys, and the table gains 100 per second. The speed of a move
and the lead time keep their ratio to that growth.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from bench.errors import UsageError
from bench.network import Constant, Network
from bench.results.answer import Metric, number, shown, words
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines, one_world
from bench.trial import Result, ServiceTimes, Trial
from bench.units import nanoseconds
from bench.workload.spec import Call, Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

    from bench.trial.record import RunRecord

CAPACITY, GROWTH = 400, 100
"""In simulated keys, and in keys per second."""
SIZES = range(30, 151, 5)
"""Sizes of the table at which the fullest server is noted, in percent of a server."""
HOP_S = 0.00001
READS = (("read", 0.998), ("write", 0.002))
"""Few writes, so that the CPU limits the throughput, and not the wait for the disk."""
SETTING = ["preset", "move_mb_per_s", "capacity_gb", "growth_gb_per_day", "lead_days"]
PARTS = {"growth": (*SETTING, "begin_at"), "throughput": ("servers",)}


def growing(preset: str, begin_at: float, move_mb_per_s: float, capacity_gb: float, growth_gb_per_day: float,
            lead_days: float) -> Trial:  # fmt: skip
    """A second server is added ``lead_days`` after the first is filled to ``begin_at``. A third node is the proxy."""
    if min(capacity_gb, growth_gb_per_day, begin_at) <= 0 or lead_days < 0:
        raise UsageError("capacity_gb, growth_gb_per_day and begin_at must be above 0, and lead_days at least 0")
    speed = move_mb_per_s * 86.4 / growth_gb_per_day
    if speed <= 1:
        least = growth_gb_per_day / 86.4
        raise UsageError(
            f"move_mb_per_s {move_mb_per_s:g} is out of range: above the growth, {least:.3g} MB per second"
        )
    count = CAPACITY * SIZES[-1] // 100
    calls = []
    for key in range(count):
        at = nanoseconds(key / GROWTH)
        calls.append(Call(at=at, client=0, function="write", key=key, value=key + 1))
        calls.append(Call(at=at, client=1, function="read", key=key // 2))
    return Trial(
        protocol="sharded",
        nodes=3,
        duration=nanoseconds(count / GROWTH + 0.05),
        network=Network(latency=Constant(nanoseconds(HOP_S))),
        service=ServiceTimes(message=0, byte=0.0, wakeup=0, fsync=1000),
        params={
            "preset": preset,
            "initial": 1,
            "join_at_s": (begin_at + lead_days * growth_gb_per_day / capacity_gb) * CAPACITY / GROWTH,
            "report_s": 0.02,
            "moves": 1,
            "chunk": 1,
            "pause_s": max(0.0, 1 / (speed * GROWTH) - 2 * HOP_S),
        },
        workload=Workload(clients=2, keys=count, script=tuple(calls)),
        invariants=False,
    )


def trial(part: str, servers: int = 0, **setting: Any) -> Trial:
    """A growing table, or a closed loop of reads that clients route themselves."""
    if part == "growth":
        return growing(**setting)
    return Trial(
        protocol="sharded",
        nodes=servers,
        duration=nanoseconds(0.8),
        warmup=nanoseconds(0.2),
        network=Network(latency=Constant(nanoseconds(0.0005))),
        service=ServiceTimes(message=nanoseconds(0.0002), byte=0.0, wakeup=0),
        params={"preset": "citus", "routing": "client", "retry_s": 1.0},
        workload=Workload(clients=32, threads=2 * servers, keys=2000, mix=READS),
        invariants=False,
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The fill of the fullest server: its peak, and its value at each of ``SIZES``."""
    if not result.spec.workload.script:
        return {}
    fills = [(mark.at, mark.fields["keys"] / CAPACITY) for mark in record.marks if mark.name == "holds"]
    found: dict[str, float | None] = {"peak": max(fill for at, fill in fills if at <= record.load_end)}
    for size in SIZES:
        reached = nanoseconds(size / 100 * CAPACITY / GROWTH)
        found[f"fill_{size}"] = max(fill for at, fill in fills if abs(at - reached) <= nanoseconds(0.011))
    return found


def latest(rows: pd.DataFrame) -> float:
    """The highest ``begin_at`` up to which no trial filled a server; 0 if there is none."""
    full = rows[rows["peak"] >= 1]["begin_at"]
    return float(max(rows[rows["begin_at"] < min(full, default=float("inf"))]["begin_at"], default=0.0))


def deadline(rows: pd.DataFrame) -> Metric:
    """:func:`latest` as a cell."""
    return number(latest(rows), "share", "simulated") if latest(rows) else words("earlier than any tried")


def peak(rows: pd.DataFrame) -> Metric:
    """The fullest that a server gets if sharding begins at :func:`latest`."""
    return statistic("peak", "share", "max")(rows[rows["begin_at"] == latest(rows)])


def fills(rows: pd.DataFrame, *, over_time: bool) -> Panel:
    """The peak by when sharding begins, or the fullest server as the table grows after the earliest beginning."""

    def draw() -> Figure:
        from bench.report.plots import curves

        drawn = []
        for label, mine in rows.groupby("way", sort=False):
            if over_time:
                first = mine[mine["begin_at"] == rows["begin_at"].min()]
                drawn.append((str(label), list(SIZES), [100 * first[f"fill_{size}"].median() for size in SIZES]))
            else:
                peaks = 100 * mine.groupby("begin_at")["peak"].median()
                drawn.append((str(label), [100 * at for at in peaks.index], peaks.tolist()))
        x_label = "size of the table [% of one server]" if over_time else "fill at which sharding begins [%]"
        y_label = "fullest server [% of capacity]" if over_time else "peak fill [% of capacity]"
        figure = curves(drawn, x_label=x_label, y_label=y_label)
        axes = figure.axes[0]
        top = max(110, axes.get_ylim()[1])
        axes.axhspan(100, top, color="#fbe3dc", linewidth=0, zorder=0)
        axes.set_ylim(top=top)
        axes.annotate("out of space", (0.02, 0.89), xycoords="axes fraction")
        return figure

    early = f"The fullest server if sharding begins at {rows['begin_at'].min():.0%}"
    caption = "In the shaded area a real server would refuse writes."
    return Panel(title=early if over_time else "When sharding must begin", caption=caption, draw=draw)


def conclude(result: SweepResult) -> Conclusion:
    """The latest fill at which to begin with the slowest move, and the gain in throughput."""
    df = one_world(result.complete("peak"))
    growth, scaling = (df[df["part"] == part] for part in PARTS)
    answers, details, panels, table = [], [], [], None
    if len(growth):
        growth = growth.assign(way=[f"{row.preset}, {row.move_mb_per_s:g} MB/s" for row in growth.itertuples()])
        hardest = growth
        for axis, end in zip(SETTING[1:], ("min", "min", "max", "max"), strict=True):
            hardest = hardest[hardest[axis] == hardest[axis].agg(end)]
        row = hardest.iloc[0]
        by = " and ".join(
            f"{f'by {latest(rows):.0%}' if latest(rows) else f'before {rows.begin_at.min():.0%}'} full with {preset}"
            for preset, rows in hardest.groupby("preset", sort=False)
        )
        answers.append(
            f"Begin to shard {by}, if a server of {shown(row.capacity_gb)} GB gains {shown(row.growth_gb_per_day)} GB "
            f"per day, data moves at {row.move_mb_per_s:g} MB/s and the first byte moves after {row.lead_days:g} days."
        )
        others = [axis for axis in SETTING[2:] if growth[axis].nunique() > 1]
        columns = {
            "begin by this fill": deadline,
            "peak fill if begun then": peak,
        }
        table = compared(growth, ["way", *others], columns, heading=", ".join(["preset, speed of a move", *others]))
        panels += [fills(growth, over_time=False), fills(growth, over_time=True)]
    if len(scaling):
        scaling = scaling.assign(servers=scaling["servers"].astype(int))
        rates = scaling.groupby("servers")["throughput_ops_s"].median()
        answers.append(
            f"With evenly used keys, {rates.index[-1]} servers serve {shown(rates.iloc[-1] / rates.iloc[0])} times the "
            f"requests of {rates.index[0]}."
        )
        details = [f"Throughput with servers={count}: {shown(rate)} per second." for count, rate in rates.items()]
        table = table or compared(scaling, "servers", {"reads per second": statistic("throughput_ops_s")})
        linear = scaling.assign(model=scaling["servers"] * rates.iloc[0] / rates.index[0])
        panels.append(lines(linear, "servers", "throughput_ops_s", model="model", title="Throughput beyond one server",
                            caption="The model is linear growth.", y_label="reads per second"))  # fmt: skip
    return Conclusion(answer=" ".join(answers) or "No trial was complete.", table=table, details=details, panels=panels)


sweep = Sweep(
    name="when_to_shard",
    question="How full may the one server of a growing table get before sharding has to begin?",
    grid={
        "part": list(PARTS),
        "preset": ["vitess", "citus"],
        "move_mb_per_s": [1.0, 10.0],
        "begin_at": [0.5, 0.55, 0.6, 0.65, 0.7, 0.75, 0.8, 0.85, 0.9, 0.95],
        "capacity_gb": [1000.0],
        "growth_gb_per_day": [40.0],
        "lead_days": [3.0],
        "servers": [1, 2, 4, 8],
    },
    parts=PARTS,
    named=("preset",),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="throughput_ops_s",
    conclude=conclude,
    axes={
        "part": "The experiment: growth lets a table outgrow its server while a second one is added, and throughput "
        "saturates one to eight servers.",
        "preset": "How the data moves: vitess moves half of the table as one shard, and citus moves 16 of 32 shards "
        "in turn. The source frees a shard's space when all of it has moved.",
        "move_mb_per_s": "Speed in MB per second at which data is copied to the new server. It must exceed the growth.",
        "begin_at": "Share of the first server's capacity that is used when you decide to shard.",
        "capacity_gb": "How much data a server may hold, in GB. Leave out the space that you keep free.",
        "growth_gb_per_day": "How much the table grows per day, in GB.",
        "lead_days": "Days from the decision until the first byte moves: for the new server, a shard key, and tests.",
        "servers": "Number of servers whose throughput is measured. Each takes 0.4 ms of CPU time per read.",
    },
    biases=(
        "The table only gains rows, at a constant rate. Updates during a move have to be copied again and prolong it.",
        "Vitess copies both halves of a shard to new servers. Here one half stays where it is, so for Vitess give half "
        "of the speed at which the old server can send.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
