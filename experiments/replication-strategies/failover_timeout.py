"""What does a short failover timeout save after a crash, and what does it cost when the primary only pauses?

- timeout: a primary with two replicas in three zones is killed, falls silent, or pauses. Each seed has another pause,
  spread evenly over the distribution. Two clients write twice per second in all; one of them is idle during a pause,
  as a pooled connection can be, and so misses the failover. Each product has its default commit, and MySQL semi-sync.
- lag: Patroni's standbys are behind when the primary is killed, and it returns after 2 minutes. It writes 256 kB of WAL
  per second.
"""

from __future__ import annotations

from dataclasses import replace
from typing import TYPE_CHECKING, Any

import pandas as pd

from bench.advisor.questions.plots import label_axes
from bench.advisor.questions.subjects import failover_timers as timers
from bench.advisor.questions.subjects import primaries
from bench.advisor.questions.subjects.leases import longest
from bench.durations.distribution import distribution
from bench.errors import UsageError
from bench.results.answer import Comparison, shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.panels import tables
from bench.trial import Trial
from bench.units import listed

if TYPE_CHECKING:
    from matplotlib.figure import Figure

NAMES = {
    "patroni": "Patroni",
    "mysql": "MySQL",
    "mysql-manual": "MySQL, manual",
    "mongodb": "MongoDB",
    "redis": "Redis Sentinel",
}
SYSTEMS = tuple(NAMES)
OPERATOR_S, DOWN_S, EVERY_S = 60.0, 120.0, 0.5
GOLDEN = 0.6180339887498949
"""Its multiples, modulo 1, cover the unit interval evenly for any number of seeds."""
RINGS: dict[str, Any] = {"marker": "o", "markersize": 9, "markerfacecolor": "none", "linestyle": ":", "zorder": 3}


def setting(system: str, timeout_s: float) -> timers.Timers:
    """The preset with its main key at that timeout."""
    if not 1 <= timeout_s <= 600:
        raise UsageError(f"timeout_s {timeout_s:g} is out of range: 1 to 600 seconds")
    if system == "patroni":
        found = timers.patroni_within(timeout_s, 10 if timeout_s >= 30 else 5)
        assert found is not None, "the grid leaves out what Patroni refuses"
        return found
    if system.startswith("mysql"):
        found = timers.mysql(timeout_s, timeout_s / 2, 0.0)
        manual = {"failover": "manual", "operator_delay_s": OPERATOR_S} if system == "mysql-manual" else {}
        return replace(found, params={**found.params, **manual})
    return timers.mongodb(timeout_s) if system == "mongodb" else timers.redis(timeout_s)


def tolerates(system: str, timeout_s: float, pauses: str) -> bool:
    """Whether the longest pause fits in even just before a heartbeat, which a few trials cannot show."""
    found = setting(system, timeout_s)
    return longest(distribution(pauses, "pause", "pauses")) < found.lasts_s - found.beat_s


def trial(
    part: str, seed: int, system: str = "patroni", timeout_s: float = 30.0, fault: str = "kill", pauses: str = "..20s",
    lag_s: float = 0.0, max_lag_mb: float = 1.0,
) -> Trial:  # fmt: skip
    """A trial of either part."""
    if part == "lag":
        if not 0 <= lag_s <= 60:
            raise UsageError(f"lag_s {lag_s:g} is out of range: 0 to 60 seconds")
        limit = {"maximum_lag_on_failover": round(max_lag_mb * 2**20), "wal_bytes_per_write": 2**18}
        packed = primaries.packed({"preset": "patroni", "ship_delay_s": lag_s} | limit)
        return primaries.failure(packed, 2, "zones", "kill", DOWN_S, 1.0, seed, lead_s=lag_s + 12)
    params = setting(system, timeout_s).params
    if fault == "pause":
        length_s, every_s = distribution(pauses, "pause", "pauses").quantile(seed * GOLDEN % 1), EVERY_S
        if length_s > 3600:
            raise UsageError(f"pauses {pauses} is out of range: at most an hour")
    else:
        length_s, every_s = primaries.failover_s(params) + 10, 10.0
    kind = "kill" if fault == "kill" else "pause"
    return primaries.failure(primaries.packed(params), 2, "zones", kind, max(length_s, 0.01), every_s, seed)


def _by_fault(df: pd.DataFrame) -> pd.DataFrame:
    """Each metric in the rows of the fault that it is read from."""
    paused = df["fault"] == "pause"
    return df.assign(
        killed_s=df["outage_s"].where(df["fault"] == "kill"),
        silent_s=df["outage_s"].where(df["fault"] == "silent"),
        false=df["deposed"].where(paused),
        lost_s=(df["lost"] * EVERY_S).where(paused & (df["deposed"] > 0)),
    )


def _trade_off(df: pd.DataFrame) -> Panel:
    def draw() -> Figure:
        from matplotlib.figure import Figure

        from bench.report.drawings.canvas import COLOURS
        from bench.report.drawings.theme import HEIGHT, WIDTH

        figure = Figure(figsize=(WIDTH * 1.15, HEIGHT))
        row = figure.subplots(1, 2)
        shows = {
            "silent_s": ("outage if the primary stops answering", "s"),
            "false": ("pauses that cause a failover", "share"),
        }
        for axes, (metric, label) in zip(row, shows.items(), strict=True):
            for (system, rows), colour, marker in zip(df.groupby("system", sort=False), COLOURS, "osD^v", strict=False):
                means = rows.groupby("timeout_s")[metric].mean()
                # Lines coincide, so Patroni's is dotted and on top, with rings around the others' markers.
                style = RINGS if system == "patroni" else {"marker": marker, "markersize": 4}
                axes.plot(means.index, means, color=colour, label=system, clip_on=False, **style)
            axes.set(xlim=(0, None), ylim=(0, None))
            label_axes(axes, ("failover timeout", "s"), label)
        figure.legend(*row[0].get_legend_handles_labels(), loc="outside lower center", ncols=5)
        return figure

    caption = "Means over trials. The timeout is ttl, replica_net_timeout, the election timeout, or down-after."
    return Panel(title="Outage against false failovers", caption=caption, draw=draw)


def _timeouts(df: pd.DataFrame) -> tuple[list[str], Comparison]:
    """The shortest timeout of each automatic failover that tolerates every pause, and what false failovers lost."""
    means = df.groupby(["system", "timeout_s"], sort=False)[["false", "silent_s"]].mean().reset_index()
    automatic = means[means["system"] != "mysql-manual"].dropna()
    tried = zip(automatic["system"], automatic["timeout_s"], strict=True)
    fits = [all(tolerates(system, timeout_s, each) for each in df["pauses"].unique()) for system, timeout_s in tried]
    calm = automatic[(automatic["false"] == 0) & pd.Series(fits, automatic.index, bool)]
    calm = calm.sort_values("timeout_s").groupby("system", sort=False).head(1)
    told = []
    if len(calm):
        each = [
            f"{timeout_s:g} s with {listed([NAMES[system] for system in rows['system']])}"
            for timeout_s, rows in calm.groupby("timeout_s")
        ]
        pause_s = max(longest(distribution(pauses, "pause", "pauses")) for pauses in df["pauses"].unique())
        ends = dict.fromkeys(shown(round(calm["silent_s"].agg(how)), "s") for how in ("min", "max"))
        told.append(
            f"The shortest timeout tried that tolerates pauses of up to {shown(pause_s, 's')} is {', and '.join(each)}"
            f"; a primary that stops answering then blocks writes for {' to '.join(ends)}."
        )
    elif len(automatic):
        told.append("No timeout of the grid tolerates every pause.")
    if len(lost := df.groupby("system")["lost_s"].mean().dropna()):
        amount = shown(float(f"{lost.max():.2g}"), "s")
        which = "only" if (lost > 0).sum() == 1 < len(lost) else "above all"
        worst = f"lost writes {which} with {NAMES[str(lost.idxmax())]}, {amount} of them on average"
        told.append(f"A failover that a mere pause caused {worst if lost.max() else 'lost no write'}.")
    columns = {
        "outage, killed": statistic("killed_s", "s", "mean"),
        "outage, silent": statistic("silent_s", "s", "mean"),
        "pauses that depose": share_of("false"),
        "writes lost by each": statistic("lost_s", "s", "mean"),
    }
    return told, compared(df, ["system", "timeout_s", "pauses"], columns)


def conclude(result: SweepResult) -> Conclusion:
    """The trade-off of the timeout, and that of the lag."""
    df = result.complete("outage_s")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    told: list[str] = []
    table, panels = None, []
    if len(rows := df[df["part"] == "timeout"]):
        told, table = _timeouts(rows := _by_fault(rows))
        panels.append(_trade_off(rows))
    if len(rows := df[df["part"] == "lag"]):
        blocked = int((rows["deposed"] == 0).sum())
        told.append(f"The limit on the standbys' lag blocked {blocked} of {len(rows)} failovers.")
        values = {
            "outage after the primary is killed [s]": lambda each: each["outage_s"].mean(),
            "seconds of acknowledged writes lost": lambda each: each["lost"].mean(),
        }
        labels: dict[str, Any] = {"x_label": "maximum_lag_on_failover [MB]", "y_label": "lag of the standbys"}
        panels.append(tables(rows, "lag_s", "max_lag_mb", values, title="The lag allowed to promote", **labels))
    return Conclusion(
        answer=" ".join(told[:2]) or "The table has the outage at each timeout.",
        details=told[2:],
        table=table,
        panels=panels,
        invitation="For your own pauses: bench ask failover-timeout.",
    )


sweep = Sweep(
    name="failover-timeout",
    question="What does a short failover timeout save after a crash, and what does it cost under pauses?",
    grid={
        "part": ["timeout", "lag"],
        "system": list(SYSTEMS),
        "timeout_s": [5.0, 10.0, 20.0, 30.0, 60.0],
        "fault": ["kill", "silent", "pause"],
        "pauses": ["..20s"],
        "lag_s": [2.0, 10.0],
        "max_lag_mb": [1.0, 16.0],
    },
    parts={"timeout": ("system", "timeout_s", "fault", "pauses"), "lag": ("lag_s", "max_lag_mb")},
    named=("system", "fault"),
    where=lambda system="", timeout_s=0.0, **_: system != "patroni" or timeout_s >= primaries.LEAST_TTL_S,
    trial=trial,
    measure=primaries.measure,
    seeds=8,
    metric="outage_s",
    axes={
        "part": "The part timeout measures outages and false failovers. The part lag kills a primary of Patroni whose "
        "standbys are behind.",
        "system": "The preset. With mysql a tool promotes a replica at once; with mysql-manual an operator does so a "
        "minute later, unless the source is back.",
        "timeout_s": "Patroni's ttl (at least 20 s, with the longest retry_timeout that it allows), MySQL's "
        "replica_net_timeout, MongoDB's electionTimeoutMillis, or Sentinel's down-after-milliseconds.",
        "fault": "The primary is killed and its connections close (kill), it stops answering until after the failover "
        "(silent), or it stops for one of the pauses (pause).",
        "pauses": "Lengths of the pauses, in any form of durations, such as ..20s or a file.",
        "lag_s": "How far the standbys are behind, at 256 kB of WAL per second.",
        "max_lag_mb": "Patroni's maximum_lag_on_failover in MB: a standby that lacks more is not promoted.",
    },
    conclude=conclude,
    biases=("The products are presets of one model. A new primary has no log to replay, and clients find it at once.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
