"""Does our SWIM notice a crash as soon as HashiCorp's serf does, with the same defaults?

Eight members run as real processes, and one is killed. The sweep measures when the first of the others declares it
dead, and when all have. If serf is not installed, only our SWIM runs.
"""

from __future__ import annotations

from bench.errors import UsageError
from bench.faults.spec import Crash
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import pairs
from bench.systems.registry import description_of
from bench.trial import Trial
from bench.units import listed, nanoseconds, plural
from bench.workload.spec import Workload

MISSING = description_of("serf").missing()
KILL_S, LOAD_S = 2.0, 14.0
"""After a second or two all know each other; the longest suspicion that others confirm is over long before the end."""


def trial(system: str, members: int) -> Trial:
    """A member dies, and is asked about."""
    if members < 2:
        raise UsageError(f"members {members} is out of range: at least 2, one that dies and one that notices")
    return Trial(
        protocol=system,
        nodes=members,
        duration=nanoseconds(LOAD_S),
        liveness=nanoseconds(10),
        workload=Workload(clients=2, rate=20.0, keys=members),
        faults=(Crash(at=nanoseconds(KILL_S), target=f"n{members}", down=None),),
    )


def simulated(system: str, members: int) -> int | None:
    """How many simulated trials: as many as asked for of ours, none of a real system."""
    return None if system == "swim" else 0


def conclude(result: SweepResult) -> Conclusion:
    """Medians of both times."""
    frame = result.complete()
    if frame.empty:
        return Conclusion(answer="No trial was complete.")
    frame = frame.assign(system=frame["system"].replace({"swim": "our SWIM"}))
    live = frame["runtime"] == "ray"
    alike = frame[live] if live.any() else frame  # serf has only live trials
    medians = alike.groupby("system", sort=False)["detection_max_s"].median()
    found = [f"{shown(took, 's')} with {name}" for name, took in medians.items()]
    columns = {
        "first member declares it dead after": statistic("detection_first_s", "s"),
        "all have declared it dead after": statistic("detection_max_s", "s"),
    }
    named = frame.assign(run=live.map({True: "live", False: "simulated"}))
    return Conclusion(
        answer=f"All members have declared a killed one dead after {listed(found)} (medians, from "
        f"{plural(len(alike), 'kill')} in all). This assumes memberlist's defaults for a local network.",
        table=compared(named, ["system", "members", "run"], columns),
        panels=[
            pairs(
                alike,
                "system",
                {"by the first member": "detection_first_s", "by all members": "detection_max_s"},
                title="From the kill to the declaration",
                x_label="time until a killed member is declared dead [s]",
            )
        ],
    )


sweep = Sweep(
    name="serf_peer",
    question="Does our SWIM notice a crash as soon as serf does, with the same defaults?",
    grid={"system": ["swim"] if MISSING else ["swim", "serf"], "members": [8]},
    trial=trial,
    seeds=0,
    live=4,
    enough=simulated,
    metric="detection_max_s",
    conclude=conclude,
    axes={
        "system": "The implementation: swim is ours, and serf is HashiCorp's agent, which must be installed and only "
        "runs live.",
        "members": "Number of members, of which one is killed. Above ten, the suspicion timeout grows with its "
        "logarithm.",
    },
    biases=(f"serf is left out: {MISSING}.",) if MISSING else ("All members share one machine and its loopback.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
