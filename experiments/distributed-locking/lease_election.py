"""How long does a Kubernetes leader have to stop before the next one starts?

A leader is cut off from the API server. Its renewal deadline begins one retry period after its last renewal; a
candidate takes over a lease duration after it saw that renewal. A shutdown must fit between the two.
"""

from __future__ import annotations

from random import Random

from bench.errors import UsageError
from bench.faults.notation import parse_fault
from bench.network import Constant, Network
from bench.run import run_trial
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Call, Workload
from protocols.locking.kubelease.config import JITTER

DEFAULT = "15/10/2 s"
"""The lease duration, renewal deadline and retry period of Kubernetes' own controllers."""


def possible(lease_s: float, deadline_s: float, retry_s: float, candidates: int) -> bool:
    """Whether client-go accepts these times, and somebody can take over; asked before any work."""
    if candidates < 1:
        raise UsageError(f"candidates {candidates} is out of range: at least 1")
    if not 0 < JITTER * retry_s < deadline_s < lease_s:
        raise UsageError(
            f"retry_s {retry_s:g}, deadline_s {deadline_s:g} and lease_s {lease_s:g} are out of range: "
            f"0 < {JITTER} retry_s < deadline_s < lease_s"
        )
    return True


def measured(lease_s: float, deadline_s: float, retry_s: float, candidates: int, seed: int) -> dict[str, float | None]:
    """The seconds until the next leader starts: from the old one's stop, and from the cut."""
    cut_s = round((6 + Random(seed).random()) * retry_s, 3)
    length_s = round(lease_s + 3 * (1 + JITTER) * retry_s, 3)
    script = tuple(
        Call(at=nanoseconds(retry_s) if client else 0, client=client, function="update", key=0, argument=client + 1)
        for client in range(1 + candidates)
    )
    times = {"lease_s": lease_s, "renew_deadline_s": deadline_s, "poll_s": retry_s}
    trial = Trial(
        protocol="kubelease",
        nodes=1,
        seed=seed,
        duration=nanoseconds(cut_s + length_s + 1),
        liveness=1,
        network=Network(latency=Constant(nanoseconds(0.001))),
        params=times | {"work_s": 86400.0, "operation_timeout_s": 86400.0},
        faults=(parse_fault(f"cut c1-n1 at {cut_s}s for {length_s}s"),),
        workload=Workload(clients=1 + candidates, keys=1, script=script),
    )
    events = run_trial(trial)[1].emitted
    stopped = next(each.at for each in events if each.name == "Released")
    started = next(each.at for each in events if each.name == "Granted" and each.node != "c1")
    return {"margin_s": (started - stopped) / 1e9, "takeover_s": started / 1e9 - cut_s}


def conclude(result: SweepResult) -> Conclusion:
    """The margin of client-go's defaults, or else of the tightest setting, and whether two leaders overlapped."""
    df = result.complete()
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    df = df.assign(
        times=[f"{row.lease_s:g}/{row.deadline_s:g}/{row.retry_s:g} s" for row in df.itertuples()],
        least_s=df.groupby("cell")["margin_s"].transform("min"),
        bound_s=df["lease_s"] - df["deadline_s"] - df["retry_s"],
    )
    least = df.groupby("times")["margin_s"].min()
    tightest = least.idxmin()
    times = DEFAULT if DEFAULT in least else tightest
    setting = "client-go's default durations" if times == DEFAULT else times
    bound_s = df[df["times"] == times]["bound_s"].iloc[0]
    if least[times] < 0:
        found = f"the next leader started up to {-least[times]:.1f} s before the old one stopped"
    else:
        certain = f"only {bound_s:.3g} s" if bound_s > 0 else "no time"
        found = f"a leader that is cut off can count on {certain} to stop before the next one starts"
    first = f"With {setting}, {found}."
    overlap = f": with {tightest}, two leaders overlapped" * bool(least[tightest] < 0 <= least[times])
    columns = {
        "smallest margin": statistic("margin_s", "s", "min"),
        "guaranteed margin": statistic("bound_s", "s", source="computed"),
        "mean margin": statistic("margin_s", "s", "mean"),
        "from the cut to the next leader": statistic("takeover_s", "s", "mean"),
    }
    heading = "lease/deadline/retry period" + ", candidates" * (df["candidates"].nunique() > 1)
    panel = lines(df.assign(line="smallest simulated"), "retry_s", "least_s", by="line", model="bound_s",
                  from_zero=False, title="From one leader's stop to the next one's start", x_label="retry period [s]",
                  y_label="gap between two leaders [s]")  # fmt: skip
    return Conclusion(
        answer=f"{first} Keep the retry period plus the renewal deadline below the lease duration{overlap}.",
        table=compared(df, ["times", "candidates"], columns, heading=heading),
        panels=[panel],
    )


sweep = Sweep(
    name="lease-election",
    question="How long does a Kubernetes leader have to stop before the next one starts?",
    grid={"lease_s": [15.0], "deadline_s": [10.0], "retry_s": [0.1, 2.0, 4.0, 8.0], "candidates": [2]},
    where=possible,
    compute=measured,
    seeds=100,
    metric="margin_s",
    axes={
        "lease_s": "LeaseDuration: how long a candidate waits after the last renewal that it saw before it takes over.",
        "deadline_s": "RenewDeadline: how long the leader tries to renew before it gives up. It must be shorter than "
        "the lease.",
        "retry_s": "RetryPeriod: the wait between two attempts to renew or acquire the lease. The deadline begins "
        "this long after the last renewal, so a longer period leaves a smaller margin.",
        "candidates": "Number of replicas that wait to take over. With more, one of them is likely to try earlier.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
