"""Which threshold, shape and window should a phi accrual failure detector use, on which network?

Six servers send each other heartbeats every 100 ms, and one of them is killed. A lower threshold notices the crash
sooner and suspects live servers more often. The sweep shows this trade-off, and what the common thresholds 8 and 12
mean on each network.
"""

from __future__ import annotations

from collections.abc import Iterable
from itertools import cycle
from typing import TYPE_CHECKING

from bench.faults.spec import Crash
from bench.network import Exponential, Lognormal, Mixture, Network
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.subsets import one_world
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload
from protocols.membership.heartbeat.phi import mistakes_per_second, rate_bound

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

PERIOD_S = 0.1
LOAD_S, CRASH_S = 40.0, 36.0
MS = nanoseconds(0.001)
NETWORKS = {
    "steady": Network(latency=Lognormal(MS, 0.3)),
    "jittery": Network(latency=Exponential(20 * MS), loss=0.004),
    "bursty": Network(latency=Mixture(((0.98, Lognormal(2 * MS, 0.5)), (0.02, Exponential(150 * MS)))), loss=0.01),
}
"""Steady: a local network. Jittery: exponential delays of 20 ms and .4% lost, near the paper's trace (deviation 19 ms,
.399% lost). Bursty: one message in fifty is late by 150 ms on average, and 1% is lost."""
NAMES = {"phi-normal": "normal", "phi-akka": "Akka", "phi-exponential": "exponential"}
SHAPES = tuple(NAMES)
FEW = 8
"""Up to this many settings all get a label in the plot."""


def trial(network: str, detector: str, window: int, threshold: float) -> Trial:
    """40 s of heartbeats; one server dies for good at 36 s."""
    return Trial(
        protocol="heartbeat",
        nodes=6,
        params={
            "detector": detector,
            "threshold": threshold,
            "window": window,
            "period_s": PERIOD_S,
            "floor_s": 0.01,
            "cap_s": 2.0,
        },
        duration=nanoseconds(LOAD_S),
        warmup=nanoseconds(6),
        liveness=nanoseconds(10),
        network=NETWORKS[network],
        workload=Workload(clients=1, rate=2.0),
        faults=(Crash(at=nanoseconds(CRASH_S), target="n6", down=None),),
    )


def converges(network: str, detector: str, window: int, threshold: float) -> bool:
    """Whether the timeout stays near the period or above it. See the limits in the README of ``heartbeat``."""
    return not (network == "jittery" and detector == "phi-akka" and threshold < 1)


# --- what follows ---------------------------------------------------------------------------------------------------


def points(df: pd.DataFrame) -> pd.DataFrame:
    """A row a cell and world: how long detection took, and mistakes an hour and pair, with Poisson's upper bound."""
    import pandas as pd

    rows = []
    usable = df[(df["trial"] == "complete")]
    for (network, detector, window, threshold, runtime), each in usable.groupby(
        ["network", "detector", "window", "threshold", "runtime"]
    ):
        observed, mistakes = float(each["observed_s"].sum()), int(each["mistakes"].sum())
        rows.append(
            {
                "network": network,
                "detector": detector,
                "window": int(window),
                "threshold": float(threshold),
                "runtime": runtime,
                "detection_s": float(each["detection_s"].median()),
                "mistakes": mistakes,
                "pair_hours": observed / 3600,
                "mistakes_h": mistakes / observed * 3600,
                "at_most_h": rate_bound(mistakes, observed) * 3600,
                "accuracy": float(each["accuracy"].mean()),
            }
        )
    return pd.DataFrame(rows)


def front(found: pd.DataFrame) -> pd.DataFrame:
    """The cells than which no other is both sooner and at most as often wrong."""
    kept = []
    for _, row in found.iterrows():
        better = (found["detection_s"] <= row["detection_s"]) & (found["mistakes_h"] <= row["mistakes_h"])
        strictly = (found["detection_s"] < row["detection_s"]) | (found["mistakes_h"] < row["mistakes_h"])
        if not (better & strictly).any():
            kept.append(row.name)
    return found.loc[kept].sort_values("detection_s")


def conclude(result: SweepResult) -> Conclusion:
    """What the trials can rule out, the front of each network, and what 8 and 12 come to."""
    found = points(result.frame())
    world, details = one_world(found), []
    networks = [name for name in NETWORKS if name in set(world["network"])]
    for network in networks:
        here = world[world["network"] == network]
        kept = ", ".join(
            f"{name_of(row)}: {row['detection_s'] * 1e3:.0f} ms, {row['mistakes_h']:.3g}/h"
            for _, row in front(here).iterrows()
        )
        details.append(f"{network.capitalize()}, front (detection, mistakes per hour and pair): {kept}.")
        details += meanings(network, here)
    unseen_h = rate_bound(0, 3600 * world["pair_hours"].min()) * 3600
    return Conclusion(
        answer="This assumes that no process pauses. Where the trials saw no mistake, they only rule out more than "
        f"{unseen_h:,.1f} per hour and pair of servers.",
        details=details,
        panels=[panel(found, networks)],
        invitation="slow or dead? bench run heartbeat --param detector=phi-akka --fault 'pause n2 at 2s for 1s'",
    )


def meanings(network: str, here: pd.DataFrame) -> Iterable[str]:
    """What thresholds 8 and 12 come to on a network, beside the rate that the fitted distribution would give."""
    for threshold in (8.0, 12.0):
        rows = here[(here["threshold"] == threshold) & (here["window"] == here["window"].max())]
        told = ", ".join(
            f"{row['detector']} {row['detection_s'] * 1e3:.0f} ms and "
            + (f"{row['mistakes_h']:.3g}/h" if row["mistakes"] else f"none (below {row['at_most_h']:.2g}/h)")
            for _, row in rows.iterrows()
        )
        if told:
            rate = mistakes_per_second(threshold, PERIOD_S) * 3600
            yield (
                f"{network.capitalize()}, threshold {threshold:g} means: {told}; were gaps as fitted, "
                f"{rate:.1g}/h, whatever the network."
            )


def name_of(row: pd.Series) -> str:  # type: ignore[type-arg]
    return f"{row['detector']} at {row['threshold']:g}, window {row['window']}"


def panel(found: pd.DataFrame, networks: list[str]) -> Panel:
    """Detection against mistakes: a line a shape and window, a dot a threshold."""

    def draw() -> Figure:
        from matplotlib.figure import Figure
        from matplotlib.ticker import FuncFormatter, LogLocator, NullLocator

        from bench.report.drawings.theme import INK, PAPER
        from bench.report.plotting.style import style

        with style() as palette:
            figure = Figure(figsize=(5.4, 2.7 * len(networks)))
            axes_of = figure.subplots(len(networks), 1, squeeze=False, sharex=True, sharey=True)[:, 0]
            windows = sorted(found["window"].unique(), reverse=True)
            for axes, network in zip(axes_of, networks, strict=True):
                here = one_world(found[found["network"] == network])
                floor = here["at_most_h"].min()
                for i, shape in enumerate(SHAPES):
                    for window, line in zip(windows, cycle(("-", "--", ":", "-."))):
                        rows = here[(here["detector"] == shape) & (here["window"] == window)].sort_values("threshold")
                        if rows.empty:
                            continue
                        heights = rows["mistakes_h"].where(rows["mistakes"] > 0, floor)
                        label = f"{NAMES[shape]}, window {window}" if network == networks[0] else None
                        axes.plot(rows["detection_s"], heights, line, color=palette[i], linewidth=1.2, label=label)
                        for (_, row), height in zip(rows.iterrows(), heights, strict=True):
                            axes.scatter([row["detection_s"]], [height], s=22, color=palette[i], zorder=3,
                                         facecolor=palette[i] if row["mistakes"] else PAPER)  # fmt: skip
                            # The dots of the normal forms lie too close together for a label each.
                            apart = shape == "phi-exponential" and row["threshold"] >= 1
                            if len(here) <= FEW or (window == windows[0] and (apart or row.name == rows.index[-1])):
                                axes.annotate(f"{row['threshold']:g}", (row["detection_s"], height), fontsize=7.5,
                                              textcoords="offset points", color=palette[i], zorder=4,
                                              xytext=((4, 4), (-4, -10), (4, -10))[i],
                                              ha=("left", "right", "left")[i])  # fmt: skip
                for axis, scale in ((axes.xaxis, axes.set_xscale), (axes.yaxis, axes.set_yscale)):
                    scale("log")
                    axis.set_major_formatter(FuncFormatter(lambda value, _: f"{value:,g}"))
                axes.set_ylabel("mistakes per hour and pair")
                axes.set_title(f"{network} network", loc="left")
            axes_of[-1].set_ylim(1, 2 * axes_of[-1].get_ylim()[1])  # room for the highest label
            axes_of[-1].xaxis.set_major_locator(LogLocator(subs=(1, 2, 5)))
            axes_of[-1].xaxis.set_minor_locator(NullLocator())
            axes_of[-1].set_xlabel("detection time, median [s]")
            for face, label in ((INK, "a threshold, as numbered"), (PAPER, "no mistake seen: upper bound")):
                axes_of[0].scatter([], [], s=22, color=INK, facecolor=face, label=label)
            figure.legend(loc="outside upper left", ncols=2, handlelength=1.6, columnspacing=1.2, fontsize=8)
            return figure

    return Panel(
        title="Detection time against wrong suspicions, by shape, window and threshold",
        caption="Each dot is a threshold, as the numbers say. Hollow: no mistake was seen, drawn at the bound of "
        "three in the time observed. Down and left is better. Both axes are logarithmic.",
        draw=draw,
    )


sweep = Sweep(
    name="phi_threshold",
    question="Which phi threshold, shape and window, on which network?",
    grid={
        "network": list(NETWORKS),
        "detector": list(SHAPES),
        "window": [20, 1000],
        "threshold": [0.5, 1.0, 2.0, 3.0, 5.0, 8.0, 12.0],
    },
    trial=trial,
    where=converges,
    seeds=5,
    metric="detection_s",
    conclude=conclude,
    choose=("detector", "window", "threshold"),
    want="no mistakes, then detection_s",
    axes={
        "network": "The network between the servers: steady is a local one with delays of 1 ms, jittery has "
        "exponential delays of 20 ms and loses 0.4% of the messages, and bursty delays one message in fifty by 150 ms "
        "on average and loses 1%.",
        "detector": "The distribution that the detector assumes for the gaps between heartbeats: phi-normal is the "
        "paper's, phi-akka is Akka's approximation of it, and phi-exponential is Cassandra's.",
        "window": "Number of recent gaps between heartbeats from which the distribution is estimated. A short window "
        "adapts sooner and is noisier.",
        "threshold": "The value of phi at which a server is suspected. A higher threshold makes fewer mistakes and "
        "notices a crash later.",
    },
    biases=(
        "Delays are independent from message to message; real networks delay several messages in a row.",
        "Suspicion begins when phi reaches the threshold; a detector that checks only once per second notices up to a "
        "second later.",
        "Heartbeats are sent directly. Cassandra gossips them, so its last observer notices a crash seconds later: "
        "bench ask failure-detector includes that.",
        "The load of 30 pairs is light: no server is late because it is busy.",
        "Akka's form is not run with a threshold below 1 on the jittery network. Its timeout shrinks to less than the "
        "period there, so it suspects live servers in every period.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
