"""How long should a queue hide a job that a worker has received?

Simulated. Lengths of jobs are exponential, and one of two workers crashes halfway. A short timeout runs long jobs
twice; a long one leaves the jobs of the crashed worker waiting. ``job_s`` is the mean length, or a file with the
lengths of your own jobs (``docs/measurements.md``).
"""

from __future__ import annotations

import pandas as pd

from bench.durations import Drawn, FromFile
from bench.faults.spec import Crash
from bench.network import Constant, Network
from bench.results.grid import listed
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.panels import lines
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds
from bench.workload.spec import Workload

JOBS, RUNNING = 1000, 30
"""Jobs in a trial, and at a time."""


def trial(visibility_s: float, worker: str, job_s: float | str) -> Trial:
    """Workers that are silent while they work, or send a heartbeat three times a timeout."""
    drawn = Drawn(job_s, "job")
    lengths = () if drawn.measured is None else tuple(drawn.quantile((rank + 0.5) / JOBS) for rank in range(JOBS))
    job_s = drawn.mean
    load_s = job_s * JOBS / RUNNING
    extend_s = visibility_s / 3 if worker == "heartbeats" else 0.0
    return Trial(
        protocol="jobs",
        nodes=3,
        duration=nanoseconds(load_s),
        liveness=nanoseconds(visibility_s + max(30 * job_s, 2 * max(lengths, default=0)) + 5),
        network=Network(latency=Constant(nanoseconds(0.001))),
        params={"visibility_s": visibility_s, "extend_s": extend_s, "job_s": job_s, "poll_s": job_s / 50}
        | ({"job_lengths_s": lengths} if lengths else {}),
        workload=Workload(clients=2, rate=JOBS / load_s if job_s > 0 else None),
        faults=(Crash(at=nanoseconds(load_s / 2), target="n2", down=nanoseconds(job_s)),),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The share of jobs that ran more than once, and the longest that one of the crashed worker waited."""
    crash = record.faults[0].start
    held: set[str] = set()
    waited: dict[str, float] = {}
    for each in record.emitted:
        job = each.fields.get("request", "")
        if each.at > crash:
            if each.name == "Arrived" and job in held:
                waited.setdefault(job, (each.at - crash) / 1e9)
        elif (each.name, each.node) == ("Arrived", "n2"):
            held.add(job)
        elif each.name == "Applied":
            held.discard(job)
    return {
        "duplicated": result.figures["effects.duplicated"] / result.figures["effects.requests"],
        "redelivered_s": max(waited.values(), default=None),
    }


def conclude(result: SweepResult) -> Conclusion:
    """The shortest timeout at which no job ran twice, and both costs of each timeout."""
    df = result.complete("duplicated", "redelivered_s")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    longer = [Drawn(job, "job").beyond(timeout) for job, timeout in zip(df["job_s"], df["visibility_s"], strict=True)]
    df = df.assign(model=(df["worker"] == "silent") * pd.Series(longer, df.index))
    told, failing, advised = [], [], None
    for worker, rows in df.groupby("worker"):  # heartbeats first
        shares = rows.groupby(["visibility_s", "job_s"])["duplicated"].mean().groupby("visibility_s").max()
        how, once = "with heartbeats" if worker == "heartbeats" else "without heartbeats", shares.index[shares == 0]
        if len(once):
            told.append(f"{once[0]:g} s {how}")
            advised = advised or {"worker": worker, "visibility_s": once[0]}
        else:
            failing.append(how)
    found = f"The shortest timeout tried at which no job ran twice is {listed(told)}"
    if failing:
        found = (f"{found}; {failing[0]}, jobs" if told else "Jobs") + " ran twice at every timeout tried"
    lengths, panels = [], []
    for job_s, jobs in df.groupby("job_s"):
        drawn = Drawn(job_s, "job")
        lengths.append(drawn.label + " on average" * (drawn.measured is None))
        panels += [
            lines(jobs, "visibility_s", "duplicated", by="worker", model="model", scale=100.0, mean=True,
                  title=f"Jobs of {drawn.label} that ran more than once", x_label="visibility timeout [s]",
                  y_label="jobs that run more than once [%]"),
            lines(jobs, "visibility_s", "redelivered_s", by="worker", x_label="visibility timeout [s]",
                  title="From a worker's crash until all its jobs run again", y_label="wait after a crash [s]"),
        ]  # fmt: skip
    columns = {
        "jobs that ran more than once": share_of("effects.duplicated", "effects.requests"),
        "predicted": statistic("model", "share", source="computed"),
        "a crashed worker's jobs wait": statistic("redelivered_s", "s"),
    }
    return Conclusion(
        answer=f"{found}. This assumes jobs of "
        f"{lengths[0] if len(lengths) == 1 else 'the lengths in the table'} that start as soon as they are received.",
        table=compared(
            df.assign(timeout_s=df["visibility_s"]),
            ["timeout_s", "worker", "job_s", "runtime"],
            columns,
            recommended=advised,
        ),
        panels=panels,
    )


sweep = Sweep(
    name="visibility-timeout",
    question="How long should a queue hide a job that a worker has received?",
    grid={"visibility_s": [10.0, 30.0, 60.0, 120.0], "worker": ["silent", "heartbeats"], "job_s": [10.0]},
    named=("worker",),
    files={"job_s": FromFile("job")},
    trial=trial,
    measure=measure,
    seeds=6,
    metric="duplicated",
    axes={
        "visibility_s": "Time for which the queue hides a job that a worker has received. A job that takes longer "
        "runs again, and the jobs of a crashed worker wait this long.",
        "worker": "A silent worker sends nothing while it works. One with heartbeats extends the timeout three times "
        "per timeout.",
        "job_s": "Mean length of a job. The lengths are exponentially distributed, unless they come from a file.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
