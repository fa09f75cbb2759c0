"""What does a failover cost on seven real systems, at their defaults and tuned?

Eight clients write 20 times per second in all, each write to a key of its own. The primary is killed, paused, or cut
off together with a random half of the clients, for longer than a failover takes. Afterwards every key is read back.
Response times come from trials without a fault, at 200 writes per second, which run with nothing beside them.

The servers must be installed: `bench systems --install` says how. For one of them, give system=NAME.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from itertools import pairwise
from typing import TYPE_CHECKING, Any

import msgspec

from bench.results.answer import Choice, Comparison, Metric, shown, words
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.systems.redis.slots import SLOTS, slot_of
from bench.systems.registry import description_of
from bench.trial import Result, Trial, failovers
from bench.trial.record import RunRecord
from bench.units import listed, nanoseconds

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure


@dataclass(frozen=True)
class Setting:
    """Parameters, the length of a fault that outlasts their failover, and the period of their heartbeat."""

    length_s: float
    beat_s: float
    params: dict[str, Any] = field(default_factory=dict)


STRICT = {"synchronous_mode": "on", "synchronous_mode_strict": True}
SETTINGS = {
    ("patroni", "default"): Setting(42, 10),
    ("patroni", "tuned"): Setting(28, 2, {"ttl_s": 20, "loop_wait_s": 2, "retry_timeout_s": 3} | STRICT),
    ("mongodb", "default"): Setting(36, 2),
    ("mongodb", "tuned"): Setting(
        14, 0.5, {"election_timeout_s": 2, "heartbeat_interval_s": 0.5, "heartbeat_timeout_s": 2}
    ),
    ("mysql", "default"): Setting(30, 1),
    ("mysql", "tuned"): Setting(14, 1, {"group_replication_member_expel_timeout_s": 0}),
    ("redis-sentinel", "default"): Setting(40, 1),
    ("redis-sentinel", "tuned"): Setting(14, 1, {"down_after_s": 5, "wait_replicas": 1}),
    ("redis-cluster", "default"): Setting(32, 1),
    ("redis-cluster", "tuned"): Setting(14, 1, {"cluster_node_timeout_s": 3}),
    ("consul", "default"): Setting(30, 1),
    ("consul", "tuned"): Setting(14, 1, {"raft_multiplier": 1}),
    ("nats", "default"): Setting(20, 1),
    ("nats", "tuned"): Setting(20, 1, {"sync_interval": "always"}),
}
PRODUCTS = {
    "patroni": "Patroni",
    "mongodb": "MongoDB",
    "mysql": "MySQL group",
    "redis-sentinel": "Redis Sentinel",
    "redis-cluster": "Redis Cluster",
    "consul": "Consul",
    "nats": "NATS JetStream",
}
NODES = {"patroni": 4, "redis-sentinel": 6, "redis-cluster": 6}
"""Others have three servers. Patroni also has an etcd, Sentinel three Sentinels, and each of three shards a replica."""
CALM = "none"
CALM_RATE, CALM_S, WARMUP_S = 200.0, 4.0, 1.0
QUICK_BEAT_S = 2.0
STRAY_S = 12.0
"""Sentinel leaves a master that returns writable for 10 s, so its load goes on for this long after the fault."""


def timed(system: str, setting: str, fault: str, seed: int) -> Trial:
    """One failover at a moment of the heartbeat that the seed picks, or a short load without a fault."""
    chosen, kind = SETTINGS[system, setting], "log" if system == "nats" else "register"
    nodes = NODES.get(system, 3)
    if fault == CALM:
        return Trial(
            protocol=system, runtime="ray", nodes=nodes, params=chosen.params | {"request_timeout_s": 1.0},
            workload=failovers.writes(kind, CALM_RATE), duration=nanoseconds(CALM_S), warmup=nanoseconds(WARMUP_S),
        )  # fmt: skip
    return failovers.failover(
        system, chosen.params, fault, seed, length_s=chosen.length_s, beat_s=chosen.beat_s, kind=kind, nodes=nodes,
        tail_s=STRAY_S if system == "redis-sentinel" else 2.0, runtime="ray",
    )  # fmt: skip


def trial(system: str, setting: str, fault: str, seed: int) -> Trial:
    """The fault's moment varies only where the heartbeat is slow enough to decide the outage."""
    made = timed(system, setting, fault, seed if SETTINGS[system, setting].beat_s > QUICK_BEAT_S else 1)
    # Only this cell needs the private network. Stating that keeps the others behind the proxy, which heals at once.
    return msgspec.structs.replace(made, link="packets") if (system, fault) == ("consul", "partition") else made


def _in_first_shard(key: int) -> bool:
    return slot_of(f"k{key}".encode()) < SLOTS // 3


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The cost. The other shards of a Redis Cluster go on answering, which must not hide the outage of the first."""
    return failovers.cost(result, record, _in_first_shard if result.protocol == "redis-cluster" else None)


FAULTS = {"kill": "killed", "pause": "paused", "partition": "cut off"}


def _outage(rows: pd.DataFrame) -> Metric:
    """The medians of the three faults, as a range."""
    medians = rows.groupby("fault", observed=True)["outage_s"].median().dropna()
    if medians.empty:
        return words("-")
    low, high = (f"{each:.0f}" if each >= 9.95 else f"{each:.1f}" for each in (medians.min(), medians.max()))
    text = f"{high} s" if low == high else f"{low} to {high} s"
    open_ended = rows.groupby("fault", observed=True)["failed_over"].median().min() < 1
    return Metric(text=text + " or more" * bool(open_ended), value=float(medians.max()), unit="s")


def _lost(rows: pd.DataFrame) -> Metric:
    """The median under the worst fault. A loss in a few trials must not read as none."""
    counted = rows[rows["fault"] != CALM].dropna(subset="lost_writes")
    if counted.empty:
        return words("-")
    worst, most = counted.groupby("fault", observed=True)["lost_writes"].median().max(), counted["lost_writes"].max()
    return Metric(text=f"{worst:.0f}" if worst or not most else f"up to {most:.0f}", value=float(worst or most))


def _p99(rows: pd.DataFrame) -> Metric:
    calm = rows.loc[rows["fault"] == CALM, "p99_s"].dropna()
    value = float(calm.median()) if len(calm) else None
    return words("-") if value is None else Metric(text=shown(float(f"{value:.2g}"), "s"), value=value, unit="s")


def _verdict(rows: pd.DataFrame) -> Metric:
    counts = rows["verdict"].value_counts()
    return words(", ".join(f"{count} {verdict}" for verdict, count in counts.items() if count))


LINGERS_S = 3.0
"""Failures that go on for longer than this after an outage get a sentence."""
COLUMNS = {"outage": _outage, "writes lost": _lost, "p99": _p99}


def _panel(df: pd.DataFrame) -> Panel:
    def draw() -> Figure:
        from matplotlib.figure import Figure

        from bench.report.drawings.theme import GRID, WIDTH
        from bench.report.plotting.style import style

        rows = list(df.groupby(["system", "setting"], sort=False, observed=True))
        with style() as palette:
            figure = Figure(figsize=(WIDTH * 1.15, 1.1 + 0.3 * len(rows)))
            both = figure.subplots(1, 2, sharey=True, width_ratios=(3, 2), gridspec_kw={"wspace": 0.06})
            shows = {"outage_s": "outage of writes [s]", "lost_writes": "acknowledged writes lost"}
            for axes, (metric, label) in zip(both, shows.items(), strict=True):
                for place, ((fault, name), marker) in enumerate(zip(FAULTS.items(), "osD", strict=True)):
                    values = [each.loc[each["fault"] == fault, metric] for _, each in rows]
                    heights = [row + 0.25 * (place - 1) for row in range(len(rows))]
                    look = {"color": palette[place], "clip_on": False, "zorder": 3}
                    axes.hlines(heights, [v.min() for v in values], [v.max() for v in values], linewidth=1, **look)
                    axes.plot([v.median() for v in values], heights, marker, markersize=4, label=name, **look)
                for row, (((system, _), _), ((after, _), _)) in enumerate(pairwise(rows)):
                    if system != after:
                        axes.axhline(row + 0.5, color=GRID, linewidth=0.8)
                axes.set(xlabel=label, xlim=(0, max(1.0, 1.05 * df[metric].max())), ylim=(len(rows) - 0.5, -0.5))
                axes.grid(visible=False, axis="y")
                axes.grid(visible=True, axis="x")
                axes.tick_params(axis="y", length=0)
            both[0].set_yticks(range(len(rows)), [f"{PRODUCTS[system]}, {setting}" for (system, setting), _ in rows])
            handles, names = both[0].get_legend_handles_labels()
            labels = [f"primary {name}" for name in names]
            figure.legend(handles, labels, loc="outside upper right", ncols=3, handletextpad=0.1)
            return figure

    caption = f"Medians, and the range of the trials. The load is {failovers.RATE:g} writes per second."
    return Panel(title="Outage and lost writes by fault", caption=caption, draw=draw)


def _answer(df: pd.DataFrame) -> str:
    """The range of the outages at each setting, and the settings that lost writes."""
    medians = df.groupby(["setting", "system", "fault"], observed=True)["outage_s"].median().dropna()
    if medians.empty:
        return "Without a fault there is no failover: the table has only response times."
    ranges = [
        f"{each.min():.0f} to {each.max():.0f} s {'at the defaults' if setting == 'default' else 'when tuned'}"
        for setting, each in medians.groupby("setting", observed=True)
    ]
    losing = df[df["lost_writes"] > 0].groupby("system", sort=False, observed=True)["setting"].unique()
    names = [PRODUCTS[str(system)] + f" ({each[0]})" * (len(each) == 1) for system, each in losing.items()]
    loss = f"Acknowledged writes were lost by {listed(names)}." if names else "No acknowledged write was lost."
    return f"A failover stopped writes for {' and for '.join(ranges)}. {loss}"


def _details(df: pd.DataFrame) -> list[str]:
    systems = {name: description_of(name) for name in df["system"].unique()}
    versions = [f"{name}: {each.version()}" for name, each in systems.items() if not each.missing()]
    tuned = [
        f"{PRODUCTS[system]} is tuned with "
        + listed([f"{key}={str(value).lower()}" for key, value in SETTINGS[system, "tuned"].params.items()])
        + "."
        for system in df.loc[df["setting"] == "tuned", "system"].unique()
    ]
    faulty = df[df["fault"] != CALM]
    medians = faulty.groupby(["system", "setting", "fault"], sort=False, observed=True)[
        ["outage_s", "disrupted_s"]
    ].median()
    lingering = [
        f"With {PRODUCTS[system]} ({setting}) and its primary {FAULTS[fault]}, writes were answered again after "
        f"{outage_s:.0f} s, but some still failed until {disrupted_s:.0f} s."
        for (system, setting, fault), outage_s, disrupted_s in medians.itertuples()
        if disrupted_s > outage_s + LINGERS_S
    ]
    late = int((faulty["failed_over"] == 0).sum())
    return [
        "An outage is the range of the medians under the three faults, and a loss is the median under the worst fault.",
        *tuned,
        *lingering,
        *["After a crash, NATS promises no safety property at its default sync_interval."]
        * bool(((df["system"] == "nats") & (df["setting"] == "default")).any()),
        *[f"In {late} of {len(faulty)} trials the fault ended before a failover had succeeded."] * bool(late),
        f"The installed versions are {'; '.join(versions)}.",
    ]


def conclude(result: SweepResult) -> Conclusion:
    """One row for each system, with its settings side by side."""
    df = result.complete("outage_s", "disrupted_s", "failed_over", "lost_writes", "p99_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    columns = [(name, setting) for name in COLUMNS for setting in df["setting"].unique()]
    rows = [
        Choice(
            PRODUCTS[str(system)],
            (*(COLUMNS[name](each[each["setting"] == setting]) for name, setting in columns), _verdict(each)),
        )
        for system, each in df.groupby("system", sort=False, observed=True)
    ]
    return Conclusion(
        answer=_answer(df),
        table=Comparison((*(f"{name}, {setting}" for name, setting in columns), "verdicts"), tuple(rows), "system"),
        details=_details(df),
        panels=[_panel(df[df["fault"] != CALM])] if df["outage_s"].notna().any() else [],
        invitation="For your own pauses and network: bench ask failover-timeout, and bench ask sync-replicas.",
    )


sweep = Sweep(
    name="failover-cost",
    question="What does a failover cost?",
    grid={"system": list(PRODUCTS), "setting": ["default", "tuned"], "fault": [*failovers.FAULTS, CALM]},
    named=("system", "setting", "fault"),
    trial=trial,
    measure=measure,
    waits=lambda fault, **_: fault != CALM,
    seeds=0,
    live=5,
    metric="outage_s",
    conclude=conclude,
    axes={
        "system": "The real system, which must be installed. MySQL runs Group Replication. The tuned NATS needs "
        "version 2.10.23 or later.",
        "setting": "The product's defaults, or shorter timeouts and, where the product has them, settings against "
        "the loss of writes. The report names them.",
        "fault": "The primary is killed (kill), stopped with SIGSTOP (pause), or cut off with a random half of the "
        "clients (partition). With none there is no fault, and the trial measures the p99.",
    },
    biases=(
        "The data is small and the replicas do not lag, so a killed primary loses almost nothing and its successor has "
        "no log to replay. Clients give a request up after 1 s, and then look for the new primary.",
        "All servers share one machine and its disk, so the p99 has no network in it.",
        "Shorter timeouts also turn shorter pauses into failovers, which these trials do not count.",
        "A valid verdict means that a system kept what its settings promise. Many of these settings allow lost writes.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
