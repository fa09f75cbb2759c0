"""The answer of a summary in words. It has the effects, and before them a choice if one was asked for."""

import math
from collections.abc import Sequence

from ...metrics.catalog import LONGEST_OUTAGE, OUTAGE, UNSERVED
from ...results.answer import sentences
from ...stats.wording import quoted
from ...summary import Group, Summary
from ...summary.cells import point_text
from ...summary.judging import Outcome
from ...summary.metrics import measure
from ...summary.outcomes import VIOLATION, outcomes_of
from ...units import listed
from . import evidence, finalists, unresolved
from .bounds import bound_text
from .caveats import untried, why_unserved
from .choice import choice_text
from .effects import effects_text, further_effects
from .leaders import Leaders
from .numbers import judged_text
from .phrases import (
    OUTCOMES,
    Stated,
    capitalized,
    noun_of,
    outcome_text,
    some_of,
    value_of,
    what_it_did,
    where_of,
)
from .reservations import reservations

SENTENCES = 3
"""An answer has room for so many, beside what could change it."""


def recommendation(summary: Summary, *, briefly: bool = False, stated: Stated | None = None) -> str:
    """The answer of a sweep, in one line per paragraph.

    ``briefly``: a script's sentence has compared the settings. ``stated`` has the numbers that it need not give.
    """
    effects = summary.effects
    leaders, stated = Leaders(summary), stated or Stated()
    cells, of_finalists, summary = summary.leading, finalists.sentences(summary), summary.answering
    said = [
        *_answer(summary, briefly, stated, leaders),
        *leaders.sentences(stated),
        *unresolved.sentences(summary),
        *evidence.sentences(summary),
        *reservations(cells, summary.command, effects),
    ]
    paragraphs = [" ".join(said).replace(" \n", "\n"), " ".join(of_finalists)]
    if len(summary.leading) > 1 and not summary.decisions:  # nothing was compared, so the finalists are the news
        paragraphs.reverse()
    return "\n".join(filter(None, paragraphs))


def _answer(summary: Summary, briefly: bool, stated: Stated, leaders: Leaders) -> list[str]:
    groups = summary.leading
    if not groups:
        return ["No trial was complete."]
    if len(groups) == 1 and summary.form is None and len(summary.decisions) < 2:
        return [_alone(groups[0], summary)]
    if summary.choice_first:
        choice = _where_met(summary, stated) if summary.form is None else choice_text(summary, stated, briefly=briefly)
        said = [choice, *further_effects(summary, stated, SENTENCES - len(sentences(choice))) * (not briefly)]
    else:
        said = leaders.effects(stated) or effects_text(summary, stated, SENTENCES) or [_uncompared(groups)]
    said += [*untried(summary), *_which_outage(summary)]
    if summary.unjudged:
        names = listed([noun_of(each) for each in summary.unjudged])
        said.append(f"These trials cannot judge {names}: no cell has a usable value, so other metrics decide.")
    return said


def _uncompared(groups: Sequence[Group]) -> str:
    """A cell with a violation has no effects, so there may be none to state."""
    sound = [group for group in groups if not group.frequencies[VIOLATION].hits]
    if len(sound) == 1:
        return f"Only {quoted(sound[0].name)} had no violation."
    return "See the table for the metrics of each cell." if sound else "Every cell had a violation."


def _which_outage(summary: Summary) -> list[str]:
    """Which of the table's outages counted, where that is not the one that the reader would expect."""
    of_all, longest = measure(OUTAGE), measure(LONGEST_OUTAGE)
    wanted = summary.goal.columns.get("outage") == LONGEST_OUTAGE
    if wanted and any(value_of(group, of_all) != value_of(group, longest) for group in summary.leading):
        return [f'In your goal, "outage" is the column "{longest.title}".']
    return []


def _where_met(summary: Summary, stated: Stated) -> str:
    """With only conditions there is nothing to choose, but a bound holds under some of them."""
    known = [each for each in summary.decisions if each.outcome != Outcome.OPEN and not unresolved.bounds_of(each)]
    met = [point_text(each.conditions) for each in known if each.winner]
    goal = listed([bound_text(each.text) for each in summary.goal.bounds])
    nowhere = "met in no cell." if len(known) == len(summary.decisions) else "not shown to be met in any cell."
    said = [f"Your goal ({goal}) is " + (f"met at {some_of(met)}." if met else nowhere)]
    for each in [each for each in known if not each.winner][:1]:
        ((group, names),) = each.aside.items()
        stated.values |= {(group, summary.goal.columns[one.key]) for one in summary.goal.bounds if one.text in names}
        said.append(f"{capitalized(where_of(each))}, the system {what_it_did(group, names, summary)}.")
    return " ".join(said)


def _alone(group: Group, summary: Summary) -> str:
    """The result of the only setting, and whether it meets the user's bounds."""
    found = [(each, estimate) for each in summary.measures if (estimate := group.estimate(each))]
    found = [(each, estimate) for each, estimate in found if estimate.value or each.own]
    parts = [f"{each.title} {judged_text(each, group)}" for each, estimate in found if math.isfinite(estimate.value)]
    did = [outcome_text(name, group) for name, has in outcomes_of(group.trials).items() if has and name in OUTCOMES]
    did = did or ["had not always recovered when the load ended"] * any(t.unavailable_censored for t in group.counted)
    said = [f"The result{f' for {group.name}' * bool(group.name)} is: {listed(parts) or 'nothing served'}."]
    said += [f"It {listed(did)}."] * bool(did)
    said += why_unserved(group) if outcomes_of(group.trials).get(UNSERVED) else []
    goal = listed([bound_text(each.text) for each in summary.goal.bounds])
    if missed := summary.goal.broken_by(group):
        said.append(f"Your goal is not met: it {what_it_did(group, missed, summary)}.")
    elif summary.goal.bounds and summary.goal_met:
        said.append(f"Your goal ({goal}) is met.")
    return " ".join(said)
