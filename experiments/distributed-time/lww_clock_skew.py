"""How many acknowledged writes does last write wins lose to clock skew, and what do siblings keep?

Registers are overwritten; timestamps come from the wall clock, from Lamport's or from a hybrid one. Carts are read,
added to and written back (Dynamo, section 4.4). Clocks are off by up to the given skew, so two of them differ by up
to twice as much. The hybrid clock ignores timestamps more than 500 ms ahead, unless it is "without a bound".
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.network.presets import network
from bench.results.answer import shown
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import comparable, filled
from bench.sweep.subsets import only
from bench.trial import Trial
from bench.units import listed, nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

WAITS = "register, commit wait"
"""A write waits until its timestamp is past, so writes overlap for long: which of those is seen is no loss."""
SCHEMES = {
    "register, lww": {"conflict": "lww"},
    "register, lww with tokens": {"conflict": "lww", "sessions": True},
    "register, lamport": {"conflict": "lww", "clock": "lamport"},
    "register, hlc": {"conflict": "lww", "clock": "hlc"},
    "register, hlc without a bound": {"conflict": "lww", "clock": "hlc", "max_offset_s": 3600.0},
    WAITS: {"conflict": "lww", "clock": "truetime"},
    "cart, lww": {"conflict": "lww", "cart": True},
    "cart, siblings": {"conflict": "dvv", "cart": True},
}
CLOCKS = {
    "register, lww": "wall clock",
    "register, lww with tokens": "wall clock with session tokens",
    "register, lamport": "Lamport clock",
    "register, hlc": "hybrid clock",
    "register, hlc without a bound": "hybrid clock without a bound",
    WAITS: "commit wait",
}
STALE = "bounded-staleness.stale_share"


def trial(scheme: str, skew_s: float) -> Trial:
    """Quorums, blocking read repair, nothing failing: what is lost is lost to clocks and to concurrency."""
    return Trial(
        protocol="leaderless",
        nodes=3,
        duration=nanoseconds(3),
        network=network("zones"),
        params={**SCHEMES[scheme], "routing": "token"},
        clock_offset=nanoseconds(skew_s),
        workload=Workload(clients=6, rate=150.0, keys=8, mix=(("read", 0.5), ("write", 0.5)), value_bytes=8),
        measure=("register", "read-your-writes"),
    )


def conclude(result: SweepResult) -> Conclusion:
    """Lost writes by scheme and skew."""
    df = comparable(result, "lost_writes.elements", "lost_writes.at_once", STALE)
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    cart = df["scheme"].str.startswith("cart")
    df = df.assign(lost=df["lost_writes.elements"].where(cart, df["lost_writes.at_once"]))
    details = []
    for (scheme, skew), rows in df.groupby(["scheme", "skew_s"], sort=False):
        lost = "" if scheme == WAITS else f"{rows['lost'].mean():.1%} of the acknowledged writes were lost, "
        stale = f"{rows[STALE].mean():.1%} of reads were stale, " if rows[STALE].notna().any() else ""
        details.append(
            f"{scheme}, clocks off by up to {skew * 1e3:g} ms: {lost}{stale}"
            f"{(rows['holds.register'] == 'valid').mean():.0%} of histories are linearizable and "
            f"{(rows['holds.read-your-writes'] == 'valid').mean():.0%} let clients read their writes."
        )
    waits, others = df[df["scheme"] == WAITS], df[df["scheme"] != WAITS]
    skew = df.groupby("scheme")["skew_s"].max().min()  # the largest at which all schemes ran
    losses = others[others["skew_s"] == skew].groupby("scheme", sort=False)["lost"].mean()
    registers, carts = (losses[losses.index.str.startswith(kind)] for kind in ("register", "cart"))
    said = []
    if len(registers):
        least, most_lost = (shown(each, "share") for each in (registers.min(), registers.max()))
        share = most_lost if least == most_lost else f"{least} to {most_lost}"
        said.append(
            f"With clocks off by up to {shown(skew, 's')}, last write wins loses {share} of a register's acknowledged "
            f"writes{', depending on the clock' * (least != most_lost)}."
        )
    if len(carts):
        how = {"cart, lww": "last write wins", "cart, siblings": "siblings"}
        shares = [f"{shown(share, 'share')} with {how[scheme]}" for scheme, share in carts.items()]
        said.append(f"Of the elements added to a shopping cart, the share lost is {listed(shares)}.")
    broken = df[~cart & (df["holds.read-your-writes"] == "invalid")].groupby("scheme", sort=False)["skew_s"].min()
    columns = {
        f"writes lost at {shown(skew, 's')}": only(statistic("lost", "share", "mean"), skew_s=skew),
        f"stale reads at {shown(skew, 's')}": only(statistic(STALE, "share", "mean"), skew_s=skew),
        "p99 latency": only(statistic("p99_s", "s", "mean"), skew_s=skew),
        "own writes missed from a skew of": statistic("broken_s", "s"),
    }
    shared = df.assign(lost=df["lost"].mask(df["scheme"] == WAITS), broken_s=df["scheme"].map(broken))
    table = filled(compared(shared.assign(**{STALE: df[STALE].mask(cart)}), "scheme", columns))
    if not waits.empty:
        most = waits[waits["skew_s"] == waits["skew_s"].max()]
        said.append(
            f"With commit wait {waits[STALE].mean():.1%} of reads were stale, and with clocks off by up to "
            f"{most['skew_s'].max() * 1e3:g} ms the slowest percent of operations took "
            f"{most['p99_s'].mean() * 1e3:.0f} ms."
        )
    panels = [
        panel(
            df[~cart & (df["scheme"] != WAITS)] if len(registers) else others,
            "lost",
            "Writes lost by the skew of clocks",
            "acknowledged writes lost [%]",
            "Registers: acknowledged, and never seen, as an earlier write has a larger timestamp. Carts: elements that "
            "were put in and are gone at the end. Means over trials.",
        ),
        panel(
            df[df["scheme"].str.startswith("register")],
            STALE,
            "Stale reads by the skew of clocks",
            "reads that are stale [%]",
            "Reads of registers that returned a value although a later write had ended. Means over trials.",
        ),
    ]
    details = ["A write loses to an earlier one that has a larger timestamp.", *said[2:], *details]
    drawn = [each for each in panels if each is not None]
    return Conclusion(answer=" ".join(said[:2]), table=table, details=details, panels=drawn)


def panel(df: pd.DataFrame, column: str, title: str, label: str, caption: str) -> Panel | None:
    """A share over the skew, one line per scheme; None without any."""
    if df.empty:
        return None

    def draw() -> Figure:
        from bench.report.plots import curves

        lines = []
        for scheme, rows in df.groupby("scheme", sort=False):
            means = rows.groupby("skew_s")[column].mean() * 100
            name = CLOCKS.get(str(scheme), str(scheme))
            lines.append((name, [float(x) * 1e3 for x in means.index], [float(y) for y in means]))
        return curves(lines, x_label="clocks are off by up to [ms]", y_label=label)

    return Panel(title=title, caption=caption, draw=draw)


sweep = Sweep(
    name="lww_clock_skew",
    question="How many acknowledged writes does last write wins lose to clock skew, and what do siblings keep?",
    grid={"scheme": list(SCHEMES), "skew_s": [0.0, 0.01, 0.05, 0.2, 1.0]},
    trial=trial,
    where=lambda scheme, skew_s: scheme != WAITS or skew_s <= 0.2,  # beyond that most writes outlast the trial
    seeds=5,
    metric="p50_s",
    conclude=conclude,
    axes={
        "scheme": "What is stored (a register that is overwritten, or a cart that is added to) and how conflicts "
        "end. The last write wins by the wall clock (lww, optionally with session tokens), by Lamport's or a hybrid "
        "clock (hlc), or after commit wait; 'siblings' keeps all concurrent values.",
        "skew_s": "Largest error of a clock, in seconds. Two clocks can differ by twice as much, and a write loses "
        "to an earlier one from a faster clock.",
    },
    biases=("Six clients, eight keys: the fewer keys, the more writes collide.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
