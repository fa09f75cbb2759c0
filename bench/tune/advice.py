"""The answer of a study in words: what to choose, what cannot be told apart from it, and what the defaults cost."""

from __future__ import annotations

import math
from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace
from statistics import NormalDist

import numpy as np

from ..checkers.harm import WORDS as HARMS
from ..metrics.catalog import LATENCIES
from ..metrics.sustained import overloaded
from ..report.sentences import wording
from ..report.sentences.phrases import outcome_noun, outcome_text
from ..report.tables.model import number_text, seconds_text
from ..results.decision import Judgement
from ..results.grid import axis_title
from ..results.harmed import UNCHECKED, harm_in
from ..stats.contest import DECIDED, EQUAL, UNDECIDED
from ..stats.intervals import LEVEL
from ..stats.rare import at_most
from ..stats.significance import exceeds
from ..stats.wording import quoted
from ..summary import Group
from ..summary.metrics import cost, measure, stalled
from ..units import listed as in_a_list
from ..units import plural
from . import metrics
from .conditions import by_condition, under
from .confirming import NOT_HELD, OUTSIDE, Again, Contest, apart
from .declarations import Objective, Point, Searched
from .goals import labels_of, name_of
from .log import harm_of
from .outcome import Comparison, Estimate, Finalist, Kept, interval_name
from .search import excess
from .study import YOURS, Study, shown_name
from .unresolved import open_constraints


def text_of(value: float, unit: str) -> str:
    """A figure with its unit: ``142 ms``, ``310 messages/s``."""
    if unit == "s":
        return seconds_text(value)
    if math.isnan(value):
        return "–"
    if math.isinf(value):
        return "beyond"
    return f"{number_text(value)} {unit}".strip()


def value_text(found: Estimate, unit: str) -> str:
    """An estimate with its unit. An outage that was too short to detect is ``less than 300 ms``."""
    return "less than " * found.at_most + text_of(found.number, unit)


def spanned(found: Estimate, unit: str) -> str:
    """An estimate with its interval: ``142 ms (135 to 150 ms)``."""
    low, high = found.bounds
    if math.isnan(low) or low == high or found.at_most:
        return value_text(found, unit)
    first, last = text_of(low, unit), text_of(high, unit)
    if low == 0 and unit == "s":  # some trials detected no outage
        return f"{text_of(found.number, unit)} (up to {last})"
    if first == last:
        return text_of(found.number, unit)
    first, _, same = first.partition(" ")
    if same != last.partition(" ")[2]:
        first = f"{first} {same}".strip()
    return f"{text_of(found.number, unit)} ({first} to {last})"


UNSETTLED = "Not settled:"
"""How a sentence begins that doubts whether the recommended setting keeps a constraint."""
NAMED = 3
"""So many of the remaining settings are named in the first sentence."""
_NO_OUTCOMES = {NOT_HELD: f"did not hold in {NOT_HELD}", OUTSIDE: "was not among the searched values"}
NO_MARGIN = 0.1
"""If the trials leave room for a larger share of runs that break a bound, the answer says so."""


class Doubt(str):
    """A line that doubts whether the recommended setting keeps a constraint. A page never folds it."""


class Extreme(str):
    """A line that names the best setting for one objective alone. A page folds it, since the table shows that."""


# --- words ----------------------------------------------------------------------------------------------------------


def _named(each: Finalist) -> str:
    """Its settings, and whose they are. The number that the search gave a candidate means nothing to a reader."""
    if not each.default or each.name == YOURS or "," in each.name or each.name.endswith("default"):
        return each.title
    return f"{each.settings} ({each.name}'s default)"


def _figures(each: Finalist, study: Study) -> str:
    parts = [f"{o.title} is {spanned(each.objectives[o.name], o.unit)}" for o in _measured(study)]
    if isinstance((first := study.objectives[0]).figure, Searched):
        of = f" of {first.title}" * (len(study.parameters) > 1)
        end = "highest" if first.maximise else "lowest"
        parts.insert(0, f"it is the {end} value{of} that fresh trials confirmed")
    return ", and ".join(parts)


def _measured(study: Study) -> list[Objective]:
    """The objectives that are not a searched value, which a setting's name already shows."""
    return [each for each in study.objectives if not isinstance(each.figure, Searched)]


def answer(contest: Contest, found: Sequence[Finalist]) -> tuple[tuple[str, ...], Finalist | None, bool]:
    """(sentences, the recommended one or None, whether the trials cannot tell the candidates apart)."""
    study = contest.study
    if contest.winner is None:
        return _none(contest, found), None, False
    best = found[contest.winner]
    feasible = [each for each in found if not each.ruled_out]
    undecided = len(feasible) > 1 and set(best.alike) == {each.name for each in feasible} - {best.name}
    lines = [_first(contest, found, best)]
    if len(study.objectives) > 1 and not undecided:
        lines += map(Extreme, _extremes(found, best, study))
    if best.void:
        lines.append(f"{best.void} of its {best.trials} fresh trials were void: its metrics leave them out.")
    lines += map(Doubt, _doubts(best, labels_of(study), contest.unresolved[contest.winner]))
    if study.trial is not None:
        lines += map(Doubt, _no_margin(contest.rows[contest.winner], best, study))
    lines += _own_bounds(study)
    if passed := [_named(each) for each in found if each.passed_over]:
        more = f" and {len(passed) - 2} more" * (len(passed) > 2)
        named = "; ".join(passed[:2]) + more
        lines.append(f"Passed over for a safer setting, because the trials leave a constraint in doubt: {named}.")
    return tuple(lines), best, undecided


def _first(contest: Contest, found: Sequence[Finalist], best: Finalist) -> str:
    """The first line, whose first words give the form of the answer."""
    standing, study, mine = contest.standing, contest.study, best.name == YOURS
    leader = f"{shown_name(YOURS)} ({best.settings})" if mine else _named(best)
    metrics_text = _figures(best, study)
    if standing.form == DECIDED and study.placeholders:
        alone = len(study.placeholders) == len(study.parameters)
        holds = "The system withstands the fault" if alone else "The bounds hold"
        return f"{holds} with {leader}: {metrics_text}."
    if standing.form == DECIDED:
        return wording.decided(leader, metrics_text, current=mine)
    remaining = [best, *(found[at] for at in standing.remaining if found[at] is not best)]
    names = _quoted([_named(each) for each in remaining])
    harm = " Compare their harm before you choose." * any(each.harmful for each in remaining)
    if standing.form == EQUAL:
        matters = bool(harm) or contest.judgement.risk is not None
        close = wording.equal(names, [each.title for each in contest.study.objectives], (), matters=matters) + harm
        return f"{close} {'Keep' if mine else 'One of them is'} {leader}: {metrics_text}."
    reasons, labels = dict.fromkeys(standing.doubts.values()), labels_of(study)
    doubts = in_a_list(
        [contest.study.objectives[each].title if isinstance(each, int) else _noun(each, labels) for each in reasons]
    )
    lead = f"Keep {leader}, for now" if mine else f"So far, {leader} leads"
    why = "this load cannot show" if standing.futile else "the trials are too few to compare"
    first = wording.undecided(names, len(remaining), f"{why} their {doubts}")
    return f"{first}{harm} {lead}: {metrics_text}."


def beside_its_rival(contest: Contest, found: Sequence[Finalist], best: Finalist) -> list[str]:
    """What clearly differs between the recommended setting and its nearest rival, and what it does not promise."""
    judged = contest.judgement

    def at(point: Point) -> Finalist:
        return next(each for each in found if each.point == point)

    said: list[str] = []
    rival = None if judged.rival is None else at(judged.rival)
    # The baseline has its own sentence, and so has a better setting that was set aside.
    if rival is not None and not rival.aside and rival is not baseline(found, best):
        rows = [contest.rows[found.index(each)] for each in (best, rival)]
        parts = []
        for difference in judged.differences:
            objective = next(each for each in contest.study.objectives if each.name == difference.metric)
            if isinstance(objective.figure, Searched):
                continue
            estimates = (Estimate.stored(metrics.estimate(row.found, objective)) for row in rows)
            own, theirs = (value_text(each, objective.unit) for each in estimates)
            length = objective.unit == "s" and objective.figure not in LATENCIES
            parts.append(wording.difference(difference, objective.title, own, theirs, length=length))
        said += wording.compared("this setting", _named(rival), parts)
    if (risk := judged.risk) is not None:
        said.append(wording.risk(risk, _named(at(risk.setting)), _named(at(risk.rival))))
    return said


def _quoted(names: Sequence[str]) -> str:
    """Some settings in a sentence. One with several parameters has commas of its own."""
    named = names if len(names) <= NAMED else names[: NAMED - 1]
    some = map(quoted, named)
    return in_a_list([*some, *[f"{len(names) - len(named)} other settings"] * (len(names) > len(named))])


def _noun(name: str, labels: Mapping[str, str]) -> str:
    """A bad outcome or a constraint, after ``their``."""
    return f"risk of {labels.get(name, name) if name in labels or ' ' in name else outcome_noun(name)}"


def with_harm(
    lines: Sequence[str], rows: Sequence[Again], found: Sequence[Finalist], best: Finalist | None, scripted: bool = True
) -> tuple[str, ...]:
    """The answer, with the harm of the recommended setting in its first line, and then that of the others."""
    if best is None:
        return tuple(lines)
    harmed = {row.name: harm_of(row.every) for row in rows}
    mine = harmed[best.name]
    others = [each for each in found if each.feasible and each.name != best.name]
    first, more = lines[0], []
    if mine.harmful:
        first += f" This setting did {harm_in(best.harmful, best.trials, best.harm) or mine.text()}."
        harmless = [each for each in others if harmed[each.name].total and not harmed[each.name].harmful]
        more += [f"No harm was seen with {_named(each)}." for each in harmless[:1]]
        in_script = "Constraint('harm', 'harmful', at_most=0) to the study's constraints"
        more.append(f"To rule out harm, add {in_script if scripted else repr('no harm') + ' to --want'}.")
    if mine.unchecked:
        first += f" In its trials {UNCHECKED}."
    if harmful := [_named(each) for each in others if harmed[each.name].harmful]:
        more.append(f"Other finalists that did harm: {'; '.join(harmful)}.")
    return (first, *more, *lines[1:])


def _extremes(found: Sequence[Finalist], best: Finalist, study: Study) -> list[str]:
    """What to choose if only one of the objectives counts, where that is another and shown to be."""
    lines = []
    for objective in study.objectives:
        sign = -1 if objective.maximise else 1
        front = [each for each in found if each.front]
        extreme = min(front, key=lambda each: sign * each.objectives[objective.name].number)
        if extreme.name == best.name or extreme.name in best.alike:
            continue
        lost = f", with {harm_in(extreme.harmful, extreme.trials, extreme.harm)}" if extreme.harmful else ""
        values = _figures(extreme, replace(study, objectives=_measured(study) or [objective]))
        lines.append(f"Where only {objective.title} matters, choose {_named(extreme)}: {values}{lost}.")
    return lines


def _doubts(best: Finalist, labels: Mapping[str, str], unresolved: Collection[str]) -> list[str]:
    """What further seeds could settle about the recommended one. An ``unresolved`` constraint has its own sentence."""
    lines = []
    for name, kept in best.constraints.items():
        if kept.word == "likely" and name not in unresolved:
            more = "more fresh seeds (--confirm) may" if kept.broken else f"--confirm {_enough(kept.tolerated)} can"
            doubt = (
                "which are too few to show that your bound holds"
                if name in labels  # the user bounded the metric, and gave no share of trials
                else f"so its true share may be as high as {kept.share.bounds[1]:.1%}, "
                f"where {kept.tolerated:.0%} is tolerated"
            )
            lines.append(
                f"{UNSETTLED} '{labels.get(name, name)}' occurred in {kept.broken} of {kept.trials} trials, {doubt}; "
                f"{more} settle it."
            )
    return lines


def _no_margin(row: Again, best: Finalist, study: Study) -> list[str]:
    """A search that closes in on a bound may end just beyond it, and a handful of trials need not show that."""
    strict = [each.name for each in study.constraints if not (each.tolerated or each.seen or each.computed)]
    if not strict:
        return []
    kept = min((best.constraints[name] for name in strict), key=lambda each: each.trials)
    observed = _observed(row, study)
    if kept.share.bounds[1] <= NO_MARGIN:
        return observed
    return [
        f"{UNSETTLED} the recommended setting met its bounds in {plural(kept.trials, 'trial')}. With so few trials, it "
        f"may still miss them in up to {kept.share.bounds[1]:.0%} of runs. Leave a margin, or raise --confirm.",
        *observed,
    ]


def _observed(row: Again, study: Study) -> list[str]:
    """Return how often an event may still occur by itself, if the goal forbids it and no trial had one."""
    events = [each for each in study.bounds if not each.limit and not each.more and each.key not in study.rates]
    columns = {name_of(each): each.key for each in events}
    counted = [
        columns[each.name]
        for each in study.constraints
        if each.name in columns and isinstance(each.figure, str) and measure(each.figure).always
    ]
    observed_s = min(sum(each.duration_s for each in metrics.results(part)) for part in by_condition(row.found))
    provoked = any(fault.kind != "crash" for each in metrics.results(row.found) for fault in each.faults)
    if not counted or not observed_s or provoked:  # an event that a fault provokes has no rate per hour
        return []
    most = number_text(at_most(observed_s / 3600))
    names = in_a_list([*map(axis_title, counted)])
    return [f"Its trials cover {seconds_text(observed_s)}, which cannot rule out up to {most} {names} per hour."]


def _own_bounds(study: Study) -> list[str]:
    """Return the constraints of a script that apply beside the user's goal, who may not know of them."""
    given = {name_of(each) for each in study.bounds}
    own = [f"'{each.name}'" for each in study.constraints if each.name not in given]
    return [f"Beside your goal, the script rules out {in_a_list(own)}."] * bool(own and study.want)


def _enough(tolerated: float) -> int:
    """The fewest trials without a break whose Wilson interval lies within the tolerated share."""
    return math.ceil(NormalDist().inv_cdf((1 + LEVEL) / 2) ** 2 * (1 - tolerated) / tolerated)


def _how(kept: Kept) -> str:
    if kept.pooled:
        return f"over {plural(kept.trials, 'trial')} together"
    return "by calculation" if kept.computed else f"in {kept.broken} of {plural(kept.trials, 'trial')}"


def ruled_out_by(each: Finalist, labels: Mapping[str, str]) -> list[str]:
    """The constraints that a finalist broke, each with its count of trials, and its bad outcomes."""
    broken = [
        labels.get(name, name) + f" {_how(kept)}" * (not kept.computed and not kept.pooled)
        for name, kept in each.constraints.items()
        if kept.word in ("broken", "unlikely")
    ]
    return [*broken, *(_NO_OUTCOMES.get(name) or outcome_noun(name) for name in each.aside)]


def _faults(row: Again, each: Finalist, study: Study) -> list[str]:
    """What ruled a finalist out, each as a phrase that follows its name."""
    unfit = {
        bound.name: " (its latency omits an outage or an overload)"
        for bound in study.constraints
        if bound.figure in LATENCIES and any(overloaded(one) or stalled(one) for one in metrics.results(row.found))
    }
    parts, labels = by_condition(row.found), labels_of(study)
    where = {
        bound.name: under(study, [part for part in parts if excess(part, bound) > 0]) for bound in study.constraints
    }
    unresolved = open_constraints(row.found, study)
    said = [
        f"had {labels.get(name, name)} {_how(kept)}{unfit.get(name, '')}{where.get(name, '')}"
        if kept.trials
        else f"may have {labels.get(name, name)}, which no trial measured{where.get(name, '')}"
        for name, kept in each.constraints.items()
        if kept.word in ("broken", "unlikely", "unknown") and name not in unresolved
    ]
    said += [f"may have {labels.get(name, name)}, which these trials cannot tell" for name in unresolved]
    said += [_NO_OUTCOMES.get(name) or _outcome(name, row, study) for name in each.aside]
    return said + [f"had no trial that measured {o.title}" for o in study.objectives if not each.objectives[o.name].n]


def _outcome(name: str, row: Again, study: Study) -> str:
    """What a finalist with a bad outcome did, and under which conditions."""
    parts = [part for part in by_condition(row.every) if metrics.outcomes(part, study).get(name)]
    group = Group(row.point, "", tuple(metrics.results(parts[0]))) if parts else row.group
    return outcome_text(name, group) + under(study, parts)


def all_void(rows: Sequence[Again]) -> list[str]:
    """If no trial counts, a sentence with the reason; else nothing."""
    trials = [each for row in rows for each in row.found]
    if not trials or any(each.counts or each.verdict == "invalid" for each in trials):
        return []
    reason = (trials[0].error or trials[0].reason or "no reason was stored").partition("\n")[0].rstrip(".")
    what = "failed" if all(each.error for each in trials) else "were void"
    return [f"Nothing can be recommended, because all trials {what}: {reason}."]


def _none(contest: Contest, found: Sequence[Finalist]) -> tuple[str, ...]:
    study = contest.study
    lines = ["No candidate meets the constraints." if study.constraints else "Every candidate is ruled out."]
    if contest.standing.futile:
        lines = ["Undecided: no candidate is shown to meet the constraints."]
    elif contest.standing.form == UNDECIDED:
        lines = ["Undecided: every candidate is ruled out so far, but more trials may clear one."]
    for row, each in zip(contest.rows, found, strict=True):
        lines.append(_sentence(f"{_named(each)} {in_a_list(_faults(row, each, study)) or 'had too few results'}"))
    return (*lines, *_own_bounds(study))


def _sentence(text: str) -> str:
    """A setting in a system's own keys keeps its case."""
    return f"{text if '=' in text.partition(' ')[0] else text[:1].upper() + text[1:]}."


def caveats(contest: Contest, found: Sequence[Finalist], best: Finalist) -> list[str]:
    """What was the matter with a finalist that is better than the recommended one, and with the recommended one."""
    study, rows = contest.study, contest.rows
    own = found.index(best)
    said = []
    # The sentence on the longer trials already names the rate that did not hold.
    out = [at for at, each in enumerate(found) if rows[at].held is not False and ruled_out_by(each, {})]
    out = [at for at in out if found[at] is not baseline(found, best)]  # the gain over it has its own sentence
    out = [at for at in out if study.command or found[at].aside]  # the table shows what a script's constraints cost
    for column, objective in enumerate(study.objectives):
        costs = [cost(each[column], objective.maximise) for each in contest.estimates]
        if ahead := [at for at in out if exceeds(costs[own], costs[at])]:
            at = min(ahead, key=costs.__getitem__)
            merit = f"{objective.title} ({value_text(found[at].objectives[objective.name], objective.unit)})"
            faults = in_a_list(_faults(rows[at], found[at], study)[:2])
            shown = not isinstance(objective.figure, Searched) and apart(rows[at], rows[own], objective, 1)
            better = f"does better on {merit}, but " * shown
            said.append(_sentence(f"{_named(found[at])} {better}{faults}"))
            break
    has = metrics.outcomes(rows[own].every, study)
    if shared := [_outcome(name, rows[own], study) for name in has if has[name] and name not in HARMS]:
        said.append(f"The recommended setting {in_a_list(shared)}, which no other finalist avoided.")
    return said


# --- beside the defaults --------------------------------------------------------------------------------------------


def baseline(found: Sequence[Finalist], best: Finalist) -> Finalist | None:
    """What the user would run without the study: the present setting, or the one default that applies."""
    protocol = best.point.get("protocol")
    defaults = [each for each in found if each.default]
    own = [each for each in defaults if each.name == YOURS]
    own = own or [each for each in defaults if each.point.get("protocol") == protocol]
    return own[0] if len(own) == 1 else None


def gain(contest: Contest, found: Sequence[Finalist], best: Finalist, comparisons: Sequence[Comparison]) -> list[str]:
    """What the recommended setting gains or loses against the :func:`baseline`, unless it is that one."""
    default, study = baseline(found, best), contest.study
    if default is None or default is best:
        return []
    compared = next(each for each in comparisons if each.default == default.name)
    parts = []
    for objective in _measured(study):
        ours, theirs = (value_text(each.objectives[objective.name], objective.unit) for each in (best, default))
        ratio = compared.ratios[objective.name]
        if not compared.told_apart[objective.name]:
            parts.append(f"there is no clear difference in {objective.title} ({ours} against {theirs})")
        elif not ratio:
            parts.append(f"{objective.title} is {ours} instead of {theirs}")
        else:
            change = f"{abs(1 / ratio - 1):.0%} {'lower' if ratio > 1 else 'higher'}"
            change = change if ratio > 0.5 else f"{1 / ratio:.1f} times as high"
            parts.append(f"{objective.title} is {change} ({ours} instead of {theirs})")
    faults = in_a_list(_faults(contest.rows[found.index(default)], default, study))
    if not parts:
        return [_sentence(f"{_named(default)} {faults or 'meets your bounds too'}")]
    ruled_out = f" That setting {faults}." if faults else ""
    return [f"Compared with {shown_name(default.name)} ({default.settings}), {', and '.join(parts)}.{ruled_out}"]


def compare(
    rows: Sequence[Again],
    found: Sequence[Finalist],
    best: Finalist | None,
    study: Study,
    judged: Judgement | None = None,
) -> list[Comparison]:
    """The recommended candidate beside each default. A difference that was already ``judged`` needs no second test."""
    if best is None:
        return []
    mine = next(row for row in rows if row.name == best.name)
    theirs = [(row, each) for row, each in zip(rows, found, strict=True) if each.default and each.name != best.name]
    # Unless it is shown to be the best, each of those it was chosen from was a chance to look better by luck.
    chances = 1 if judged and judged.form == DECIDED else sum(each.feasible for each in found)
    comparisons = len(theirs) * len(study.objectives) * chances
    listed = []
    for row, each in theirs:
        ratios: dict[str, float | None] = {}
        told: dict[str, bool] = {}
        proven = [one.metric for one in judged.differences] if judged and judged.rival == row.point else []
        parts = []
        for objective in study.objectives:
            a, b = each.objectives[objective.name], best.objectives[objective.name]
            exact = all(math.isfinite(one.number) and not one.at_most for one in (a, b))
            ratio = a.number / b.number if exact and b.number > 0 else None
            ratios[objective.name] = ratio
            told[objective.name] = objective.name in proven or apart(row, mine, objective, comparisons)
            parts.append(_part(objective, a, ratio, told[objective.name]))
        if each.harmful:
            parts.append(harm_in(each.harmful, each.trials, each.harm))
        if faults := _faults(row, each, study):
            parts.append(f"it {in_a_list(faults)}, so it is ruled out")
        if each.passed_over:
            parts.append("it was passed over, because the trials leave a constraint in doubt")
        text = f"{shown_name(each.name)} ({each.settings}): {'; '.join(parts)}."
        listed.append(Comparison(default=each.name, ratios=ratios, told_apart=told, text=text))
    return listed


def _part(objective: Objective, found: Estimate, ratio: float | None, told: bool) -> str:
    text = f"{objective.title} {value_text(found, objective.unit)}{' what was observed' * math.isinf(found.number)}"
    if not told:
        return f"{text}, no significant difference"
    if ratio is None:
        return text
    times = f"{ratio:.1f} times" if ratio >= 2 else f"{ratio:.2f} times"
    return f"{text}, {times} that of the recommended setting"


def details(found: Sequence[Finalist], study: Study) -> tuple[str, ...]:
    """What the answer rests on, with what luck the search had."""
    counts = [each.trials // (len(study.across) or 1) for each in found] or [0]
    trials = min(counts)
    seeds = f"{trials}" + f" to {max(counts)}" * (max(counts) > trials)
    listed = [
        f"{len(found)} finalists and defaults were measured again on {seeds} seeds that the search had not seen; "
        f"brackets give the {interval_name(trials)} over trials, not corrected for selection: "
        "part of the winner's lead may be chance."
    ]
    for objective in _measured(study):
        rose = [
            each.objectives[objective.name].number / float(value)
            for each in found
            if not each.default
            and each.searched is not None
            and isinstance(value := each.searched[objective.name], (int, float))
            and value > 0
            and math.isfinite(each.objectives[objective.name].number)
        ]
        if rose:
            listed.append(
                f"On fresh seeds the finalists' {objective.title} ({objective.statistic}) was "
                f"{float(np.median(rose)):.2f} times what the search had seen of them (median over finalists)."
            )
    return tuple(listed)
