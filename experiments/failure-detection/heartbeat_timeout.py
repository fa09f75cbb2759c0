"""How long should a server wait for a heartbeat: a fixed time, or one that adapts?

Four servers send heartbeats. One pauses for 0.6 s, and later another is killed (in live trials, by SIGSTOP and
SIGKILL). A detector that notices the crash in less than 0.6 s must also suspect the paused server. The sweep compares
fixed timeouts, Chen's and Bertier's estimates, and phi accrual.
"""

from __future__ import annotations

from functools import reduce
from typing import TYPE_CHECKING, Any

from bench.faults.spec import Crash, Pause
from bench.network import Exponential, Lognormal, Network
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.subsets import one_world, only
from bench.trial import Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

LOAD_S, PAUSE_S, CRASH_S, PAUSED_S = 12.0, 4.0, 8.0, 0.6
MS = nanoseconds(0.001)
NETWORKS = {"steady": Network(latency=Lognormal(MS, 0.3)), "jittery": Network(latency=Exponential(20 * MS))}
DETECTORS: dict[str, dict[str, Any]] = {
    "fixed 150 ms": {"detector": "fixed", "timeout_s": 0.15},
    "fixed 300 ms": {"detector": "fixed", "timeout_s": 0.3},
    "fixed 1 s": {"detector": "fixed", "timeout_s": 1.0},
    "Chen, 100 ms": {"detector": "chen", "alpha_s": 0.1, "window": 100},
    "Bertier": {"detector": "bertier", "window": 100, "floor_s": 0.005},
    "phi 8 (Akka)": {"detector": "phi-akka", "threshold": 8.0, "floor_s": 0.01},
    "phi 8 (exponential)": {"detector": "phi-exponential", "threshold": 8.0},
}


def trial(network: str, detector: str) -> Trial:
    """A pause of 0.6 s at 4 s, and a crash at 8 s."""
    return Trial(
        protocol="heartbeat",
        nodes=4,
        params=dict(DETECTORS[detector]),
        duration=nanoseconds(LOAD_S),
        liveness=nanoseconds(15),
        warmup=nanoseconds(1),
        network=NETWORKS[network],
        workload=Workload(clients=1, rate=5.0),
        faults=(
            Pause(at=nanoseconds(PAUSE_S), target="n2", length=nanoseconds(PAUSED_S)),
            Crash(at=nanoseconds(CRASH_S), target="n3", down=None),
        ),
    )


def conclude(result: SweepResult) -> Conclusion:
    """Detection and mistakes of each detector."""
    df = result.complete()
    if not len(df):
        return Conclusion(answer="No complete trial: nothing is known.")
    rows = df.groupby(["network", "detector", "runtime"]).agg(
        detection_s=("detection_s", "median"), mistakes=("mistakes", "mean"), accuracy=("accuracy", "mean"),
        trials=("seed", "count"),
    )  # fmt: skip
    details = [
        f"{network}, {detector}, {'live' if runtime == 'ray' else 'simulated'} ({row['trials']:.0f} trials): crash "
        f"known after {row['detection_s'] * 1e3:.0f} ms, {row['mistakes']:.1f} wrong suspicions per trial, query "
        f"accuracy {row['accuracy']:.4f}."
        for (network, detector, runtime), row in rows.iterrows()
    ]
    trials = one_world(df)
    quick, wrong = trials["detection_s"] < PAUSED_S, trials["mistakes"] >= 1
    found = [
        f"{(wrong & these).sum()} of {plural(int(these.sum()), 'trial')} that noticed a crash {when}"
        for these, when in ((quick, f"within the {PAUSED_S:g} s of the pause"), (~quick, f"after {PAUSED_S:g} s"))
        if these.any()
    ]
    columns = {}
    for network in trials["network"].unique():
        columns[f"crash noticed after, {network}"] = only(statistic("detection_s", "s"), network=network)
        columns[f"wrong suspicions per trial, {network}"] = only(statistic("mistakes", how="mean"), network=network)
    return Conclusion(
        answer="Wait longer than the longest pause that you want to tolerate. A live server was suspected in "
        f"{', and in '.join(found)}.",
        table=compared(trials, "detector", columns),
        details=details,
        panels=[trade_off(trials), *(panel(df, metric) for metric in ("mistakes", "detection_s"))],
    )


def trade_off(df: pd.DataFrame) -> Panel:
    """Wrong suspicions against detection time, on both sides of the pause's length."""

    def draw() -> Figure:
        from matplotlib.figure import Figure
        from matplotlib.lines import Line2D

        from bench.report.drawings.theme import INK, PAPER
        from bench.report.plotting.scales import plain_log
        from bench.report.plotting.style import style

        cells = df.groupby(["detector", "network"]).agg({"detection_s": "median", "mistakes": "mean"}).reset_index()
        with style() as palette:
            figure = Figure(figsize=(5.4, 3.8))
            axes = figure.subplots()
            colours, markers = dict(zip(DETECTORS, palette, strict=False)), dict(zip(NETWORKS, "os", strict=True))
            for cell in cells.to_dict("records"):
                axes.plot(cell["detection_s"], cell["mistakes"], markers[cell["network"]], ms=7, mec=PAPER, mew=0.6,
                          color=colours[cell["detector"]])  # fmt: skip
            pause = axes.axvline(PAUSED_S, color=INK, linestyle=":", label="length of the pause")
            plain_log(axes, "x", [PAUSED_S, *cells["detection_s"].dropna()])
            axes.set_yscale("symlog", linthresh=1, linscale=0.4)
            axes.set_yticks([0, 1, 3, 10, 30, 100], ["0", "1", "3", "10", "30", "100"])
            axes.set_ylim(-0.3, max(100, 1.5 * cells["mistakes"].max()))
            axes.set(xlabel="time until a crash is noticed [s]", ylabel="wrong suspicions per trial")
            keys = [(name, "o", colours[name]) for name in DETECTORS if name in set(df["detector"])]
            keys += [(f"{name} network", markers[name], INK) for name in NETWORKS if name in set(df["network"])]
            marks = [Line2D([], [], ls="", label=name, marker=marker, color=colour) for name, marker, colour in keys]
            figure.legend(handles=[*marks, pause], loc="outside upper left", ncols=3, fontsize=8)
            return figure

    return Panel(
        title="Wrong suspicions against the time to notice a crash",
        caption="Median times and mean counts. Three observers that suspect the paused server count as three.",
        draw=draw,
    )


def panel(df: pd.DataFrame, metric: str) -> Panel:
    """One metric of all detectors by network."""

    def draw() -> Figure:
        from bench.report.plots import Series, distribution

        names = [name for name in DETECTORS if name in set(df["detector"])]

        def values(network: str, runtime: str, name: str) -> list[float]:
            here = df[(df["network"] == network) & (df["runtime"] == runtime) & (df["detector"] == name)]
            return [float(value) for value in here[metric].dropna()]

        series = [
            Series(network, [values(network, "sim", n) for n in names], [values(network, "ray", n) for n in names])
            for network in NETWORKS
            if network in set(df["network"])
        ]
        shorter = (("exponential", "exp."), (" (", "\n("), (", ", "\n"), ("fixed ", "fixed\n"))
        ticks = [reduce(lambda text, pair: text.replace(*pair), shorter, name) for name in names]
        label = "crash to suspicion [s]" if metric == "detection_s" else "wrong suspicions per trial"
        figure = distribution(series, ticks, x_label="", y_label=label)
        if metric == "mistakes":  # of which there may be none
            figure.axes[0].set_yscale("linear")
            figure.axes[0].set_ylim(bottom=-1)
        return figure

    title = "From the crash to the suspicion" if metric == "detection_s" else "Suspicions of live servers"
    return Panel(
        title=title,
        caption="Dots: simulated trials; diamonds: live ones (SIGKILL, SIGSTOP). A pause of 0.6 s is part of every "
        "trial: three observers that suspect the paused server are three wrong suspicions.",
        draw=draw,
    )


sweep = Sweep(
    name="heartbeat_timeout",
    question="How long should a server wait for a heartbeat: a fixed time, or one that adapts?",
    grid={"network": list(NETWORKS), "detector": list(DETECTORS)},
    trial=trial,
    seeds=8,
    live=1,
    metric="detection_s",
    conclude=conclude,
    axes={
        "network": "The network between the servers: steady has delays of about 1 ms, and jittery has exponential "
        "delays with a mean of 20 ms.",
        "detector": "How long a server waits for the next heartbeat: a fixed timeout, Chen's estimate of its arrival "
        "plus a fixed margin, Bertier's estimate with a margin that adapts, or phi with threshold 8 in Akka's or "
        "Cassandra's (exponential) form.",
    },
    biases=(
        "Live processes share the machine's cores, so scheduling delays count against short timeouts.",
        "A paused process is up, so suspecting it counts as a mistake, although it serves nobody meanwhile.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
