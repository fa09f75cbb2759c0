"""Which session timeout survives my pauses and a failover of the service, and what does it cost when a holder dies?

Each holder has a lock of its own. In one trial each pauses once, for an exponential time of mean ``pause_s``; in
another each dies; in a third the service's leader dies, and its election timeout is 1 to 2 s. ``pause_s`` may also
be a file of your own pauses, such as a GC log (``docs/measurements.md``).
"""

from __future__ import annotations

from random import Random

from bench.durations import Drawn, FromFile
from bench.errors import UsageError
from bench.results.answer import counted
from bench.run import run_trial
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared, statistic
from bench.sweep.lockless import through_a_pause
from bench.sweep.panels import lines
from bench.theory.locks import lost_in_a_pause
from bench.trial import Result
from bench.trial.record import RunRecord
from bench.trial.sessions import SLOW_LOG, scripted, times

HOLDERS = 20
START_S = 3.0
"""By then every holder has its lock."""
NAMES = {"zkrecipes": "ZooKeeper's recipe", "etcdlock": "etcd's lock", "chubby": "Chubby's lock"}


def possible(session_s: float, pause_s: float | str, **_: object) -> bool:
    """Whether a trial can have these times; asked before any work."""
    for name, value, least in (("session_s", session_s, 1.0), ("pause_s", pause_s, 0.01)):
        if not isinstance(value, str) and not least <= value <= 600:
            raise UsageError(f"{name} {value:g} is out of range: {least:g} to 600 seconds")
    return True


def holding(service: str, session_s: float, faults: list[str], nodes: int, seed: int) -> tuple[Result, RunRecord]:
    """A trial in which the holders never release, and one more client waits for all their locks."""
    calls = [f"c{key + 1} update k{key} {key + 1} at 1s" for key in range(HOLDERS)]
    calls += [f"c{HOLDERS + 1} update k{key} {HOLDERS + key + 1} at {START_S}s" for key in range(HOLDERS)]
    params = SLOW_LOG | {"session_s": session_s, "work_s": 3600.0}
    if service == "chubby":
        params["lock_delay_s"] = 0.0
    return run_trial(scripted(service, calls, faults, START_S + 4 + 1.5 * session_s, params, nodes=nodes, seed=seed))


def measured(service: str, session_s: float, pause_s: float | str, seed: int) -> dict[str, float | None]:
    """The shares of holders that a pause and a failover cost the lock, and how long a dead one keeps it."""
    rng, drawn = Random(seed), Drawn(pause_s, "pause")
    begins = {f"c{number + 1}": START_S + rng.random() * session_s / 3 for number in range(HOLDERS)}
    # One pause from each quantile: few holders then stand for the whole distribution.
    lengths = [0.001 + drawn.quantile((number + rng.random()) / HOLDERS) for number in range(HOLDERS)]
    pauses = [
        f"pause {name} at {at:.3f}s for {min(length, 1.1 * session_s):.3f}s"
        for (name, at), length in zip(begins.items(), lengths, strict=True)
    ]
    paused, _ = holding(service, session_s, pauses, 1, seed)
    dead, _ = holding(service, session_s, [f"crash {name} at {at:.3f}s" for name, at in begins.items()], 1, seed)
    _, failover = holding(service, session_s, [f"crash leader at {begins['c1']:.3f}s"], 3, seed)
    gave_up = [name for name in begins if any(at > START_S for at in times(failover, "session_lost", name))]
    every, weights = drawn.weighted(rng, 20_000)
    return {
        "lost": paused.figures["mutual-exclusion.together"] / HOLDERS,
        "model": lost_in_a_pause(every, session_s, session_s / 3, weights),
        "lost_in_failover": len(gave_up) / HOLDERS,
        "free_s": dead.figures.get("mutual-exclusion.orphaned_s"),
    }


def _worst_service(column: Column) -> Column:
    """The services are not pooled: with the same seed they have the same pauses, so they are not independent."""
    return lambda rows: max((column(each) for _, each in rows.groupby("service")), key=lambda cell: cell.value or 0)


def conclude(result: SweepResult) -> Conclusion:
    """The shortest timeout that loses no session in a failover and under 1% in a pause."""
    df = result.complete()
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    cells = df.groupby(["service", "pause_s", "session_s"])[["lost", "model", "lost_in_failover"]].mean()
    good = (cells[["lost", "model"]].max(axis=1) < 0.01) & (cells["lost_in_failover"] == 0)
    details = []
    for (service, pause_s), each in good.groupby(["service", "pause_s"]):
        own = each[each].index.get_level_values("session_s")
        found = f"the shortest timeout that is enough is {own.min():g} s" if len(own) else "no timeout tried is enough"
        details.append(f"With {service} and pauses of {Drawn(pause_s, 'pause').label}, {found}.")
    everywhere = good.groupby("session_s").all()
    enough = everywhere.index[everywhere]
    goal = "survives every failover and 99% of the pauses" + " with every service" * (df["service"].nunique() > 1)
    first = (
        f"The shortest timeout tried that {goal} is {enough[0]:g} s." if len(enough) else f"No timeout tried {goal}."
    )
    drawn, *others = (Drawn(each, "pause") for each in df["pause_s"].unique())
    pauses = "the lengths in the table" if others else drawn.label + " on average" * (drawn.measured is None)
    worst = ", worst service" * (df["service"].nunique() > 1)
    columns = {
        f"pauses that cost the lock{worst}": _worst_service(
            lambda rows: counted(HOLDERS * rows["lost"].sum(), HOLDERS * len(rows))
        ),
        "predicted": statistic("model", "share", "mean", "computed"),
        f"sessions lost in a failover{worst}": _worst_service(statistic("lost_in_failover", "share", "mean")),
        "a dead holder blocks for": statistic("free_s", "s", "mean"),
    }
    named = df.assign(service=df["service"].map(NAMES))
    panels = [
        lines(named, "session_s", column, by="service", model=model, scale=scale, log_x=True, mean=True, title=title,
              x_label="session timeout [s]", y_label=label)
        for column, model, scale, title, label in (
            ("lost", "model", 100.0, "Pauses that cost the holder its lock", "pauses that cost the lock [%]"),
            ("lost_in_failover", "", 100.0, "Sessions lost when the service's leader dies",
             "sessions lost in a failover [%]"),
            ("free_s", "", 1.0, "How long a dead holder keeps its lock", "a dead holder blocks for [s]"),
        )
    ]  # fmt: skip
    advised = {"session_s": enough[0]} if len(enough) else None
    return Conclusion(
        answer=f"{first} This assumes pauses of {pauses}, and a keep-alive every third of the timeout.",
        table=compared(df.assign(timeout_s=df["session_s"]), ["timeout_s", "pause_s"], columns, recommended=advised),
        details=[*details, through_a_pause(df["session_s"].max())],
        panels=panels,
    )


sweep = Sweep(
    name="session-timeout",
    question="Which session timeout survives my pauses and a failover of the service?",
    grid={"service": ["zkrecipes", "etcdlock", "chubby"], "session_s": [1.0, 2.0, 4.0, 10.0], "pause_s": [1.0]},
    named=("service",),
    files={"pause_s": FromFile("pause")},
    where=possible,
    compute=measured,
    seeds=5,
    metric="lost",
    axes={
        "service": "The simulated service: zkrecipes is ZooKeeper's lock recipe, etcdlock is etcd's lock, and chubby "
        "is Chubby's, here without a lock-delay.",
        "session_s": "Time without a keep-alive after which the service ends a session and frees its locks, from 1 to "
        "600 s. A longer timeout survives longer pauses, and a dead holder blocks the others for longer.",
        "pause_s": "Mean length of a holder's pause. The lengths are exponentially distributed, unless they come from "
        "a file.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
