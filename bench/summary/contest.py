"""The names of :mod:`bench.stats.contest`, under the path at which they were released."""

from ..stats.contest import DECIDED, EQUAL, UNDECIDED, Entry, Form, Reason, Standing, by_medians, standing
from ..stats.sample import Sample

__all__ = ["DECIDED", "EQUAL", "UNDECIDED", "Entry", "Form", "Reason", "Sample", "Standing", "by_medians", "standing"]
