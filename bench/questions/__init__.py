"""Questions: a user's situation goes in, and a decision comes out. ``docs/extend.md`` shows how to declare one."""

from ..durations.distribution import Distribution, distribution
from ..report.results.answer import (
    Answer,
    Check,
    Choice,
    Comparison,
    Configuration,
    Metric,
    averaged,
    counted,
    number,
    rate,
    shown,
    words,
)
from ..report.results.result import Panel
from . import inputs
from .catalog import beside
from .inputs import Links, links
from .question import Decision, Question
from .trials import Trials

__all__ = [
    "Answer",
    "Check",
    "Choice",
    "Comparison",
    "Configuration",
    "Decision",
    "Distribution",
    "Links",
    "Metric",
    "Panel",
    "Question",
    "Trials",
    "averaged",
    "beside",
    "counted",
    "distribution",
    "inputs",
    "links",
    "number",
    "rate",
    "shown",
    "words",
]
