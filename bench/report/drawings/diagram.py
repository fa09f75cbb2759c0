"""The pictures of a run, whoever draws them: operations as clients saw them, and messages between nodes."""

from .evidence import violation_svg, violation_text
from .spacetime import space_time
from .text import text_space_time
from .timeline import operations_svg

__all__ = ["operations_svg", "space_time", "text_space_time", "violation_svg", "violation_text"]
