"""An order must reach a second service: an outbox, or two-phase commit?

The same orders, network and disks; first with nothing wrong, then with the second service down for two seconds.
"""

from __future__ import annotations

from statistics import mean
from typing import TYPE_CHECKING, Any

from bench.faults.spec import Crash
from bench.history.history import OK
from bench.network import Constant, Network
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import pairs
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import commits, open_loop
from bench.units import nanoseconds

if TYPE_CHECKING:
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


def conclude(result: SweepResult) -> Conclusion:
    """The cost of each way, and what is left of it in the outage."""
    df = result.complete("answer_s")
    calm, outage = (df[df["part"] == part] for part in PARTS)
    answers, panels = [], []
    if len(calm):
        times = 1e3 * calm.groupby("way")[["answer_s", "visible_s"]].median()
        answers += [
            f"{way}: answered after {row.answer_s:.1f} ms, downstream after {row.visible_s:.1f} ms."
            for way, row in times.iterrows()
        ]
        panels.append(
            pairs(
                calm,
                "way",
                {"answered": "answer_s", "visible downstream": "visible_s"},
                scale=1e3,
                title="What an order takes",
                x_label="mean [ms]",
            )
        )
    if len(outage):
        shares = ", ".join(f"{share:.0%} ({way})" for way, share in outage.groupby("way")["accepted"].mean().items())
        answers.append(f"Accepted while the second service is down: {shares}.")
        panels.append(
            pairs(
                outage,
                "way",
                {"": "accepted"},
                scale=100.0,
                x_label="orders [%]",
                title="Accepted while the second service is down",
            )
        )
    return Conclusion(answer=" ".join(answers) or "No trial was complete.", panels=panels)  # fmt: skip


sweep = Sweep(
    name="outbox-or-commit",
    question="An order must reach a second service: an outbox, or two-phase commit?",
    grid={"part": list(PARTS), "way": list(WAYS), "rate": [100.0], "delay_s": [0.001]},
    parts=PARTS,
    named=("way",),
    trial=trial,
    measure=measure,
    seeds=3,
    metric="answer_s",
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
