"""What came of drawing a study's seeds anew, as it is kept."""

from __future__ import annotations

import msgspec

STABLE = 0.95
"""Share of draws of other seeds from which on a recommendation is said to be the same."""


class Stability(msgspec.Struct, frozen=True, kw_only=True):
    """How often other seeds would recommend what.

    Attributes:
        draws: of as many seeds as there are.
        same: those that end with the recommended setting.
        alike: those that end with one that the trials cannot tell from it.
        others: name of a finalist -> draws that end with it; empty: with none.
    """

    draws: int
    same: int
    alike: int
    others: dict[str, int] = {}

    @property
    def stable(self) -> bool:
        """Whether nearly all end with the same, or with what cannot be told from it."""
        return self.same + self.alike >= STABLE * self.draws
