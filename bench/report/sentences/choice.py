"""The decisions of a summary in words. They are stated only if the user asked for a choice."""

import math
from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import pairwise

from ...metrics.catalog import LATENCIES, THROUGHPUT
from ...results.decision import Difference
from ...results.grid import axis_title, show
from ...stats.contest import DECIDED, EQUAL, UNDECIDED
from ...stats.significance import FEWEST
from ...stats.wording import quoted
from ...summary import Decision, Group, Measure, Summary
from ...summary.cells import split_by
from ...summary.choice import sample_of
from ...summary.idle import identical
from ...summary.judging import Outcome
from ...summary.outcomes import OF_A_STUDY
from ...summary.promises import differing_promises
from ...trial.capacity import CAPACITY
from ...units import listed, plural
from . import unresolved, wording
from .bounds import as_object, within_bounds
from .caveats import caveats, had_faults, risks
from .cell_names import cells_text
from .phrases import (
    NAMED,
    Stated,
    best_of,
    better_word,
    capitalized,
    difference_text,
    noun_of,
    outcome_noun,
    setting_of,
    some_of,
    what_it_did,
    where_of,
)

_WORSE = {"shorter": "longer", "lower": "higher", "higher": "lower"}


def choice_text(summary: Summary, stated: Stated, *, briefly: bool = False) -> str:
    """The choice that the user asked for. Its first words say whether it is decided, equal or undecided.

    ``briefly`` leaves out the comparisons with the other settings, and keeps all that qualifies the choice.
    """
    if len(summary.decisions) > 1:
        return _by_condition(summary, stated)
    (only,) = summary.decisions
    said = _in_short(only, summary, stated) if briefly else _verdict(only, summary, stated)
    said += [*([] if briefly else _others(only, summary, stated)), *_simulated(only, summary)]
    return " ".join([*said, *caveats([only], summary, stated), *risks([only])])


def _under(decisions: Sequence[Decision], summary: Summary) -> str:
    """The conditions of some decisions, after a blank; empty if the sweep has none."""
    first = decisions[0]
    if len(decisions) == 1:
        return f" {where_of(first)}" * bool(first.conditions)
    every = [part[0] for part in split_by(list(first.conditions), summary.groups)]
    if len(decisions) == len(every):
        titles = ("the fault" if name in every[0].fault_axes else axis_title(name) for name in first.conditions)
        return f" for every value of {listed([*dict.fromkeys(titles)])}"
    points = [replace(group, point={axis: group.point[axis] for axis in first.conditions}) for group in every]
    own = [group for group in points if any(each.conditions == group.point for each in decisions)]
    return f" at {cells_text(own, points)}"


def _names(groups: Sequence[Group], decision: Decision) -> str:
    """``nodes 3 and 5``: where only one axis is a setting, it is named once."""
    noun = "finalists" if groups[0].called else "settings"
    if len(groups) == len(decision.groups) > NAMED:
        return f"all {len(groups)} {noun}"
    groups = sorted(groups, key=decision.groups.index)
    axes = [name for name in groups[0].point if name not in decision.conditions]
    if len(axes) > 1 and len(groups) > NAMED:  # to name even one of them takes a line
        return f"{len(groups)} of {len(decision.groups)} {noun}"
    names = [setting_of(group, decision) for group in groups]
    if len(axes) == 1 and len(names) <= NAMED and not groups[0].called:
        names[1:] = [show(axes[0], group.point[axes[0]]) for group in groups[1:]]
    return some_of(names)


def _verdict(decision: Decision, summary: Summary, stated: Stated, where: str | None = None) -> list[str]:
    """The form of the answer, with its reason."""
    where = f" {where_of(decision)}" * bool(decision.conditions) if where is None else where
    winner = decision.winner
    if winner is None:
        return [_no_choice(decision, summary, where)]
    if decision.form == DECIDED:
        reason, verb = _reason(decision, winner, summary, stated), "Keep" if decision.keeps else summary.verb
        said = [wording.decided(setting_of(winner, decision) + where, reason, verb)]
    elif decision.form == EQUAL:
        said = [_equal(decision, where, matters=_matters(decision, summary))]
        # What a study goes on to say is about the one that it recommends.
        said += [f"{'Keep' if decision.keeps else 'The study recommends'} {winner.called}."] * bool(winner.called)
    else:
        names, doubt = _names(decision.remaining, decision) + where, _doubt(decision, winner, summary, stated)
        said = [wording.undecided(names, len(decision.remaining), doubt), _lead(decision, winner)]
    return [*said, *_compared(decision, stated)]


def _differences(differences: Mapping[Measure, Difference], winner: Group, rival: Group, stated: Stated) -> list[str]:
    return [difference_text(found, metric, winner, rival, stated) for metric, found in differences.items()]


def _outweighs(decision: Decision) -> bool:
    """Whether a later gain outweighed an earlier metric. The differences are then the reason for the choice."""
    return bool(decision.rival and decision.conceded(decision.rival) and decision.differences)


def _compared(decision: Decision, stated: Stated) -> list[str]:
    """What clearly differs between the leader and its nearest rival, and of equal settings also what may differ."""
    winner, rival = decision.winner, decision.rival
    if winner is None or rival is None or _outweighs(decision):
        return []
    if decision.form == DECIDED and [(rival, each) for each in decision.differences] == [decision.faster]:
        return []  # the sentence on the faster setting says that
    own, theirs = setting_of(winner, decision), setting_of(rival, decision)
    subject = "it" if decision.form != EQUAL else own
    measured = {metric: found for metric, found in decision.differences.items() if not metric.searched}
    said = wording.compared(subject, theirs, _differences(measured, winner, rival, stated))
    unequal = decision.unequal(rival) if decision.form == EQUAL else []
    if unclear := [each for each in unequal if each not in decision.differences]:
        parts = [noun_of(each) + stated.against(each, winner, rival) for each in unclear]
        said.append(f"The trials leave open whether {some_of([own, theirs])} differ in the {listed(parts)}.")
    return said


# --- decided --------------------------------------------------------------------------------------------------------


def _outweighing(decision: Decision, winner: Group, rival: Group, stated: Stated) -> str:
    conceded = decision.conceded(rival).items()
    losses = [f"its {noun_of(one)} is at worst {share:.0%} {_WORSE[better_word(one)]}" for one, share in conceded]
    against = f"compared with {quoted(setting_of(rival, decision))}, " * (len(decision.groups) > 2)
    gains = _differences(decision.differences, winner, rival, stated)
    return f"{against}it has {listed(gains)}, and {listed(losses)}"


def _reason(decision: Decision, winner: Group, summary: Summary, stated: Stated) -> str:
    if decision.compromise:
        metrics = listed([noun_of(each) + stated.once(winner, each) for each in decision.ranking])
        return f"it is the best compromise between {metrics}"
    if (rival := decision.rival) is not None and _outweighs(decision):
        return _outweighing(decision, winner, rival, stated)
    avoided = [cause for cause in decision.ruled_out.values() if isinstance(cause, str)]
    not_avoided = {*decision.unmeasured, *(each.text for each in summary.goal.bounds)}
    nouns = sorted({outcome_noun(name) for name in avoided if name not in not_avoided})
    limits = within_bounds([each.text for each in summary.goal.bounds], shown=decision.outcome != Outcome.OPEN)
    limits += [f"without {' or '.join(nouns)}"] * bool(nouns)
    if any(name in OF_A_STUDY for name in avoided):  # these do not fit into the sentence, and the table has them
        limits = ["that is not ruled out"]
    if not decision.merits:
        return f"it is the only {summary.noun} {' '.join(limits) or 'that is not ruled out'}"
    *earlier, metric = decision.merits
    merit = best_of(metric) + stated.once(winner, metric)
    if metric.built_in in (CAPACITY, THROUGHPUT, *LATENCIES) and not had_faults(summary) and decision.best:
        reason = f"is the fastest, with {merit}" + "," * bool(earlier or limits)
    else:
        reason = f"has {merit}" if decision.best else f"is among those with {merit}"
    of_any = summary.goal.bounds or winner.called
    among = [f"of those with {listed([best_of(each) for each in earlier])}"] * bool(earlier)
    return " ".join(["it", reason, *among, *[f"of any {summary.noun}"] * bool(of_any and not among), *limits])


def _no_choice(decision: Decision, summary: Summary, where: str) -> str:
    meets = "is shown to meet" if unresolved.bounds_of(decision) else "meets"
    first = f"no {summary.noun} {meets} your goal" if summary.goal.bounds else f"every {summary.noun} has a bad outcome"
    first = f"Undecided{where}, but so far {first}" if decision.form == UNDECIDED else capitalized(first) + where
    cells = [(group, decision.aside[group]) for group in decision.groups]
    parts = [f"{setting_of(group, decision)} {what_it_did(group, did, summary)}" for group, did in cells[: NAMED + 1]]
    parts += [f"the table has {len(cells) - len(parts)} more"] * (len(parts) < len(cells))
    return f"{first}: {'; '.join(parts)}."


# --- equal ----------------------------------------------------------------------------------------------------------


def _matters(decision: Decision, summary: Summary) -> bool:
    """Whether equal settings differ in another metric of the table, or in what they promise."""
    if decision.groups[0].called:  # a study has compared its finalists only in what it was asked about
        return True
    promises = decision.risk or decision.stronger or differing_promises(decision.remaining)
    return any(map(replace(decision, shown=summary.columns).unequal, decision.tied)) or bool(promises)


def _equal(decision: Decision, where: str, *, matters: bool) -> str:
    """By how much the remaining settings may differ in the ranked metrics."""
    if not matters and identical(decision.remaining):
        names = _names(decision.remaining, decision)
        return f"Equal{where}: {names} gave identical trials, so their difference never came into play."
    close, unresolved = [], []
    for metric in decision.ranking:
        costs = [sample_of(group, metric).costs for group in decision.remaining]
        if any(least != most for least, most in costs):
            unresolved.append(noun_of(metric))
        elif all(math.isfinite(most) for _, most in costs):
            close.append(noun_of(metric))
    return wording.equal(_names(decision.remaining, decision), close, unresolved, matters=matters, where=where)


# --- undecided ------------------------------------------------------------------------------------------------------


def _in_doubt(decision: Decision) -> Group:
    """The leader's closest rival of those that leave the answer open."""
    return next((group for group in decision.tied if group in decision.doubts), decision.tied[0])


def _doubt(decision: Decision, winner: Group, summary: Summary, stated: Stated) -> str:
    """Why the trials leave it open. Of several reasons, that of the leader's closest rival is given."""
    if bounds := unresolved.bounds_of(decision):
        return f"it depends on which of them meet {listed(bounds)}"
    if (excused := decision.excused.get(_in_doubt(decision))) is not None:
        return f"the machine disturbed the trials enough to explain their difference in the {noun_of(excused)}"
    if min(len(cell.trials) for group in decision.remaining for cell in group.parts) < FEWEST:
        return f"it takes at least {FEWEST} trials per cell to show a difference"
    rival = _in_doubt(decision)
    cause = decision.doubts[rival]
    if isinstance(cause, str):
        had = max((rival, winner), key=lambda group: cause in decision.aside.get(group, ()))
        if cause in decision.aside.get(had, ()):
            return f"{setting_of(had, decision)} {what_it_did(had, [cause], summary)}, but that may be chance"
        bounds = [each.text for each in summary.goal.bounds]
        did = f"missed {as_object(cause)}" if cause in bounds else f"had {outcome_noun(cause)}"
        return f"only some of their trials {did}"
    samples = [sample_of(group, cause) for group in decision.remaining]
    if any(each.unbounded for each in samples):
        return f"the {noun_of(cause)} is only a lower bound, because the system's own limit was not reached"
    if min(len(each.ranges) for each in samples) < FEWEST:
        return f"fewer than {FEWEST} trials per cell measured the {noun_of(cause)}"
    if all(each.costs[0] == 0 or each.costs[0] == math.inf for each in samples):
        return f"the {noun_of(cause)} differs in only some of the trials"
    pair = sorted(decision.remaining, key=decision.groups.index)
    values = f" ({listed([stated.value(group, cause) for group in pair])})" if len(pair) == 2 else ""
    if not any(one.leads(other) for one in samples for other in samples):
        return f"the {noun_of(cause)}{values} is about the same, but it takes more trials to show that"
    spans = sorted((min(each.least), max(each.most)) for each in samples)
    if all(one[1] < other[0] for one, other in pairwise(spans)):
        return f"the {noun_of(cause)}{values} differs in every trial, but the trials are too few to rule out chance"
    return f"the {noun_of(cause)}{values} varies too much for this number of trials"


def _lead(decision: Decision, winner: Group) -> str:
    """Which setting leads, and the first metric in which its estimate is better than that of its closest rival."""
    rival, ahead = decision.tied[0], decision.ahead
    if decision.keeps:
        return f"Keep {setting_of(winner, decision)}, for now."
    leads = f"So far {quoted(setting_of(winner, decision))} leads"
    if not ahead or rival in decision.aside or decision.compromise:
        return f"{leads}."
    metric = ahead[0]
    if any(sample_of(group, metric).leads(sample_of(winner, metric)) for group in decision.groups):
        leads += f", and is ahead of {quoted(setting_of(rival, decision))}"
    return f"{leads} because of its {better_word(metric)} {noun_of(metric)}."


def _others(decision: Decision, summary: Summary, stated: Stated) -> list[str]:
    """What is wrong with the settings that are not chosen."""
    if decision.winner is None:
        return []
    said = [] if decision.form == DECIDED else _ruled_out(decision, summary, stated)
    if decision.faster is None:
        return said
    group, metric = decision.faster
    if decision.form != DECIDED and (group in decision.ruled_out or group is _in_doubt(decision)):
        return said  # another sentence says what it did
    merit = f"the {noun_of(metric)} is {better_word(metric)}{stated.once(group, metric)}"
    did = what_it_did(group, decision.aside[group], summary)
    return [f"With {quoted(setting_of(group, decision))} {merit}, but it {did}.", *said]


def _ruled_out(decision: Decision, summary: Summary, stated: Stated) -> list[str]:
    """The cause that rules out most settings. Along several axes, the effects say that better."""
    if not decision.ruled_out or summary.effects.variations:
        return []
    ((cause, _),) = Counter(decision.ruled_out.values()).most_common(1)
    groups = [group for group, own in decision.ruled_out.items() if own == cause]
    alone = len(groups) == 1
    if isinstance(cause, Measure):
        value = stated.once(groups[0], cause) if alone else ""
        why = f"{'its' if alone else 'their'} {noun_of(cause)} is {_WORSE[better_word(cause)]}{value}"
    elif alone:
        why = f"it {what_it_did(groups[0], [cause], summary)}"
    elif any(each.text == cause for each in summary.goal.bounds):
        why = f"they missed {as_object(cause)}"
    else:
        why = f"they had {outcome_noun(cause)}"
    return [f"The trials rule out {_names(groups, decision)}, because {why}."]


def _simulated(decision: Decision, summary: Summary) -> list[str]:
    """What the simulated trials settle among the settings that the live ones leave."""
    other = next((each for each in summary.simulated if each.conditions == decision.conditions), None)
    if other is None or other.winner is None or decision.winner is None:
        return []
    points = [group.point for group in decision.remaining]
    if not (out := [group for group in other.ruled_out if group.point in points]):
        return []
    if other.form == DECIDED:
        return [f"The simulated trials, taken by themselves, decide for {setting_of(other.winner, other)}."]
    return [f"The simulated trials, taken by themselves, rule out {_names(out, other)}."]


# --- all forms ------------------------------------------------------------------------------------------------------


def _in_short(decision: Decision, summary: Summary, stated: Stated) -> list[str]:
    """The verdict under one of several conditions. Only what sets equal settings apart adds to it."""
    first, *rest = _verdict(decision, summary, stated)
    return [first, *rest[-1:] * (decision.form == EQUAL)]


def _by_condition(summary: Summary, stated: Stated) -> str:
    """One answer if all conditions agree, and otherwise one per condition."""
    decisions, first = summary.decisions, summary.decisions[0]
    everywhere = _under(decisions, summary)
    answers = {(each.form, frozenset(setting_of(group, each) for group in each.remaining)) for each in decisions}
    complete = len(decisions) == len(split_by(list(first.conditions), summary.groups))
    closing = risks(decisions)
    # Equal settings that differ in something else do so under one condition, so each gets its own line.
    differing = any(each.form == EQUAL and each.rival and each.unequal(each.rival) for each in decisions)
    if complete and not differing and len(answers) == 1 and first.winner is not None and first.form != UNDECIDED:
        if first.form == EQUAL:
            said = _verdict(first, summary, stated, everywhere)
        else:
            reason = f"{capitalized(where_of(first))}, {_reason(first, first.winner, summary, stated)}."
            said = [f"Choose {setting_of(first.winner, first)}{everywhere}.", reason, *_compared(first, stated)]
            said += _others(first, summary, stated)
        return " ".join([*said, *caveats(decisions, summary, stated), *closing])
    lines = [
        " ".join([*_in_short(each, summary, stated), *_simulated(each, summary)])
        if len(each.groups) > 1
        else f"{capitalized(where_of(each))}, only {setting_of(each.groups[0], each)} ran."
        for each in decisions[: NAMED + 1]
    ]
    closing = [*caveats(decisions, summary, stated), *closing]
    if hidden := decisions[len(lines) :]:
        undecided = sum(each.form == UNDECIDED for each in hidden)
        of_them = f", of which {undecided} {'is' if undecided == 1 else 'are'} undecided" * bool(undecided)
        lines.append(f"The table marks the leading setting under {plural(len(hidden), 'more condition')}{of_them}.")
    return "\n".join([*lines, " ".join(closing)] if closing else lines)
