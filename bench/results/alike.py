"""Decides which of several runs one table and one answer can describe truthfully, and joins those."""

from collections.abc import Sequence

from .joined import join
from .result import SweepResult


def join_alike(results: Sequence[SweepResult]) -> list[SweepResult]:
    """Return one result for each set of runs that are alike, in the order in which the sets first appear."""
    sets: list[list[SweepResult]] = []
    for result in results:
        fitting = next((each for each in sets if all(are_alike(result, other) for other in each)), None)
        if fitting is None:
            sets.append([result])
        else:
            fitting.append(result)
    return [join(each) for each in sets]


def are_alike(one: SweepResult, other: SweepResult) -> bool:
    """Return whether two runs ask the same question of the same kind of trials, so that joining them loses no answer.

    They must also form one grid. They do if they vary the same axes, or if one only adds axes for a protocol of the
    other. Otherwise most cells of the joined grid would be empty.
    """
    if _stands_alone(one) or _stands_alone(other) or _purpose(one) != _purpose(other):
        return False
    fewer, more = sorted(map(_varied, (one, other)), key=len)
    return fewer == more or (fewer < more and not _protocols(one).isdisjoint(_protocols(other)))


def _stands_alone(result: SweepResult) -> bool:
    """A study, or a sweep with finalists, chose its trials by their results."""
    return result.study is not None or bool(result.description.most_finalists) or not result.rows


def _purpose(result: SweepResult) -> tuple[object, ...]:
    """What a joined sweep can have only once. Its answer rests on one runtime, and would ignore the other's cells."""
    described = result.description
    live = any(row.result.runtime == "ray" for row in result.rows)
    return live, described.script, "".join(described.want.split()), described.searches is None


def _varied(result: SweepResult) -> set[str]:
    """The axes that have several values. Any grid can be repeated for another protocol, so that axis is left out."""
    points = result.judged.description.points
    return {axis for axis in result.axes if len({repr(point.get(axis)) for point in points}) > 1} - {"protocol"}


def _protocols(result: SweepResult) -> set[str]:
    return {row.result.protocol for row in result.rows}
