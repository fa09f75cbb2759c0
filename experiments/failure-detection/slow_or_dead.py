"""Can a failure detector distinguish a slow process from a dead one?

In each trial one server is paused for 3 s, and later another is killed (in live trials, by SIGSTOP and SIGKILL). The
simulator also repeats each seed with a kill, and with pauses of several lengths that begin at the same moment. Until
the pause ends, the other servers observe the same events in all of these runs, so they react in the same way.
"""

from __future__ import annotations

from statistics import median
from typing import Any

import msgspec

from bench.faults.spec import AnyFault, Crash, Pause
from bench.network import Lognormal, Network
from bench.run import run_trial
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.findings import filled
from bench.sweep.panels import CAPTION, by_axis, tables, unfolded
from bench.sweep.subsets import only
from bench.trial import Result, Trial
from bench.trial.record import RunRecord, TraceEvent
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

STOPPED, KILLED = "n2", "n3"
STOP_S, PAUSE_S, KILL_S, LOAD_S = 3.0, 3.0, 7.5, 11.0
SHARES = (0.3, 0.6, 0.9, 0.97, 1.03, 1.1, 1.5, 3.0)
"""Lengths of pauses, in multiples of the time after which a kill is noticed."""
DETECTORS: dict[str, tuple[str, dict[str, Any]]] = {
    "fixed": ("heartbeat", {"detector": "fixed", "timeout_s": 0.5}),
    "Chen": ("heartbeat", {"detector": "chen", "alpha_s": 0.2, "window": 100}),
    "Bertier": ("heartbeat", {"detector": "bertier", "floor_s": 0.1, "window": 100}),
    "phi/normal": ("heartbeat", {"detector": "phi-normal", "threshold": 8.0, "floor_s": 0.05}),
    "phi/Akka": ("heartbeat", {"detector": "phi-akka", "threshold": 8.0, "floor_s": 0.05, "pause_s": 0.3}),
    "phi/Cassandra": ("heartbeat", {"detector": "phi-exponential", "threshold": 4.0}),
    "pull/fixed": ("heartbeat", {"style": "pull", "detector": "fixed", "timeout_s": 0.4}),
    "SWIM": ("swim", {"probe_interval_s": 0.2, "probe_timeout_s": 0.1, "gossip_interval_s": 0.05}),
}


def trial(detector: str) -> Trial:
    """Four servers: one stands still for longer than the detector waits, and later another dies."""
    protocol, params = DETECTORS[detector]
    return Trial(
        protocol=protocol,
        nodes=4,
        params=params,
        duration=nanoseconds(LOAD_S),
        liveness=nanoseconds(10),
        network=Network(latency=Lognormal(nanoseconds(0.001), 0.3)),
        workload=Workload(clients=1, rate=5.0),
        faults=(
            Pause(at=nanoseconds(STOP_S), target=STOPPED, length=nanoseconds(PAUSE_S)),
            Crash(at=nanoseconds(KILL_S), target=KILLED, down=None),
        ),
    )


def suspected(record: RunRecord, subject: str, since: int, until: int | None = None) -> dict[str, float]:
    """Observer -> seconds from ``since`` to its first suspicion of the subject; those that had none are left out."""
    found: dict[str, float] = {}
    end = record.load_end if until is None else until
    for mark in record.marks:
        about = mark.name == "deemed_down" and mark.fields["subject"] == subject and mark.node != subject
        if about and since <= mark.at < end:
            found.setdefault(mark.node, (mark.at - since) / 1e9)
    return found


# --- the lives of one seed -------------------------------------------------------------------------------------------


def life(spec: Trial, fault: AnyFault, more_s: float = 0.0, *, trace: bool = False) -> RunRecord:
    """What happens with that seed if this is the only fault."""
    load = nanoseconds(STOP_S + 8 + more_s)
    _, record = run_trial(msgspec.structs.replace(spec, faults=(fault,), duration=load, trace=trace))
    return record


def seen(record: RunRecord, until: int) -> list[TraceEvent]:
    """All that the other servers got, did and said up to that time."""
    kinds = ("deliver", "timer", "mark", "send")
    events = [each for each in record.trace or () if each.node != STOPPED and each.kind in kinds and each.at <= until]
    return [msgspec.structs.replace(event, id=-1) for event in events]  # ids count events, those of the dead one too


def lives(spec: Trial) -> dict[str, float | None]:
    """A kill, and pauses of several lengths at the same moment.

    ``longer`` pauses than the kill took to be noticed, and how many of them were suspected at exactly the same time
    (``alike``); those that were ``shorter`` by 5% or more, and how many of them were ``forgiven``. How many events the
    others ``observed`` until the last of them suspected the kill, and whether a pause had given them the ``same``.
    """
    at = nanoseconds(STOP_S + 0.037 * (spec.seed % 27))  # another moment of the period for each seed
    dead = life(spec, Crash(at=at, target=STOPPED, down=None), trace=True)
    kills = suspected(dead, STOPPED, at)
    found: dict[str, float | None] = {"longer": 0.0, "alike": 0.0, "shorter": 0.0, "forgiven": 0.0}

    def count(name: str, true: bool = True) -> None:
        found[name] = (found[name] or 0.0) + true

    for share in SHARES:
        length = share * min(kills.values())
        pauses = suspected(life(spec, Pause(at=at, target=STOPPED, length=nanoseconds(length)), length), STOPPED, at)
        found[f"suspected.{share:g}"] = len(pauses) / len(kills)
        for observer, kill in kills.items():
            if length > kill:
                count("longer")
                count("alike", abs(pauses.get(observer, 0.0) - kill) < 1e-9)
            elif length < 0.95 * kill:
                count("shorter")
                count("forgiven", observer not in pauses)
    last = max(kills.values())
    slow = life(spec, Pause(at=at, target=STOPPED, length=nanoseconds(last + 0.5)), trace=True)
    until = at + nanoseconds(last)
    events = seen(dead, until)
    return {**found, "observed": float(len(events)), "same": float(events == seen(slow, until))}


# --- what follows ----------------------------------------------------------------------------------------------------


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """After how long the others suspected the server that was stopped, and the one that was killed."""
    starts = {fault.kind: fault.start for fault in record.faults}
    stopped = suspected(record, STOPPED, starts["pause"], starts["pause"] + nanoseconds(PAUSE_S))
    killed = suspected(record, KILLED, starts["crash"])
    both = [observer for observer in ("n1", "n4") if observer in stopped and observer in killed]
    return {
        "stopped_s": median(stopped[observer] for observer in both) if both else None,
        "killed_s": median(killed[observer] for observer in both) if both else None,
        **(lives(result.spec) if result.spec.runtime == "sim" else {}),
    }


def conclude(result: SweepResult) -> Conclusion:
    """Whether a pause was ever distinguished from a kill before its end."""
    counts = ["longer", "alike", "shorter", "forgiven", "observed", "same"]
    df = result.complete(*counts, "stopped_s", "killed_s")
    longer, alike, shorter, forgiven = (int(df[name].sum()) for name in counts[:4])
    details = []
    for (detector, runtime), rows in df.groupby(["detector", "runtime"], sort=False):
        killed, stopped = (1e3 * rows[f"{what}_s"].median() for what in ("killed", "stopped"))
        world = "live" if runtime == "ray" else "simulated"
        details.append(f"{detector}, {world}: a kill is noticed after {killed:.0f} ms, a stop after {stopped:.0f} ms.")
    short = df.assign(detector=df["detector"].str.replace("/", "/\n"))
    short = short.rename(columns={"killed_s": "noticed_s.killed", "stopped_s": "noticed_s.stopped"})
    panels = [
        by_axis(
            unfolded(short, ["noticed_s"], "server", ["killed", "stopped"]), "detector", "noticed_s", by="server",
            title="When the others suspect a server that was killed, and one that was stopped", x_label="detector",
            y_label="suspected after [s]", caption=f"The faults begin at different phases of a heartbeat. {CAPTION}",
        )
    ]  # fmt: skip
    timed = "ray" if (df["runtime"] == "ray").any() else "sim"  # real signals, where they were sent
    columns = {
        "longer pauses suspected exactly when a crash is": only(share_of("alike", "longer"), runtime="sim"),
        "shorter pauses not suspected": only(share_of("forgiven", "shorter"), runtime="sim"),
        "a kill is noticed after": only(statistic("killed_s", "s"), runtime=timed),
        "a pause is suspected after": only(statistic("stopped_s", "s"), runtime=timed),
    }
    table = filled(compared(df.sort_values("cell", kind="stable"), "detector", columns))
    lived = df.dropna(subset="observed")
    if lived.empty:
        answer = "Live trials alone cannot decide this, because no two runs are equal. Run simulated trials too."
        return Conclusion(answer=answer, table=table, details=details, panels=panels)
    least, most = lived["observed"].min(), lived["observed"].max()
    details.append(
        f"Until they suspected it the others saw {least:.0f} to {most:.0f} events, the same for a kill and a pause in "
        f"{int(lived['same'].sum())} of {plural(len(lived), 'trial')}."
    )
    panels.insert(
        0,
        tables(
            unfolded(lived, ["suspected"], "pause", [f"{share:g}" for share in SHARES]), "detector", "pause",
            {"observers that suspect the paused server [%]": lambda rows: 100 * rows["suspected"].mean()},
            title="Which pauses are suspected", x_label="length of the pause / time until a crash is first noticed",
            caption="Observers that pull ask at different times, so some of them notice later than the first.",
        ),
    )  # fmt: skip
    details.append(f"Of {shorter} pauses at least 5% shorter than the detection time, {forgiven} were not suspected.")
    told = "No" if (alike, forgiven) == (longer, shorter) else "Some can"
    answer = (
        f"{told}: of {longer} pauses that outlasted the detection time, {alike} were suspected at exactly the moment "
        "at which a crash is. Anything that relies on a detector must therefore survive a wrong suspicion."
    )
    return Conclusion(answer=answer, table=table, details=details, panels=panels)


sweep = Sweep(
    name="slow-or-dead",
    question="Can a failure detector distinguish a slow process from a dead one?",
    grid={"detector": list(DETECTORS)},
    trial=trial,
    measure=measure,
    seeds=5,
    live=2,
    metric="killed_s",
    conclude=conclude,
    axes={
        "detector": "The failure detector: heartbeats with a fixed timeout, with Chen's or Bertier's estimate, or "
        "with phi in its normal, Akka or Cassandra form. With pull/fixed the observer asks for each heartbeat, and "
        "SWIM probes one member at a time.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
