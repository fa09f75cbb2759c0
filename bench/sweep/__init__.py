"""Sweeps: many trials over a grid of cells and seeds, kept as they finish, and what follows from them.

A script declares a :class:`Sweep` and calls its :meth:`Sweep.main`::

    sweep = Sweep(name="nodes", question="What does a larger cluster cost?", grid={"nodes": [3, 5, 7]}, trial=trial)

    if __name__ == "__main__":
        raise SystemExit(sweep.main())
"""

from ..report.plotting.saturation import curve, curve_panel, knees, settings
from ..report.sentences.conclusions import ranking, remarks
from ..results.answer import Choice, Comparison, Metric, averaged, counted, number, shown, words
from ..results.grid import Cell, describe
from ..results.result import Conclusion, Counts, Options, Panel, SweepResult, observed
from ..results.store import Description, Row, RunFolder
from ..stats.knee import Knee, Saturation
from ..stats.looks import Precision
from ..summary import Summary, summarize
from ..summary.thresholds import Threshold
from .api import Sweep, execute
from .overlay import Model, Overlay, overlay
from .scripts import Script, cli_run, discover, load

__all__ = [
    "Cell",
    "Choice",
    "Comparison",
    "Conclusion",
    "Counts",
    "Description",
    "Knee",
    "Metric",
    "Model",
    "Options",
    "Overlay",
    "Panel",
    "Precision",
    "Row",
    "RunFolder",
    "Saturation",
    "Script",
    "Summary",
    "Sweep",
    "SweepResult",
    "Threshold",
    "averaged",
    "cli_run",
    "counted",
    "curve",
    "curve_panel",
    "describe",
    "discover",
    "execute",
    "knees",
    "load",
    "number",
    "observed",
    "overlay",
    "ranking",
    "remarks",
    "settings",
    "shown",
    "summarize",
    "words",
]
