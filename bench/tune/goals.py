"""What the user says counts: ``--want "needless_elections <= 1/month, then outage"``.

Bounds come first, on what should be rare (so many a month, or in so many reads) or on an objective (``outage <= 2s``);
then what is to be best, the first named first. Everything else about the study stays. It may also be said as a person
would: ``no needless election in a month, then the shortest outage``, ``at most one stale read in 1,000``.
"""

from __future__ import annotations

import math
import re
from collections.abc import Mapping
from dataclasses import dataclass, replace
from typing import Any

from ..errors import UsageError, unknown_name
from ..report.model import number_text
from ..stats.rare import Lengths, longer
from ..units import format_duration, parse_duration, seconds
from . import metrics
from .study import Constraint, Objective, Rate, Study

MONTH, SHARE, NONE = "month", "share", "no "
PERIODS = {"hour": 1 / 720, "day": 1 / 30, "week": 7 / 30, MONTH: 1.0, "year": 365 / 30}
"""In months of 30 days."""
_BETWEEN = re.compile(r",(?!\d{3}\b)|\bthen\b")
_BOUND = re.compile(r"(?P<name>[^<>=≤≥]*?)\s*(?P<sign><=|>=|[<>=≤≥])\s*(?P<value>.*)")
_SAID = re.compile(
    r"(?:(?P<no>no)|at most (?P<events>one|[\d.]+)) (?P<name>.+?) (?:in|per|a|an) (?:an? )?(?P<of>[\w,.]+)",
    re.IGNORECASE,
)
_BEST = re.compile(r"(?:the )?(?:shortest|least|lowest|fewest|smallest|highest|best) ", re.IGNORECASE)
WIDER = 1.25
"""Of a bound on an objective: the next weaker one is so many times it."""
RARELY = 0.05
"""Events in a time in which there should be none: nineteen times of twenty there is none."""
_SHARE = re.compile(r"(?P<events>[\d.,]+(?:e-?\d+)?)\s*(?:%|(?:/|in)\s*(?P<of>[\w,.]+))?")


@dataclass(frozen=True)
class Bound:
    """One bound of a wish.

    Attributes:
        key: of a rate or an objective.
        limit: a month, a share of all, or in an objective's unit.
        text: both, as they may be written.
        unit: the time in which events are counted, ``share``, or an objective's.
        more: it is a lower bound.
    """

    key: str
    limit: float
    text: str
    unit: str
    more: bool = False


@dataclass(frozen=True)
class Wish:
    """A wish as it was understood."""

    bounds: tuple[Bound, ...]
    order: tuple[str, ...]


def key_of(objective: Objective) -> str:
    """What ``--want`` calls an objective."""
    return objective.key or _key(objective.name)


def _key(text: str) -> str:
    return re.sub(r"\W+", "_", text.strip().lower()).strip("_")


def parse(text: str, study: Study) -> Wish:
    """Read a wish.

    Raises:
        UsageError: it names nothing of this study, or a bound cannot be; what can be is said.
    """
    objectives = {key_of(each): each for each in study.objectives}
    bounds: list[Bound] = []
    order: list[str] = []
    for term in _BETWEEN.split(text):
        if not term.strip():
            continue
        match = _BOUND.fullmatch(_written(term.strip()))
        name = _key(match["name"] if match else _BEST.sub("", term.strip()))
        if match is None and name.removeprefix("no_").removesuffix("s") + "s" in study.rates:
            name = name.removeprefix("no_")  # "no needless elections", without in how long
        name = f"{name}s" if f"{name}s" in study.rates else name
        if name not in objectives and (match is None or name not in study.rates):
            if name in study.rates:
                raise UsageError(f"--want {name}: say how rare, as in {example(study.rates[name], name)}")
            raise unknown_name("name in --want", name, {*objectives, *(study.rates if match else ())})
        if match is None:
            order.append(name)
        elif name in study.rates:
            bounds.append(_rare(name, match["sign"], match["value"], study.rates[name]))
        else:
            bounds.append(_within(name, match["sign"], match["value"], objectives[name]))
    names = [*(each.key for each in bounds), "", *order]
    if not bounds and not order:
        raise UsageError(f"--want is empty: write your goal, as in {examples(study)}")
    for part in (names[: len(bounds)], order):
        if len(set(part)) < len(part):
            raise UsageError(f"--want {text!r} names {next(n for n in part if part.count(n) > 1)} twice")
    return Wish(tuple(bounds), tuple(order))


def _written(term: str) -> str:
    """``no X in a month`` as ``X <= 0/month``."""
    match = _SAID.fullmatch(term)
    if match is None:
        return term
    events = "0" if match["no"] else "1" if match["events"].lower() == "one" else match["events"]
    return f"{match['name']} <= {events}/{match['of']}"


def example(rate: Rate, key: str) -> str:
    """A bound on a rate, as it may be written."""
    return f"{key} <= 1/{MONTH if rate.per == MONTH else 1000}"


def examples(study: Study) -> str:
    """A wish of this study."""
    listed = [example(rate, key) for key, rate in list(study.rates.items())[:1]]
    return repr(", then ".join([*listed, key_of(study.objectives[0])]))


def _rare(key: str, sign: str, value: str, rate: Rate) -> Bound:
    """``1/month``, or a share as ``1/1000`` or ``0.1%``."""
    allowed = example(rate, key)
    match = _SHARE.fullmatch(value.strip())
    if sign not in ("<=", "<", "≤", "=") or match is None:
        raise UsageError(f"--want {key} {sign} {value}: write how rare it must be, as in {allowed}")
    try:
        events = float(match["events"].replace(",", ""))
        of = match["of"]
        if rate.per == MONTH:
            if of is None and events > 0:
                raise UsageError(f"--want {key} {sign} {value}: in which time? {', '.join(PERIODS)}, as in {allowed}")
            if of is not None and of not in PERIODS:
                raise unknown_name(f"time in --want {key}", of, PERIODS)
            of = of or MONTH
            if events == 0:
                return Bound(key, RARELY / PERIODS[of], f"{NONE}{key} in {'an' if of == 'hour' else 'a'} {of}", of)
            return Bound(key, events / PERIODS[of], f"{key} <= {_plain(events)}/{of}", of)
        limit = events / 100 if value.strip().endswith("%") else events / float((of or "1").replace(",", ""))
    except (ValueError, ZeroDivisionError):
        raise UsageError(f"--want {key} {sign} {value}: that is not a share, as in {allowed}") from None
    if not 0 <= limit < 1:
        raise UsageError(f"--want {key} {sign} {value} is out of range: a share of all below 1, as in {allowed}")
    return Bound(key, limit, f"{key} <= {_share(limit)}", SHARE)


def _within(key: str, sign: str, value: str, objective: Objective) -> Bound:
    """A bound on an objective, with its unit where it has one."""
    wanted = (">=", ">", "≥") if objective.maximise else ("<=", "<", "≤")
    said = f"--want {key} {sign} {value}"
    if sign not in wanted and not (objective.always and (sign, value) == ("=", "0")):
        better = "more" if objective.maximise else "less"
        raise UsageError(f"{said}: {better} is better, so write {key} {wanted[0]} ...")
    if objective.unit == "s":
        limit = seconds(parse_duration(value, f"--want {key}"))
        return Bound(key, limit, f"{key} {wanted[0]} {value.strip()}", "s", objective.maximise)
    try:
        limit = float(value.replace(",", "").removesuffix("%" * (not objective.unit))) / (100 if "%" in value else 1)
    except ValueError:
        limit = math.nan
    if not math.isfinite(limit):
        raise UsageError(f"{said}: write a number of {objective.unit or 'them'}")
    if objective.always and sign == "<":  # of whole numbers, "fewer than 1" is not "at most 1"
        limit = math.ceil(limit) - 1
    return Bound(key, limit, f"{key} {wanted[0]} {_plain(limit)}", objective.unit, objective.maximise)


def _plain(value: float) -> str:
    return f"{value:.12g}"


def _share(limit: float) -> str:
    return f"1/{_plain(round(1 / limit, 6))}" if limit else "0"


# --- a study with a wish --------------------------------------------------------------------------------------------


def wished(study: Study, text: str, stalls: Lengths | None) -> Study:
    """The study with what counts for the user.

    Args:
        study: with its settings.
        text: the wish; empty: none.
        stalls: that were measured; None: the setting ``stall_s`` is taken for the longest of a month.

    Raises:
        UsageError: the wish is none of this study.
    """
    if not text:
        return replace(study, stalls=stalls)
    declared = study.objectives
    study, terms = _with_metrics(study, text) if study.command else (study, text)
    wish = parse(terms, study)
    if stalls is None and "stall_s" in study.settings:
        stalls = Lengths.assuming(float(study.settings["stall_s"]))
    fit = replace(study, want=text, stalls=stalls, bounds=wish.bounds)
    added = [bounded(fit, bound) for bound in wish.bounds]
    if metrics.UNDETECTED not in fit.stated and any(each.figure is metrics.outage_at_most for each in added):
        fit = replace(fit, stated=(*fit.stated, metrics.UNDETECTED))
    gone = {study.rates[bound.key].instead for bound in wish.bounds if bound.key in study.rates}
    objectives = {key_of(each): each for each in study.objectives}
    return replace(
        fit,
        objectives=[objectives[key] for key in wish.order] or declared,
        constraints=[*(each for each in study.constraints if each.name not in gone), *added],
        watched=[each for each in study.constraints if each.name in gone],
    )


def _with_metrics(study: Study, text: str) -> tuple[Study, str]:
    """The study with an objective for each metric that the text names, and the text in the keys of these."""
    objectives: dict[str, Objective] = {}
    rates, terms = {}, []
    for term in filter(None, (_written(each.strip()) for each in _BETWEEN.split(text))):
        bound = _BOUND.fullmatch(f"{term.removeprefix(NONE)} <= 0" if term.startswith(NONE) else term)
        name = re.sub(r"[\s-]+", "_", (bound["name"] if bound else _BEST.sub("", term)).lower())
        column = metrics.column_of(name)
        key = objectives.setdefault(column, metrics.objective(column, _key(name))).key
        terms.append(f"{key} {bound['sign']} {bound['value']}" if bound else key)
        if bound and (rate := metrics.rate(column, bound["value"])):
            rates[key] = rate
    return replace(study, objectives=list(objectives.values()) or study.objectives, rates=rates), ", ".join(terms)


def bounded(study: Study, bound: Bound) -> Constraint:
    """The constraint that a bound is."""
    name, rate = name_of(bound), study.rates.get(bound.key)
    if rate is None:
        objective = next(each for each in study.objectives if key_of(each) == bound.key)
        most, least = (None, bound.limit) if objective.maximise else (bound.limit, None)
        beyond = objective.quantile if objective.maximise else 1 - objective.quantile
        # With the user's own load, an outage of 0 may only mean that requests were too rare to show it.
        strict = study.command and objective.figure == metrics.OUTAGE and bound.limit > 0
        figure = metrics.outage_at_most if strict else objective.figure
        return Constraint(name, figure, most, least, tolerated=0.0 if objective.always else beyond)
    if rate.rides_out is None:
        return Constraint(name, rate.figure or "", at_most=bound.limit, seen=rate.seen)

    def often(point: Mapping[str, Any]) -> float:
        longest_s = rides_out(study, rate, point)
        return longer(study.stalls or Lengths.assuming(0.0), longest_s).rate if longest_s > 0 else math.inf

    def at_worst(point: Mapping[str, Any]) -> float:
        longest_s = rides_out(study, rate, point)
        return longer(study.stalls or Lengths.assuming(0.0), longest_s).high if longest_s > 0 else math.inf

    return Constraint(name, "", at_most=bound.limit, computed=often, computed_high=at_worst)


def rides_out(study: Study, rate: Rate, point: Mapping[str, Any]) -> float:
    """The longest stall (s) that a candidate surely rides out."""
    return float(study.called(rate.rides_out, point)) if rate.rides_out is not None else math.inf


def weaker(bound: Bound) -> Bound:
    """The next weaker bound: ten times as many, or a quarter more; after none at all, one a month or a thousand."""
    if bound.unit in PERIODS:
        events = 1.0 if bound.text.startswith(NONE) else bound.limit * PERIODS[bound.unit] * 10
        text = f"{bound.key} <= {events:.3g}/{bound.unit}"
        return replace(bound, limit=events / PERIODS[bound.unit], text=text)
    if bound.unit == SHARE:
        limit = min(1.0, bound.limit * 10) or 0.001
        return replace(bound, limit=limit, text=f"{bound.key} <= {_share(limit)}")
    limit = bound.limit / WIDER if bound.more else bound.limit * WIDER or 1.0
    text = format_duration(round(limit, 3) * 1e9) if bound.unit == "s" else number_text(limit).removesuffix(".00")
    return replace(bound, limit=limit, text=f"{bound.key} {'>=' if bound.more else '<='} {text}")


def loosened(study: Study, bound: Bound) -> Study:
    """The study with one of its bounds replaced by the next weaker one, under the same name."""
    limit = weaker(bound).limit

    def loose(each: Constraint) -> Constraint:
        return replace(each, at_least=limit) if bound.more else replace(each, at_most=limit)

    listed = [loose(each) if each.name == name_of(bound) else each for each in study.constraints]
    return replace(study, constraints=listed)


def name_of(bound: Bound) -> str:
    """Of the constraint that a bound is: what must not be."""
    return f"a breach of {bound.text}"
