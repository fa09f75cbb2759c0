"""The steps around :mod:`.comparisons` that conclusions share: which trials count, and which setting did best."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any

from msgspec.structs import replace

from ..results.grid import listed, show
from ..stats.significance import below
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
        names = [f'"{each}"' if "," in each else each for each in map(name, self.values)]
        return listed(names if len(names) <= 3 else [names[0], f"{len(names) - 1} others"])

    def claim(self, sentence: str, merit: str, name: Callable[[Any], str] = str) -> str:
        """The sentence that names the winner if there is one, or else one that names the tie.

        >>> Leaders(("Raft", "ABD")).claim("Raft is fastest.", "the lowest latency")
        'For the lowest latency, these trials cannot distinguish Raft and ABD.'
        """
        return f"For {merit}, these trials cannot distinguish {self.text(name)}." if self.values[1:] else sentence


def leaders(rows: pd.DataFrame, by: str, metric: str, *, highest: bool = False, how: str = "median") -> Leaders:
    """Rank the values of an axis by a statistic (``how``) of a metric; see :func:`bench.stats.significance.below`.

    Trials of one value with the same seed count as one, so that the cells of other axes do not pass for repetitions.
    """
    known = rows.dropna(subset=metric)
    costs = known[metric].astype(float) * (-1 if highest else 1)
    groups = costs.groupby(known[by], sort=False, observed=True)
    order = groups.agg(how).sort_values(kind="stable").index.tolist()
    samples = {value: each.groupby(known["seed"]).agg(how) if "seed" in known else each for value, each in groups}
    pairs = math.comb(len(order), 2)  # the best one was chosen from all pairs
    return Leaders(tuple(value for value in order if not below(samples[order[0]], samples[value], pairs)))


def best(rows: pd.DataFrame, by: str, metric: str, *, highest: bool = False) -> str:
    """The :func:`leaders` in words; empty if there is none, or if the trials separate none of several values."""
    found = leaders(rows, by, metric, highest=highest)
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
