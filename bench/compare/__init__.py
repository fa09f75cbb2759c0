"""Comparing two runs: did anything change, by how much, and is that more than luck?"""

from .changes import Change
from .comparing import Comparison, compare
from .sides import Side, load

__all__ = ["Change", "Comparison", "Side", "compare", "load"]
