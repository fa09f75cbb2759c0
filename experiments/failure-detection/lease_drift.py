"""What happens to a lease when clocks are worse than was assumed, and what does a larger bound cost?

Twice per trial, the holder is cut off together with some of the clients. Another server takes over when the grants
have expired. Each clock runs at a speed drawn within the actual drift, and the protocol assumes the bound.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from bench.faults.spec import Partition
from bench.network import Lognormal, Network
from bench.results.answer import shown
from bench.run import run_trial
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.panels import tables
from bench.sweep.subsets import one_world, only
from bench.trial import Result, Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

TERM_S = 0.5
CUTS_S = (0.7, 2.9)


def trial(drift: float, bound: float) -> Trial:
    """Twice, the holder is alone with some of the clients for a second and a half."""
    return Trial(
        protocol="lease",
        nodes=3,
        duration=nanoseconds(5),
        clock_drift_ppm=drift * 1e6,
        network=Network(latency=Lognormal(nanoseconds(0.001), 0.3)),
        params={"term_s": TERM_S, "drift_bound": bound},
        faults=tuple(
            Partition(at=nanoseconds(at), shape="isolate", target="leader", length=nanoseconds(1.5), clients="random")
            for at in CUTS_S
        ),
        workload=Workload(clients=6, rate=500.0, keys=2, mix=(("read", 0.8), ("write", 0.2))),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Whether there were two holders, whether clients saw it, and for how long nobody served."""
    two = result.checks["one_holder"] == "invalid"
    if two and result.spec.runtime == "sim":  # that run ended there: what do its clients go on to see?
        result, _ = run_trial(msgspec.structs.replace(result.spec, invariants=False))
    wrong = result.checks["linearizable"] == "invalid"
    return {"two_holders": float(two), "not_linearizable": float(wrong), "outage_s": result.unavailable_s}


def conclude(result: SweepResult) -> Conclusion:
    """Two holders within the bound and beyond it, and the price of a bound where no clock drifts more than it."""
    df = one_world(result.complete())
    kept = df["drift"] <= df["bound"]
    found = [
        f"{int(rows['two_holders'].sum())} of {plural(len(rows), 'trial')} whose clocks {did} the assumed bound"
        for did, rows in (("kept", df[kept]), ("exceeded", df[~kept]))
        if len(rows)
    ]
    least = df["drift"].min()
    columns = {
        "trials with two holders, drift within the bound": only(share_of("two_holders"), kept=True),
        "trials with two holders, drift beyond the bound": only(share_of("two_holders"), kept=False),
        f"longest outage, at a drift of {shown(least, 'share')}": only(statistic("outage_s", "s"), drift=least),
    }
    named = df.assign(
        kept=kept,
        assumed=[shown(bound, "share") for bound in df["bound"]],
        actual=[shown(drift, "share") for drift in df["drift"]],
    )
    harms = {
        "trials with two holders [%]": lambda rows: 100 * rows["two_holders"].mean(),
        "histories that are not linearizable [%]": lambda rows: 100 * rows["not_linearizable"].mean(),
    }
    outage = {"longest outage of a trial, median [ms]": lambda rows: 1000 * rows["outage_s"].median()}
    x_label, y_label = "drift bound that the lease assumes", "actual clock drift"
    return Conclusion(
        answer=f"Two servers held the lease at once in {', and in '.join(found)}. Assume the worst drift that your "
        "clocks can have; the price is a longer wait for a new holder.",
        table=compared(named, "assumed", columns, heading="assumed drift bound"),
        panels=[
            tables(named, "actual", "assumed", harms, title="What drift does to a lease", x_label=x_label,
                   y_label=y_label, harm=True),
            tables(named, "actual", "assumed", outage, title="What a bound costs", x_label=x_label, y_label=y_label),
        ],
    )  # fmt: skip


sweep = Sweep(
    name="lease-drift",
    question="What happens to a lease when clocks are worse than was assumed, and what does a larger bound cost?",
    grid={"drift": [0.0, 0.005, 0.02, 0.1, 0.3], "bound": [0.0, 0.005, 0.02, 0.1, 0.3]},
    trial=trial,
    measure=measure,
    seeds=20,
    metric="outage_s",
    conclude=conclude,
    axes={
        "drift": "How far the speed of each clock may really be from true time, as a fraction: 0.02 is 2%.",
        "bound": "The drift that the lease protocol assumes, as a fraction. A bound below the real drift allows two "
        "holders, and a larger one lengthens the outage after the holder is cut off.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
