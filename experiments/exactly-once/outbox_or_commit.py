"""An order must reach a second service: an outbox, or two-phase commit?

Simulated, with the same orders, network and disks for both. First nothing fails, and then the second service is down
for two seconds.
"""

from __future__ import annotations

from math import isnan, nan
from statistics import mean
from typing import TYPE_CHECKING, Any

from bench.faults.spec import Crash
from bench.history.history import OK
from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import pairs
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import commits, open_loop
from bench.units import listed, nanoseconds

if TYPE_CHECKING:
    import pandas as pd

    from bench.trial.record import RunRecord

WAYS = {"2PC": None, "outbox 10 ms": 0.01, "outbox 100 ms": 0.1}
"""The poll interval of each."""
PARTS = {"calm": (), "outage": ()}
LOAD_S, DOWN_AT_S, DOWN_S, LATE_S = 4.0, 1.0, 2.0, 0.5


def trial(part: str, way: str, rate: float, delay_s: float) -> Trial:
    """Two services; the first coordinates, or a third server is the relay."""
    outage = Crash(at=nanoseconds(DOWN_AT_S), target="n2" if way == "2PC" else "n3", down=nanoseconds(DOWN_S))
    common: dict[str, Any] = {
        "network": Network(latency=Constant(nanoseconds(delay_s))),
        "service": ServiceTimes(message=5_000, byte=0.0, wakeup=0, fsync=nanoseconds(0.0005)),
        "faults": (outage,) if part == "outage" else (),
    }
    if way == "2PC":
        return commits("commit", 2, rate, load_s=LOAD_S, warmup_s=0.0, **common)
    params = {"poll_s": WAYS[way], "transaction_s": 0.0}
    return open_loop(
        "outbox", rate, load_s=LOAD_S, warmup_s=0.0, clients=8, keys=1000, kind="effects", params=params, **common
    )


def measure(result: Result, record: RunRecord) -> dict[str, float]:
    """The mean times until the answer and until the second service shows the order; the share accepted in time."""
    history = record.history
    took_s, ok = (history.completed - history.invoked) / 1e9, history.outcome == OK
    during = (history.invoked >= DOWN_AT_S * 1e9) & (history.invoked < (DOWN_AT_S + DOWN_S - LATE_S) * 1e9)
    answer_s = mean(took_s[ok].tolist())
    return {
        "answer_s": answer_s,
        # under two-phase commit a reader that comes after the answer waits for the lock, and sees the order
        "visible_s": result.figures.get("effects.lag_s", answer_s),
        "accepted": float((ok & (took_s < LATE_S))[during].mean()),
    }


def _by_way(values: pd.Series, unit: str) -> str:
    """The worst outbox and two-phase commit, of those that were tried."""
    outbox = values.drop("2PC", errors="ignore")
    found = {"an outbox": outbox.min() if unit == "share" else outbox.max(), "two-phase commit": values.get("2PC", nan)}
    return listed([f"{shown(value, unit)} with {way}" for way, value in found.items() if not isnan(value)])


def conclude(result: SweepResult) -> Conclusion:
    """The cost of each way, and what is left of it in the outage."""
    df = result.complete("answer_s")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    calm, outage = (df[df["part"] == part] for part in PARTS)
    found, panels = [], []
    if len(outage):
        shares = _by_way(outage.groupby("way")["accepted"].mean(), "share")
        found.append(f"While the second service was down, the share of accepted orders was {shares}.")
        panels.append(pairs(outage, "way", {"": "accepted"}, scale=100.0, title="Orders in the outage",
                            x_label="orders accepted while the second service is down [%]"))  # fmt: skip
    if len(calm):
        found.append(f"An order was answered after {_by_way(calm.groupby('way')['answer_s'].median(), 's')}.")
        panels.append(pairs(calm, "way", {"answered": "answer_s", "visible downstream": "visible_s"}, scale=1e3,
                            title="Latency of an order", x_label="mean time from the request [ms]"))  # fmt: skip
    columns = {
        "answered after": statistic("answer_s", "s"),
        "visible downstream after": statistic("visible_s", "s"),
        "accepted in the outage": statistic("accepted", "share", "mean"),
    }
    each = df.assign(answer_s=calm["answer_s"], visible_s=calm["visible_s"], accepted=outage["accepted"])
    return Conclusion(
        answer=f"{found[0]} Choose an outbox if the second service only has to learn of the order, and two-phase "
        "commit if it may refuse.",
        table=compared(each.assign(design=each["way"]), ["design", "rate", "delay_s", "runtime"], columns),
        panels=panels,
    )


sweep = Sweep(
    name="outbox-or-commit",
    question="An order must reach a second service: an outbox, or two-phase commit?",
    grid={"part": list(PARTS), "way": list(WAYS), "rate": [100.0], "delay_s": [0.001]},
    parts=PARTS,
    named=("way",),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="answer_s",
    axes={
        "part": "In the part calm nothing fails. In the part outage the second service is down for 2 s.",
        "way": "How the order reaches the second service: by two-phase commit (2PC), or through an outbox whose relay "
        "polls at the named interval.",
        "rate": "Orders per second, arriving at random.",
        "delay_s": "One-way delay of a message. Two-phase commit waits for more of them before it answers.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
