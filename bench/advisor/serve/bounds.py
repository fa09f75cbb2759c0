"""How much a browser may ask of this machine."""

from dataclasses import dataclass

from ...support.limits import MIB


@dataclass(frozen=True)
class Bounds:
    """The limits of the forms. ``bench ask`` in a terminal has none of them.

    Attributes:
        request_bytes: of one request, in which files take a third more than their size.
        file_bytes: of one uploaded file or pasted text.
        unpacked_bytes: of a compressed file after decompression.
        characters: of one typed value.
        running: questions that are answered at once.
        seconds: after which a run is stopped. An answer plans for a third of it.
        budget_s: the longest time budget that a form may ask for. Such a run is stopped after three times its budget.
        remembered: runs whose page can be opened again. Their answers stay in the list of runs.
    """

    request_bytes: int = 32 * MIB
    file_bytes: int = 20 * MIB
    unpacked_bytes: int = 200 * MIB
    characters: int = 1000
    running: int = 2
    seconds: float = 180.0
    budget_s: float = 600.0
    remembered: int = 16

    def seconds_for(self, budget_s: float | None) -> float:
        """The time after which a run with this budget is stopped. None is the default budget."""
        return max(self.seconds, 3 * (budget_s or 0))
