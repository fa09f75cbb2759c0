"""A customer was charged twice, an event was lost: which pattern, which retries, which window?

Simulated, in four parts. Every pattern on one lossy network, with a crash of the server. Then the number of tries.
Then an outage that begins just after replies were lost, so that the retries of finished requests outlast it. Last,
the same outage on a lossy network, where the first retry after the outage is not always the last.
"""

from __future__ import annotations

from typing import Any

import pandas as pd
from msgspec.structs import replace

from bench.faults.spec import Crash, SendOmission
from bench.network import Constant, Network
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import lines, pairs, tables
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds
from bench.workload.spec import Call, Workload
from protocols.delivery.retrying import MARGIN_S, RetryConfig

PATTERNS: dict[str, tuple[str, dict[str, Any]]] = {
    "fire and forget": ("delivery", {"dedup": "none", "acks": False}),
    "retried INCREMENT": ("delivery", {"dedup": "none"}),
    "retried SET": ("delivery", {"dedup": "none", "operation": "set"}),
    "GET and PUT": ("etag", {"if_match": False}),
    "version": ("etag", {}),
    "request id": ("delivery", {"dedup": "id"}),
    "ledger": ("delivery", {"dedup": "none", "operation": "ledger"}),
    "sequence": ("delivery", {"dedup": "sequence"}),
    "idempotency key": ("idempotency", {}),
}
"""Protocol and parameters."""
DELAY, RATE, LOAD_S, IN_FLIGHT = nanoseconds(0.001), 200.0, 10.0, 25
CAPPED = RetryConfig(tries=20, backoff_s=1.0, backoff_max_s=30.0)
"""The retries of the part ``lossy-window``."""
RULE = f"A window must cover the time from a request's first try to its last, plus {MARGIN_S:g} s for delays."


def trial(part: str, **point: Any) -> Trial:
    """The trial of a cell."""
    if part == "lossy-window":
        return lossy_outage(**point)
    return outage(**point) if part == "window" else lossy(crash=part == "patterns", **point)


def lossy(loss: float, *, crash: bool, pattern: str = "request id", tries: int = 20) -> Trial:
    """Requests for 50 accounts, of which messages are lost each way."""
    protocol, params = PATTERNS[pattern]
    return Trial(
        protocol=protocol,
        nodes=1,
        duration=nanoseconds(LOAD_S),
        liveness=nanoseconds(60),
        network=Network(latency=Constant(DELAY), loss=loss),
        params={**params, "tries": tries},
        # A closed loop where clients give up: an open one would be void for falling short of its rate.
        workload=Workload(clients=4, keys=50, rate=RATE if crash else None),
        faults=(Crash(at=nanoseconds(LOAD_S / 2), target="n1", down=nanoseconds(0.2)),) * crash,
    )


def outage(outage_s: float, window_s: float, backoff_max_s: float, requests: int = IN_FLIGHT) -> Trial:
    """Requests that take effect and lose their replies; then the server is down. Backoff doubles from 1 s."""
    gap = DELAY * IN_FLIGHT // requests
    calls = [Call(at=(1 + each) * gap, client=0, function="submit", argument=each) for each in range(requests)]
    tries = 20 + round(outage_s / max(1.0, backoff_max_s))
    retries = {"tries": tries, "backoff_s": 1.0, "backoff_max_s": backoff_max_s, "jitter": 0.0}
    return Trial(
        protocol="delivery",
        nodes=1,
        duration=nanoseconds(outage_s + min(outage_s, backoff_max_s) + 5),
        network=Network(latency=Constant(DELAY)),
        params={"dedup": "window", "window_s": window_s, **retries},
        workload=Workload(clients=1, kind="effects", script=tuple(calls)),
        faults=(
            SendOmission(at=0, target="n1", loss=1.0, length=nanoseconds(0.1)),
            Crash(at=nanoseconds(0.1), target="n1", down=nanoseconds(outage_s)),
        ),
    )


def lossy_outage(outage_s: float, window_s: float, loss: float) -> Trial:
    """:func:`outage` with 250 requests and lost messages, until the last of a fixed number of tries is over."""
    base = outage(outage_s, window_s, CAPPED.backoff_max_s, requests=250)
    return replace(
        base,
        duration=nanoseconds(max(outage_s, CAPPED.span_s) + 2 * CAPPED.backoff_max_s),
        network=replace(base.network, loss=loss),
        params={**base.params, "tries": CAPPED.tries},
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Shares of the requests; in an outage, of those that it caught in flight."""
    requests = len(result.spec.workload.script) or result.figures["effects.requests"]
    names = {"lost": "lost", "duplicated": "duplicated", "unknown": "open", "unknown_done": "open_done"}
    return {name: result.figures[f"effects.{figure}"] / requests for name, figure in names.items()}


def _patterns(df: pd.DataFrame) -> Conclusion:
    each = df.groupby("pattern", sort=False)[["lost", "duplicated"]].mean()
    right = [str(name) for name, row in each.iterrows() if not row.any()]
    return Conclusion(
        answer=f"Patterns that lost nothing and duplicated nothing: {', '.join(right) or 'none'}.",
        details=[f"{name}: {row['lost']:.1%} lost, {row['duplicated']:.1%} duplicated."
                 for name, row in each.iterrows() if row.any()],
        panels=[pairs(df, "pattern", {"lost": "lost", "duplicated": "duplicated"}, scale=100.0,
                      title="Lost and duplicated, by pattern", x_label="requests [%]")],
    )  # fmt: skip


def _retries(df: pd.DataFrame) -> Conclusion:
    df = df.assign(model=(1 - (1 - df["loss"]) ** 2) ** df["tries"])
    worst = df["loss"].max()
    unknown = df[df["loss"] == worst].groupby("tries")["unknown"].mean()
    told = ", ".join(f"{share:.2%} after {tries:g}" for tries, share in unknown.items())
    return Conclusion(
        answer=f"Outcomes still unknown at {worst:.0%} loss, by tries: {told}.",
        panels=[lines(df, "tries", "unknown", by="loss", model="model", scale=100.0, mean=True, log_x=True,
                      title="Requests whose client gives up", y_label="outcome unknown [%]")],
    )  # fmt: skip


def _window(df: pd.DataFrame) -> Conclusion:
    worst = df.groupby(["outage_s", "window_s"], as_index=False)[["duplicated"]].max()
    told = []
    for outage_s, rows in worst.groupby("outage_s"):
        held = rows[rows["duplicated"] == 0]["window_s"]
        told.append(f"{f'{held.min():,g} s' if len(held) else 'none'} for an outage of {outage_s:,g} s")
    return Conclusion(
        answer=f"The shortest of these windows that held with every backoff: {', '.join(told)}, if no retry is lost.",
        details=[RULE],
        panels=[tables(rows, "window_s", "outage_s", {"duplicated [%]": lambda cell: 100 * cell["duplicated"].mean()},
                       title=f"Requests in flight at an outage, backoff capped at {cap:,g} s")
                for cap, rows in df.groupby("backoff_max_s")],
    )  # fmt: skip


def _lossy_window(df: pd.DataFrame) -> Conclusion:
    worst = df.groupby(["window_s", "outage_s"])["duplicated"].mean().groupby("window_s").max()
    told = ", ".join(f"{share:.1%} with {window_s:,g} s" for window_s, share in worst.items())
    span_s = CAPPED.span_s
    return Conclusion(
        answer=f"With lost messages, the worst outage duplicated {told}. These {CAPPED.tries} tries span {span_s:g} s, "
        f"so choose a window of at least {span_s + MARGIN_S:g} s.",
        details=[RULE],
        panels=[tables(df, "window_s", "outage_s", {"duplicated [%]": lambda cell: 100 * cell["duplicated"].mean()},
                       title="Requests in flight at an outage, with lost messages",
                       caption=f"An outage beyond {span_s:g} s duplicates nothing, but leaves outcomes unknown.")],
    )  # fmt: skip


def conclude(result: SweepResult) -> Conclusion:
    """One sentence a part."""
    df = result.complete("duplicated")
    of = {"patterns": _patterns, "retries": _retries, "window": _window, "lossy-window": _lossy_window}
    parts = [of[str(part)](rows) for part, rows in df.groupby("part", sort=False)] if len(df) else []
    return Conclusion(
        answer=" ".join(part.answer for part in parts) or "No trial was complete.",
        details=list(dict.fromkeys(each for part in parts for each in part.details)),
        panels=[each for part in parts for each in part.panels],
    )


PARTS = {
    "patterns": ("pattern", "loss"),
    "retries": ("tries", "loss"),
    "window": ("outage_s", "window_s", "backoff_max_s"),
    "lossy-window": ("outage_s", "window_s", "loss"),
}
sweep = Sweep(
    name="charged-twice",
    question="A customer was charged twice, an event was lost: which pattern, which retries, which window?",
    grid={
        "part": list(PARTS),
        "pattern": list(PATTERNS),
        "loss": [0.1],
        "tries": [1, 2, 3, 5],
        "outage_s": [30.0, 70.0, 260.0, 1800.0],
        "window_s": [120.0, 300.0, 600.0, 86400.0],
        "backoff_max_s": [30.0, 3600.0],
    },
    parts=PARTS,
    named=("pattern",),
    live_where=lambda part, **_: part == "patterns",
    trial=trial,
    measure=measure,
    seeds=2,
    metric="duplicated",
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
