"""Which acknowledged writes do a real Redis and a real PostgreSQL lose when they are killed, and when the power fails?

One server takes writes at a fixed rate for two to three seconds. Then it is killed (crash), or killed and deprived of
everything that it had not synced (power-loss). It restarts after the load has ended, and every key is read back.

A power loss mounts a disk image, which needs root. Without root, give fault=crash.
"""

from __future__ import annotations

from random import Random
from typing import TYPE_CHECKING, Any

from bench.faults.spec import Crash, PowerLoss
from bench.results.answer import Choice, Comparison, Metric, number, words
from bench.results.grid import listed
from bench.results.result import Panel
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

SETTINGS: dict[str, tuple[str, str, dict[str, Any]]] = {
    "redis-none": ("redis", "no persistence", {"persistence": "none"}),
    "redis-rdb": ("redis", "snapshots (default)", {"persistence": "rdb"}),
    "redis-everysec": ("redis", "appendfsync everysec", {"persistence": "everysec"}),
    "redis-always": ("redis", "appendfsync always", {"persistence": "always"}),
    "postgres-off": ("postgres", "synchronous_commit off", {"synchronous_commit": False}),
    "postgres-on": ("postgres", "synchronous_commit on (default)", {"synchronous_commit": True}),
}
"""The system, the setting in its own words, and the parameters of the trial."""
PRODUCTS = {"redis": "Redis", "postgres": "PostgreSQL"}
FAULTS = {"crash": "SIGKILL", "power-loss": "power loss"}
EARLIEST_S, DOWN_S = 2.0, 0.1


def trial(setting: str, fault: str, rate: float, seed: int) -> Trial:
    """The fault comes at a random moment of the server's rhythm of syncs, and no later write hides what it took."""
    system, _, params = SETTINGS[setting]
    at, down = nanoseconds(round(EARLIEST_S + Random(seed).random(), 3)), nanoseconds(DOWN_S)
    return Trial(
        protocol=system,
        runtime="ray",
        nodes=1,
        params={**params, "request_timeout_s": 1.0},
        duration=at + down,
        workload=Workload(mix=(("write", 1.0),), clients=4, rate=float(rate), keys=1000),
        faults=(Crash(at=at, target="n1", down=down) if fault == "crash" else PowerLoss(at=at, down=down),),
    )


def label(setting: str) -> str:
    """A setting as the product's documentation names it."""
    system, name, _ = SETTINGS[setting]
    return f"{PRODUCTS[system]}, {name}"


def _lost(rows: pd.DataFrame) -> Metric:
    if rows.empty:
        return words("-")
    lost, of = int(rows["lost_writes"].sum()), int(rows["lost_writes_of"].sum())
    return Metric(text=f"{lost:,} of {of:,}", value=float(lost), source="measured")


def _panel(df: pd.DataFrame) -> Panel:
    def draw() -> Figure:
        from matplotlib.figure import Figure

        from bench.report.plots import INK, WIDTH, style

        settings = list(dict.fromkeys(df["setting"]))
        with style() as palette:
            figure = Figure(figsize=(WIDTH, 0.9 + 0.42 * len(settings)))
            axes = figure.subplots()
            for place, (fault, name) in enumerate(FAULTS.items()):
                means = (
                    df[df["fault"] == fault].groupby("setting", observed=True)[["lost_writes", "lost_writes_of"]].mean()
                )
                if means.empty:
                    continue
                rows = [settings.index(setting) + 0.38 * (place - 0.5) for setting in means.index]
                bars = axes.barh(rows, means["lost_writes"], 0.36, color=palette[place], label=name)
                texts = [
                    "all" if lost == of else f"{lost:.3g}" if lost < 1 else f"{lost:.0f}"
                    for lost, of in means.to_numpy()
                ]
                axes.bar_label(bars, texts, padding=3, color=INK, fontsize=8)
            axes.set_yticks(range(len(settings)), [label(setting).replace(", ", "\n") for setting in settings])
            axes.set_ylim(len(settings) - 0.5, -0.5)
            axes.set_xlim(0, 1.1 * df["lost_writes_of"].mean())
            axes.tick_params(axis="y", length=0)
            axes.grid(visible=False)
            axes.set_xlabel("acknowledged writes lost per trial")
            axes.legend(loc="lower right")
            return figure

    return Panel(title="Acknowledged writes lost", caption="Means over the trials.", draw=draw)


def conclude(result: SweepResult) -> Conclusion:
    """The settings that lost nothing, and those that only a power loss exposes."""
    df = result.complete("lost_writes").sort_values("cell", kind="stable")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    found = {}
    for setting, rows in df.groupby("setting", sort=False, observed=True):
        killed, dark = (rows[rows["fault"] == fault] for fault in FAULTS)
        # An image makes each sync slower, so response times are those of the trials without one.
        p50 = number(killed["p50_s"].median(), "s", "measured") if len(killed) else words("-")
        found[label(str(setting))] = (_lost(killed), _lost(dark), p50)
    safe = [name for name, (killed, dark, _) in found.items() if dark.value == 0 and not killed.value]
    hidden = [name for name, (killed, dark, _) in found.items() if dark.value and killed.value == 0]
    if "power-loss" not in set(df["fault"]):
        answer = "SIGKILL alone cannot show that a setting is durable: include the fault power-loss."
    elif safe:
        answer = f"To keep every acknowledged write through a power loss, choose {', or '.join(_quoted(safe))}."
    else:
        answer = "Each of these settings lost acknowledged writes in a power loss."
    if any(name.startswith("Redis") for name in safe):
        answer += (
            " Turn Redis's append-only file on with CONFIG SET while it runs: editing redis.conf and restarting erases"
            " the data."
        )
    if hidden:
        answer += f" A test that only kills the server misses the loss of {listed(_quoted(hidden))}."
    columns = ("writes lost, SIGKILL", "writes lost, power loss", "write p50")
    table = Comparison(columns, tuple(Choice(name, each, recommended=name in safe) for name, each in found.items()))
    return Conclusion(answer=answer, table=table, panels=[_panel(df)])


def _quoted(names: list[str]) -> list[str]:
    """Labels as parts of a sentence."""
    return [name.removesuffix(" (default)").replace(", ", " with ") for name in names]


sweep = Sweep(
    name="durability",
    question="Which acknowledged writes do Redis and PostgreSQL lose when they are killed, and when the power fails?",
    grid={"setting": list(SETTINGS), "fault": list(FAULTS), "rate": [100]},
    named=("setting", "fault"),
    trial=trial,
    seeds=0,
    live=5,
    metric="lost_writes",
    conclude=conclude,
    axes={
        "setting": "The server, and when it syncs: Redis at each kind of persistence, PostgreSQL with "
        "synchronous_commit off and on. The server must be installed.",
        "fault": "A crash is SIGKILL, which keeps what the kernel has cached. A power loss discards that too, and "
        "needs root.",
        "rate": "Writes per second.",
    },
    biases=(
        "The load is shorter than the time to Redis' first snapshot, so snapshots lose all of it.",
        "The disk is honest: it keeps whatever the kernel has written to it, and tears no write.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
