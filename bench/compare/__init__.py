"""Compares two runs: whether a metric or a verdict changed, by how much, and whether chance could explain it.

``bench compare`` and ``--baseline`` use this package to detect regressions. Read :mod:`.comparing` first. :mod:`.sides`
loads the two runs, :mod:`.changes` tests one metric, and :mod:`.show` prints the comparison.
:mod:`.page` renders the same comparison as HTML.
"""

from .changes import Change
from .comparing import Comparison, compare
from .sides import Side, load

__all__ = ["Change", "Comparison", "Side", "compare", "load"]
