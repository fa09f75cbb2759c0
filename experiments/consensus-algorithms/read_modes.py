"""How should a Raft cluster answer reads, and what does each way rely on?

A read goes through the log, is confirmed by a majority (ReadIndex), is served by a follower that asks the leader for
its commit index, or relies on a lease. The sweep measures throughput when nine operations in ten are reads, and then
checks safety when clocks are worse than the lease assumes.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.faults.spec import AnyFault, ClockDrift, Partition
from bench.network import Lognormal, Network
from bench.network.presets import network as named
from bench.results.answer import Comparison
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared, share_of, statistic
from bench.sweep.panels import one_world, pairs
from bench.trial import Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

LABELS = {"log": "through the log", "index": "ReadIndex", "follower": "at followers", "lease": "leader's lease"}
MODES = tuple(LABELS)
CLOCKS = {"clocks within the bound": 0.0, "leaders' clocks 30% slow": -300_000.0}
"""Setting -> by how many millionths the leader's clock is off from shortly before it is cut off."""
CUTS_S = (0.7, 2.9)
NAMES = {"index": "ReadIndex", "follower": "reads at followers", "log": "reads through the log"}
"""The modes that need no clocks, in the order of preference where their throughput is within ``TIE``."""
TIE = 0.05


def trial(setting: str, reads: str) -> Trial:
    """A closed loop on a network; or, with bad clocks, a leader that is cut off with some of the clients, twice."""
    if setting in CLOCKS:
        return Trial(
            protocol="raft",
            duration=nanoseconds(5),
            clock_drift_ppm=500.0,
            invariants=False,  # the history shall tell, not an invariant that stops the run before a stale read
            network=Network(latency=Lognormal(nanoseconds(0.001), 0.3)),
            params={
                "reads": reads,
                "election_timeout_s": (0.5, 0.6),
                "heartbeat_s": 0.05,
                "pre_vote": False,
                "retry_s": 0.03,
            },
            faults=tuple(fault for at in CUTS_S for fault in _cut_off(at, CLOCKS[setting])),
            workload=Workload(clients=6, rate=500.0, keys=2, mix=(("read", 0.8), ("write", 0.2))),
        )
    return Trial(
        protocol="raft",
        duration=nanoseconds(1.0 if setting == "lan" else 3.0),
        warmup=nanoseconds(0.2),
        network=named(setting),
        params={"reads": reads, "election_timeout_s": (0.5, 1.0)},
        workload=Workload(clients=48, keys=64, mix=(("read", 0.9), ("write", 0.1))),
    )


def _cut_off(at_s: float, ppm: float) -> tuple[AnyFault, ...]:
    """The leader alone with some of the clients. Who is elected has a fast clock as a rule: it must be made slow."""
    cut = Partition(at=nanoseconds(at_s), shape="isolate", target="leader", length=nanoseconds(1.5))
    slow = ClockDrift(at=nanoseconds(at_s - 0.3), target="leader", ppm=ppm, length=nanoseconds(1.8))
    return (slow, cut) if ppm else (cut,)


def conclude(result: SweepResult) -> Conclusion:
    """Throughput by mode, and stale reads by clocks."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    load = df[~df["setting"].isin(list(CLOCKS))]
    details, gains = [], []
    for (setting, runtime), rows in load.groupby(["setting", "runtime"]):
        world = "live" if runtime == "ray" else "simulated"
        rates = rows.groupby("reads")["throughput_ops_s"].median()
        times = rows.groupby("reads")["p50_s"].median()
        details += [
            f"{setting}, {world}, {mode}: {rates[mode]:,.0f} operations/s, p50 {times[mode] * 1e3:.2f} ms."
            for mode in MODES
            if mode in rates.index
        ]
        if runtime == "sim" and "log" in rates.index and len(rates) > 1:
            told = ", ".join(f"{mode} {rates[mode] / rates['log']:.1f}" for mode in MODES[1:] if mode in rates.index)
            gains.append(f"on {setting}: {told}")
    told = [
        f"{mode} with {setting}: {int((rows['verdict'] == 'invalid').sum())} of {plural(len(rows), 'history')} not "
        "linearizable."
        for (setting, mode), rows in df[df["setting"].isin(list(CLOCKS))].groupby(["setting", "reads"])
    ]
    details += [f"Throughput over that of reads through the log, {'; '.join(gains)}."] * bool(gains)
    trials = one_world(df).assign(broken=lambda rows: (rows["verdict"] == "invalid").astype(float))
    chosen, answer = _advice(trials)
    return Conclusion(answer=answer, table=_table(trials, chosen), details=[*details, *told], panels=panels(trials))


def _advice(trials: pd.DataFrame) -> tuple[str | None, str]:
    """The fastest mode that needs no clocks, and what a lease would gain and risk."""
    load = trials[~trials["setting"].isin(list(CLOCKS))]
    rates = load.groupby(["setting", "reads"])["throughput_ops_s"].median().unstack()
    broken = trials.groupby("reads")["broken"].sum()
    safe = [mode for mode in NAMES if mode in rates and not broken[mode]]
    scores = rates[safe].div(rates[safe].max(axis=1), axis=0).mean()
    chosen = next((mode for mode in safe if scores[mode] >= (1 - TIE) * scores.max()), None)
    slow = trials[(trials["reads"] == "lease") & (trials["setting"].map(CLOCKS) < 0)]
    risk = "relies on a bound on clock drift"
    if slow["broken"].any():
        count = f"{int(slow['broken'].sum())} of {plural(len(slow), 'trial')}"
        risk = f"violated a safety property in {count} with a slow clock at the leader"
    if chosen is None:
        lease = f" A lease {risk}." * ("lease" in broken)
        return None, f"Linearizability failed in {int(broken.sum())} of {plural(len(trials), 'trial')}.{lease}"
    why = "no other mode tried that needs no clocks is clearly faster"
    if "lease" in broken:
        gain = (rates["lease"] / rates[chosen]).max() if "lease" in rates else float("nan")
        why = "a lease " + f"gives up to {gain:.1f} times the throughput, but " * bool(gain > 1) + risk
    return chosen, f"Choose {NAMES[chosen]}: {why}. Throughput assumes that nine operations in ten are reads."


def _table(trials: pd.DataFrame, chosen: str | None) -> Comparison:
    def at(setting: str, column: Column) -> Column:
        return lambda rows: column(rows[rows["setting"] == setting])

    settings = list(trials["setting"].unique())
    networks = [setting for setting in settings if setting not in CLOCKS][:2]
    columns = {f"operations per second, {each}": at(each, statistic("throughput_ops_s")) for each in networks}
    columns |= {f"not linearizable, {each}": at(each, share_of("broken")) for each in CLOCKS if each in settings}
    return compared(trials, "reads", columns, recommended={"reads": chosen})


def panels(trials: pd.DataFrame) -> list[Panel]:
    """Throughput and latency on the first two networks. A mode that violated safety says so in its label."""
    load = trials[~trials["setting"].isin(list(CLOCKS))]
    networks = list(load["setting"].unique())[:2]
    if not networks:
        return []
    unsafe = set(trials.loc[trials["broken"] > 0, "reads"])
    load = load.assign(mode=[LABELS[mode] + "\n(violated safety)" * (mode in unsafe) for mode in load["reads"]])
    medians = load.groupby(["setting", "reads"])["throughput_ops_s"].transform("median")
    gains = load["throughput_ops_s"] / medians.groupby(load["setting"]).transform("min")

    def panel(values: pd.Series[float], title: str, label: str) -> Panel:
        columns = {f"network {each}": values.where(load["setting"] == each) for each in networks}
        return pairs(load.assign(**columns), "mode", {name: name for name in columns}, title=title, x_label=label)

    return [
        panel(gains, "Throughput with nine reads in ten", "throughput, as a multiple of the slowest mode's"),
        panel(1e3 * load["p50_s"], "Latency with nine reads in ten", "median latency [ms]"),
    ]


sweep = Sweep(
    name="read_modes",
    question="How should a Raft cluster answer reads, and what does each way rely on?",
    grid={"setting": ["lan", "continent", *CLOCKS], "reads": list(MODES)},
    trial=trial,
    seeds=10,
    metric="throughput_ops_s",
    conclude=conclude,
    axes={
        "setting": "Either a network on which throughput is measured, such as lan or continent, or a test of safety "
        "in which the leader is cut off twice. In that test clocks drift no more than the lease assumes (clocks "
        "within the bound), or the leader's runs 30% slow.",
        "reads": "How a read is answered: as an entry of the log (log), by the leader after a majority confirms it "
        "(index, Raft's ReadIndex), by any server that asks the leader for its commit index (follower), or by the "
        "leader alone while its lease lasts (lease).",
    },
    biases=("With reads at followers, each client reads from a server of its own choice, however far away it is.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
