"""Do the simulated presets predict what a failover costs on the real servers?

The trials are those of failover_cost, with a preset in the place of each of four servers: the same settings, load,
faults and measure. A cell agrees if the median outage is within 25% of the measured one, and if writes are lost in
both or in neither.

The measurements are the published ones. For those of your machine, run failover_cost with --out FOLDER, and give
measured=FOLDER here.
"""

from __future__ import annotations

import functools
import zlib
from pathlib import Path
from typing import TYPE_CHECKING, Any

import pandas as pd
from msgspec.structs import replace

from bench.errors import UsageError
from bench.provenance import ROOT
from bench.sweep import Choice, Comparison, Conclusion, Panel, Sweep, SweepResult, number, shown, words
from bench.sweep.scripts import module_of
from bench.trial import Trial, failovers
from bench.units import listed

if TYPE_CHECKING:
    from matplotlib.axes import Axes
    from matplotlib.figure import Figure

COST = module_of(Path(__file__).with_name("failover_cost.py"), "sweep")
MODELS = {
    "patroni": ("primary", "patroni"),
    "mongodb": ("primary", "mongodb"),
    "mysql": ("groupreplication", "mysql"),
    "redis-sentinel": ("primary", "redis"),
}
RENAMED = {"group_replication_member_expel_timeout_s": "group_replication_member_expel_timeout"}
REQUEST_TIMEOUT_S = 1.0
"""The real clients wait this long for an answer, and give half of it to Redis' WAIT."""
TOLERANCE = 0.25
CELL = ["system", "setting", "fault"]
PUBLISHED = "published"
CELLS = Path("results/replication-strategies/failover_cost/cells.csv")
HOW = "run bench sweep failover_cost --out FOLDER, and give measured=FOLDER"
FAULTS = {"kill": ("killed", "o"), "pause": ("paused", "s"), "partition": ("cut off", "^")}


def published() -> tuple[str, Path | None]:
    """The published measurements. Their name has a checksum, so that new ones make a published comparison stale."""
    file = next((base / CELLS for base in (ROOT, Path()) if (base / CELLS).is_file()), None)
    checksum = "" if file is None else f"-{zlib.crc32(b' '.join(file.read_bytes().split())):08x}"
    return PUBLISHED + checksum, file


def summary(rows: pd.DataFrame) -> pd.DataFrame:
    """Of each cell: the median outage, and the means of the lost writes and of the share of stranded clients."""
    rows = rows.reindex(columns=[*CELL, "trial", "outage_s", "lost_writes", "stranded"])
    rows = rows.astype({"outage_s": float, "lost_writes": float, "stranded": float})
    rows["outage_s"] = rows["outage_s"].where(rows["trial"] == "complete")  # what a void trial lost still counts
    cells = rows.groupby(CELL, sort=False)
    return cells.agg(outage_s=("outage_s", "median"), lost=("lost_writes", "mean"), stranded=("stranded", "mean"))


def _from_cells(file: Path) -> pd.DataFrame:
    cells = pd.read_csv(file).set_index(CELL)
    lost = cells.reindex(columns=["lost_writes_total"])["lost_writes_total"] / cells["trials"]
    return pd.DataFrame({"outage_s": cells["outage_s_median"], "lost": lost, "stranded": cells["stranded_mean"]})


@functools.cache
def measurements(measured: str) -> pd.DataFrame:
    """The :func:`summary` of the real servers' cells, from a run of failover_cost or from its published result.

    Raises:
        UsageError: there is none.
    """
    name, file = published()
    path = file if measured in (PUBLISHED, name) else Path(measured)
    if path is None:
        raise UsageError(f"no measurements of real servers are published here: {HOW}")
    path = path / CELLS.name if (path / CELLS.name).is_file() else path
    refusal = f"measured {measured!r} has no failovers of {listed(list(MODELS)).replace(' and ', ' or ')}: {HOW}"
    try:
        if path.is_dir() and (run := SweepResult.load(path)).description.name == COST.sweep.name:
            found = summary(run.frame())
        else:
            found = _from_cells(path)
        found = found.astype(float).dropna(subset="outage_s")
    except (UsageError, OSError, KeyError, TypeError, ValueError):
        raise UsageError(refusal) from None
    if not found.index.is_unique or not found.index.isin(list(MODELS), level="system").any():
        raise UsageError(refusal)
    return found


def model(system: str, setting: str, fault: str, seed: int) -> Trial:
    """The real server's trial, with its model. Each of its three servers stands for a member of etcd or a Sentinel."""
    real: Trial = COST.timed(system, setting, fault, seed)
    protocol, preset = MODELS[system]
    params = {RENAMED.get(name, name): value for name, value in real.params.items()}
    params |= {"preset": preset, "operation_timeout_s": REQUEST_TIMEOUT_S}
    if params.get("wait_replicas"):
        params["wait_timeout_s"] = REQUEST_TIMEOUT_S / 2
    return replace(real, protocol=protocol, runtime="sim", nodes=3, params=params, invariants=False)


def trial(system: str, setting: str, fault: str, measured: str, seed: int) -> Trial:
    """The trial of a model, once it is certain that there are measurements to compare it with."""
    measurements(measured)
    return model(system, setting, fault, seed)


def compare(predicted: pd.DataFrame, real: pd.DataFrame) -> pd.DataFrame:
    """The cells that two summaries share, with ``error`` of the outage, and whether each ``agrees``.

    A partition loses the writes of the clients that it strands, and each world draws these by its own coin. The
    model's count is therefore scaled to the share that was stranded beside the real server.
    """
    df = predicted.dropna(subset="outage_s").join(real, how="inner", rsuffix="_real")
    df["lost"] *= (df["stranded_real"] / df["stranded"]).where(df["stranded"] > 0, 1.0)
    df["error"] = df["outage_s"] / df["outage_s_real"] - 1
    df["in_time"] = df["error"].abs() <= TOLERANCE
    df["same_loss"] = ((df["lost"] > 0) == (df["lost_real"] > 0)) & df["lost"].notna() & df["lost_real"].notna()
    return df.assign(agrees=df["in_time"] & df["same_loss"]).reset_index()


def _name(cell: Any) -> str:
    return f"{COST.PRODUCTS[cell.system]}, {cell.setting}, {FAULTS[cell.fault][0]}"


def _difference(cell: Any) -> str:
    outage = f"an outage of {shown(cell.outage_s, 's')} where the server had {shown(cell.outage_s_real, 's')}"
    loss = f"{shown(cell.lost)} lost writes per trial where the server had {shown(cell.lost_real)}"
    told = [outage] * (not cell.in_time) + [loss] * (not cell.same_loss)
    return f"{_name(cell)}: the model predicts {', and '.join(told)}."


def _table(df: pd.DataFrame) -> Comparison:
    def row(cell: Any) -> Choice:
        outages = number(cell.outage_s_real, "s", "measured"), number(cell.outage_s, "s", "simulated")
        losses = number(round(cell.lost_real, 1), "", "measured"), number(round(cell.lost, 1), "", "simulated")
        return Choice(_name(cell), (*outages, *losses, words("yes" if cell.agrees else "no")))

    columns = ("outage", "predicted outage", "lost writes", "predicted loss", "agrees")
    return Comparison(columns, tuple(map(row, df.itertuples())), "system, setting, primary")


def _against(axes: Axes, df: pd.DataFrame, metric: str, label: str, least: float) -> None:
    from bench.report.drawings.canvas import COLOURS, FAINT, RULE

    top = 1.1 * max(least, df[metric].max(), df[f"{metric}_real"].max())
    ends = [0, top]
    axes.fill_between(ends, [0, top * (1 - TOLERANCE)], [0, top * (1 + TOLERANCE)], color=RULE, alpha=0.5, lw=0)
    axes.plot(ends, ends, color=FAINT, lw=0.7)
    axes.grid(visible=False)
    for cell in df.to_dict("records"):
        colour, marker = COLOURS[list(MODELS).index(cell["system"])], FAULTS[cell["fault"]][1]
        face = colour if cell["setting"] == "default" else "none"
        axes.plot(cell[f"{metric}_real"], cell[metric], marker, color=colour, mfc=face, ms=6, mew=1.1, alpha=0.85)
    axes.set(xlim=(-0.04 * top, top), ylim=(-0.04 * top, top), aspect="equal", title=label)
    axes.set(xlabel="measured on the server", ylabel="predicted by the model")


def _plot(df: pd.DataFrame) -> Panel:
    def draw() -> Figure:
        from matplotlib.figure import Figure
        from matplotlib.lines import Line2D

        from bench.report.drawings.canvas import COLOURS, FAINT, INK
        from bench.report.drawings.theme import HEIGHT, WIDTH

        figure = Figure(figsize=(WIDTH * 1.3, HEIGHT * 1.2))
        outage, lost = figure.subplots(1, 2)
        _against(outage, df, "outage_s", "Outage [s]", 1)
        intact = (df["lost"] == 0) & (df["lost_real"] == 0)
        _against(lost, df[~intact], "lost", "Lost writes per trial", 10)
        said = f"Not drawn: {intact.sum()} of {len(df)} cells in which\nneither loses a write"
        lost.text(0.98, 0.03, said, transform=lost.transAxes, ha="right", size="small", color=FAINT)
        systems = [(COST.PRODUCTS[name], colour) for name, colour in zip(MODELS, COLOURS, strict=False)]
        above = [Line2D([], [], color=colour, lw=5, solid_capstyle="butt", label=name) for name, colour in systems]
        above.append(Line2D([], [], ls="", label=" "))
        below = [Line2D([], [], color=INK, marker=mark, ls="", label=name) for name, mark in FAULTS.values()]
        below.append(Line2D([], [], color=INK, marker="o", ls="", label="filled: default"))
        below.append(Line2D([], [], color=INK, marker="o", ls="", mfc="none", label="hollow: tuned"))
        keys = [key for column in zip(above, below, strict=True) for key in column]
        figure.legend(handles=keys, loc="outside lower center", ncols=5, borderpad=0.8)
        return figure

    caption = (
        f"Each mark is a cell: the median outage, and the mean of the lost writes. In the grey band the model is "
        f"within {TOLERANCE:.0%} of the server. Its losses are scaled to the same share of stranded clients."
    )
    return Panel(title="Model against server", caption=caption, draw=draw)


def conclude(result: SweepResult) -> Conclusion:
    """How many cells agree with the measured ones, and which do not."""
    frame = result.frame().sort_values(["cell", "seed"])
    measured, *others = dict.fromkeys(point["measured"] for point in result.description.points)
    if others:
        raise UsageError("measured has several values: give one run of failover_cost")
    predicted = summary(frame)
    df = compare(predicted, measurements(measured))
    if df.empty:
        return Conclusion(answer=f"None of these cells was measured: {HOW}.")
    answer = (
        f"The model agrees with the real server in {df['agrees'].sum()} of {len(df)} cells: its median outage is "
        f"within {TOLERANCE:.0%}, and writes are lost in both or in neither. "
        f"The outage is off by {df['error'].abs().median():.0%} in the median, and by {df['error'].abs().max():.0%} "
        "at most."
    )
    details = [_difference(cell) for cell in df[~df["agrees"]].itertuples()]
    if len(df) < len(predicted):
        details.append(f"Left out, as they have no measured or no simulated outage: {len(predicted) - len(df)} cells.")
    return Conclusion(answer=answer, details=details, table=_table(df), panels=[_plot(df)])


sweep = Sweep(
    name="failover-models",
    question="Do the models predict what a failover costs on the real servers?",
    grid={
        "system": list(MODELS),
        "setting": ["default", "tuned"],
        "fault": list(failovers.FAULTS),
        "measured": [published()[0]],
    },
    named=("system", "setting", "fault"),
    trial=trial,
    measure=failovers.cost,
    seeds=10,
    metric="outage_s",
    axes={
        "system": "The real system whose model runs: a preset of the protocol primary or groupreplication.",
        "setting": "The product's defaults, or the tuned setting of failover_cost.",
        "fault": "The primary is killed, paused, or cut off together with a random half of the clients.",
        "measured": "The real trials to compare with: the folder of one run of failover_cost, or its cells.csv.",
    },
    conclude=conclude,
    biases=("The models were corrected against these servers, so this is no test on unseen data.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
