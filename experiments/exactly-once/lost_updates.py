"""How many updates are lost between a read and a write, and what does If-Match cost?

Simulated, without faults. Increments of one counter arrive at random; each reads it, thinks, and writes one more.
"""

from __future__ import annotations

from bench.network import Constant, Network
from bench.results.answer import shown
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import nanoseconds
from bench.workload.spec import Workload

DELAY_S = 0.0005


def trial(think_s: float, write: str, rate: float, load_s: float) -> Trial:
    """After a conflict a client backs off from one second, and has five tries."""
    return Trial(
        protocol="etag",
        nodes=1,
        duration=nanoseconds(load_s),
        liveness=nanoseconds(60 + 50 * think_s),
        network=Network(latency=Constant(nanoseconds(DELAY_S))),
        params={"think_s": think_s, "if_match": write == "If-Match", "tries": 5, "backoff_s": 1, "backoff_max_s": 8},
        workload=Workload(clients=2, keys=1, rate=rate),
    )


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Lost updates, 412s, and updates that failed in every try, for each update."""
    updates = result.figures["effects.requests"]
    return {
        "lost": result.figures["effects.lost"] / updates,
        "conflicts": result.coverage.get("conflict", 0) / updates,
        "refused": result.operations.fail / updates,
    }


def conclude(result: SweepResult) -> Conclusion:
    """What is lost without the condition, and refused with it."""
    df = result.complete("lost")
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    overlap = df["rate"] * (df["think_s"] + 2 * DELAY_S)
    df = df.assign(overlap=df["rate"] * df["think_s"], model=overlap / (1 + overlap) * (df["write"] != "If-Match"))
    answers = []
    for write, rows in df.groupby("write", sort=False):
        worst = rows.groupby("cell")[["lost", "refused"]].mean().max()
        lost = f"up to {shown(worst['lost'], 'share')}" if worst["lost"] else "none"
        refused = f", and up to {shown(worst['refused'], 'share')} were refused after five tries" * bool(
            worst["refused"]
        )
        answers.append(
            f"{'With' if write == 'If-Match' else 'Without'} If-Match, {lost} of the updates were lost{refused}."
        )
    columns = {
        "updates lost": statistic("lost", "share", "mean"),
        "predicted loss": statistic("model", "share", source="computed"),
        "412 replies per update": statistic("conflicts", how="mean"),
        "refused after five tries": statistic("refused", "share", "mean"),
    }
    table = compared(df.assign(think_time_s=df["think_s"]), ["think_time_s", "write", "rate", "runtime"], columns)
    label = "updates that arrive between a read and its write"
    panels = [
        lines(df, "overlap", "lost", by="write", model="model", title="Lost updates", scale=100.0, log_x=True,
              x_label=label, y_label="updates that are lost [%]", mean=True),
        lines(df, "overlap", "conflicts", by="write", title="Conflicts", log_x=True, x_label=label,
              y_label="412 replies per update", mean=True),
    ]  # fmt: skip
    return Conclusion(answer=" ".join(answers), table=table, panels=panels)


sweep = Sweep(
    name="lost-updates",
    question="How many updates are lost between a read and a write, and what does If-Match cost?",
    grid={"think_s": [0.01, 0.1, 0.3, 1.0], "write": ["unconditional", "If-Match"], "rate": [1.0], "load_s": [1500.0]},
    named=("write",),
    trial=trial,
    measure=measure,
    seeds=5,
    metric="lost",
    axes={
        "think_s": "Time between a client's read of the counter and its write. The longer it is, the more updates "
        "overlap.",
        "write": "An unconditional write replaces whatever is stored. With If-Match, the server refuses a write "
        "(status 412) if the counter has changed since the read, and the client tries again.",
        "rate": "Updates of the one counter per second, arriving at random.",
        "load_s": "Simulated time for which updates arrive. A longer load gives more exact shares.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
