"""Which candidates a protocol's own promises rule out, so that the search spends no trial on them."""

from __future__ import annotations

import functools
from dataclasses import replace
from typing import Any

from ..errors import UsageError
from ..results.grid import axis_title
from ..summary.promises import declared_harms
from ..units import listed, plural
from . import metrics
from .runtimes import corners
from .study import Study


def with_promises(study: Study) -> Study:
    """Return the study without the candidates that allow a harm which its goal forbids.

    As in every judgement of a goal, that takes another candidate which rules the harm out. Otherwise the trials decide.
    """
    forbidden = [name for each in study.constraints for name in metrics.forbidden_by(each)]
    if study.trial is None or not forbidden:
        return study

    @functools.cache
    def declared(**point: Any) -> dict[str, str]:
        try:
            return declared_harms(study.build(point, 1), forbidden)
        except UsageError:  # an invalid candidate is reported when the study is checked
            return {}

    known = [each for each in study.points or corners(study) if study.inside(each)]
    under = [[declared(**each) for each in study.under_each(point)] for point in known]
    avoidable = [name for name in forbidden if any(all(each.get(name) == "" for each in own) for own in under)]

    def allows(**point: Any) -> str:
        return next((name for each in study.under_each(point) for name in avoidable if declared(**each).get(name)), "")

    # If each candidate allows one harm or another, only trials can say which of them occur.
    return replace(study, allows=allows) if avoidable and not all(allows(**each) for each in known) else study


def left_out(study: Study) -> list[dict[str, Any]]:
    """Return the combinations that are not tried because of their promises, if the study tries all others."""
    return [each for each in replace(study, allows=None).points or () if study.allowed_harm(each)]


def told(study: Study) -> list[str]:
    """Return a sentence on the candidates that were left out; nothing if there are none."""
    points = left_out(study)
    harms = dict.fromkeys(filter(None, map(study.allowed_harm, points or corners(study))))
    if not harms:
        return []
    which = plural(len(points), "setting") if points else "Settings"
    verbs = ("was", "it allows") if len(points) == 1 else ("were", "they allow")
    return [f"{which} {verbs[0]} not searched, because {verbs[1]} {listed([*map(axis_title, harms)])}."]
