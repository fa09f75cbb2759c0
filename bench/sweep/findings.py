"""The steps around :mod:`.comparisons` that conclusions share: which trials count, and which setting did best."""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from ..results.grid import show
from ..stats import wording
from ..stats.contest import best_of
from ..stats.decision import ANSWER
from ..stats.sample import Sample
from ..units import listed
from .panels import one_world

if TYPE_CHECKING:
    import pandas as pd

    from ..results.answer import Comparison
    from ..results.result import SweepResult


def comparable(result: SweepResult, *metrics: str) -> pd.DataFrame:
    """The trials that panels draw, so that no number mixes simulated trials with live ones.

    ``metrics`` are columns to have even if no trial measured them.
    """
    rows = result.complete(*metrics)
    return one_world(rows) if len(rows) else rows


def filled(table: Comparison) -> Comparison:
    """The table without the columns that have only dashes, such as those of a part that was not run."""
    kept = [at for at in range(len(table.columns)) if any(row.metrics[at].text != "-" for row in table.rows)]
    rows = tuple(replace(row, metrics=tuple(row.metrics[at] for at in kept)) for row in table.rows)
    return replace(table, columns=tuple(table.columns[at] for at in kept), rows=rows)


@dataclass(frozen=True)
class Leaders:
    """The values of an axis that the trials do not separate from the best one, which comes first."""

    values: tuple[Any, ...]

    @property
    def winner(self) -> Any:
        """The value that is separated from all others; None if there is none."""
        return self.values[0] if len(self.values) == 1 else None

    def text(self, name: Callable[[Any], str] = str) -> str:
        """The values in words."""
        return wording.some([name(each) for each in self.values])

    def claim(self, sentence: str, merit: str, name: Callable[[Any], str] = str) -> str:
        """The sentence that names the winner if there is one, or else one that names the tie.

        >>> Leaders(("Raft", "ABD")).claim("Raft is fastest.", "the lowest latency")
        'For the lowest latency, these trials cannot distinguish Raft and ABD.'
        """
        return wording.tie(merit, self.text(name)) if self.values[1:] else sentence


def contenders(rows: pd.DataFrame, by: str, metric: str, *, highest: bool = False, how: str = "median") -> Leaders:
    """The values of an axis that a sweep's answer would not rule out by a statistic (``how``) of this metric.

    Trials of one value with the same seed count as one, so that the cells of other axes do not pass for repetitions.
    """
    known = rows.dropna(subset=metric).reset_index(drop=True)
    sign, samples = -1 if highest else 1, {}
    costs = sign * known[metric].astype(float)
    groups = costs.groupby(known[by], sort=False, observed=True)
    for (value, cost), (_, own) in zip(groups.agg(how).to_dict().items(), groups, strict=True):
        by_seed: dict[Any, float] = (own.groupby(known["seed"]).agg(how) if "seed" in known else own).to_dict()
        ranges = {seed: (sign * each, sign * each) for seed, each in by_seed.items()}
        samples[value] = Sample(ranges, highest, estimate=(sign * cost, sign * cost))
    return Leaders(tuple(best_of(samples, ANSWER)))


def ahead(rows: pd.DataFrame, by: str, metric: str, *, highest: bool = False) -> str:
    """The :func:`contenders` in words; empty if there is none, or if the trials separate none of several values."""
    found = contenders(rows, by, metric, highest=highest)
    return "" if 1 < len(found.values) == rows.dropna(subset=metric)[by].nunique() else found.text()


def alone(rows: pd.DataFrame, by: str) -> str:
    """The answer if an axis has a single value, which would win every comparison; otherwise empty."""
    if rows[by].nunique() != 1:
        return ""
    return f'Only "{show(by, rows[by].tolist()[0])}" was tried, so nothing is compared. The table has its results.'


def credited(merits: Iterable[tuple[str, str]]) -> str:
    """Pairs of a subject and what it did, as clauses that name each subject once. Empty subjects are left out.

    >>> credited([("2PC", "was fastest"), ("TCC", "sold most"), ("2PC", "hid half an order"), ("", "won")])
    '2PC was fastest and hid half an order, while TCC sold most'
    """
    by_subject: dict[str, list[str]] = {}
    for subject, merit in merits:
        if subject:
            by_subject.setdefault(subject, []).append(merit)
    clauses = [f"{subject} {listed(each)}" for subject, each in by_subject.items()]
    return ", while ".join([", ".join(clauses[:-1]), clauses[-1]] if len(clauses) > 1 else clauses)
