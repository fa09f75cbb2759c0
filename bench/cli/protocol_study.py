"""The study of ``bench tune PROTOCOL NAME=LOW..HIGH``: an ordinary study, built from the command line."""

from __future__ import annotations

import functools
import math
import shlex
from collections.abc import Mapping, Sequence
from dataclasses import replace
from itertools import product
from typing import Any

from .. import limits
from ..errors import UsageError
from ..faults.notation import parse_repeated
from ..faults.placeholders import FAULT, fills, placeholders, typed_axis
from ..faults.spec import length_of
from ..results.grid import UNUSED, axis_title, resolve
from ..run import prepare
from ..subject import subject_of
from ..summary.metrics import LONGEST_OUTAGE, column_of
from ..trial import Trial
from ..trial.capacity import MAX, RATE
from ..trial.claims import stated
from ..trial.params import parse_param
from ..tune import metrics
from ..tune.runtimes import corners, sized_for_live
from ..tune.study import Choice, Default, Objective, Point, Range, Real, Sampler, Study, Whole
from ..units import UnitMissing, seconds
from .axes import PROTOCOL, TIMES, Subject, assignments, split
from .build import duration_of
from .trial_options import arguments

NODES = "nodes"
WIDE = 5
"""A range whose ends differ by this factor or more is searched on a logarithmic scale."""
LOAD_S, RANDOM_FAULTS_S, RECOVERY_S = 2.0, 5.0, 1.5
"""The default load: without faults, with random or preset ones, and after the last fault that was written out."""
MOST_FITTED = 4
"""The sampler ``fit`` is the default for up to so many numeric ranges. It has not been tested with more."""
CHEAP, MORE_SEEDS = 3_000, 60
"""If no simulated trial has more requests times nodes than the first number, a goal is confirmed on the second."""


def study_of(
    typed: Sequence[str],
    protocols: Sequence[str],
    values: Sequence[str],
    options: Mapping[str, Any],
    runtime: str,
    goal: bool = False,
    across: Sequence[str] = (),
    sampler: Sampler | None = None,
) -> Study:
    """The study of some protocols or real systems.

    Args:
        typed: their names or files, as they were given.
        protocols: their names.
        values: each is ``NAME=LOW..HIGH``, ``NAME=A,B,C`` or ``NAME=VALUE``.
        options: those of ``bench run`` that were given.
        runtime: ``ray`` or ``sim``.
        goal: the user gave ``--want``.
        across: each is ``NAME=A,B``, the values of a condition.
        sampler: None chooses one by the ranges.

    Raises:
        UsageError: a name or a value is invalid, or nothing varies.
    """
    texts = assignments(values)
    if any(MAX in split(each.get(RATE, "").replace("..", ",")) for each in (texts, assignments(across))):
        raise UsageError(
            "rate=max is for sweeps: to search for the highest rate in a study, write rate=LOW..HIGH, "
            "as in rate=100..10000"
        )
    subject, conditions = _conditions(Subject(tuple(protocols), options, runtime), assignments(across), texts)
    everywhere = conditions or [{}]
    faults = [text for each in (subject.faults.points if subject.faults else [{}]) for text in subject.faults_at(each)]
    if not {"duration", "duration_s"} & {*texts, *everywhere[0]}:
        subject = replace(subject, options={"duration": f"{_duration_s({**options, 'fault': faults}):g}s", **options})
    ranges, fixed = _axes(subject, texts)

    def trial(**point: Any) -> Trial:
        return subject.trial(**fixed, **point)

    def shown(**point: Any) -> Point:
        protocol = point.get(PROTOCOL, protocols[0])
        return {name: point[name] for name in ranges if subject.applies(name, protocol)}

    @functools.cache
    def admits(**point: Any) -> bool:
        try:
            prepare(trial(**point))
        except UsageError:
            return False
        return True

    single = [name for name, value in (fixed | _lowest(ranges)).items() if isinstance(value, int | float)]
    varied = " and ".join(axis_title(name) for name in ranges if name != PROTOCOL)
    who = " or ".join(protocols)
    flags = [word for each in across for word in ("--across", each)]
    varies = any(map(subject.varies_faults, everywhere[0]))
    numeric = sum(not isinstance(each, Choice) for each in ranges.values())
    withstood = [name for name in ranges if subject.varies_faults(name)]
    question = f"Which setting of {varied} is best for {who}?" if varied else f"Which is best: {who}?"
    if withstood:
        question = f"How much {' and '.join(map(axis_title, withstood))} does {who} withstand?"
    told = [f"Every trial had the fault '{each}'." for each in options.get("fault", ()) if varies or withstood]
    study = Study(
        name="-".join(["tune", *protocols]),
        question=question,
        parameters=ranges,
        objectives=_objectives({**options, **fixed, **everywhere[0], "fault": faults}),
        trial=trial,
        shown=shown,
        admits=admits if len(ranges) > 1 else None,
        candidates=36,
        looks=(3, 6),
        confirm=20,
        finalists=4,
        runtime=runtime,
        stated=[*(sentence for name in single for sentence in subject.lower_end(name)), *subject.reach(texts), *told],
        command=shlex.join([*typed, *values, *arguments(dict(subject.options)), *flags]),
        across=conditions,
        sampler=sampler or ("fit" if 0 < numeric <= MOST_FITTED else "tpe"),
        placeholders=withstood,
    )
    study.validate()
    for protocol in protocols:
        if not any(point.get(PROTOCOL, protocol) == protocol for point in corners(study)):
            for point in study.under_each(_lowest(ranges) | {PROTOCOL: protocol}):
                prepare(trial(**point))  # raises the reason
    defaults = _defaults(subject, ranges, fixed | everywhere[0])
    defaults = [each for each in defaults if all(admits(**point) for point in study.under_each(each.point))]
    extremes = [trial(**point) for corner in corners(study) for point in study.under_each(corner) if admits(**point)]
    _check_faults_end(study)
    assumed = dict.fromkeys(text for each in extremes for text in stated(each, subject_of(each.protocol).family))
    notes = subject.notes(dict.fromkeys(texts, ()))
    study = replace(
        study, defaults=defaults, stated=(*study.stated, *_placeholders(subject, study, defaults), *notes, *assumed)
    )
    if runtime == "ray":
        # A compromise has a finalist for each objective too, so each of them gets fewer trials.
        return sized_for_live(study if goal or len(study.objectives) == 1 else replace(study, confirm=5))
    study = replace(study, generation=2) if study.fitted else study
    return replace(study, confirm=MORE_SEEDS) if goal and all(map(_cheap, extremes)) else study


def _conditions(subject: Subject, across: Mapping[str, str], others: Mapping[str, str]) -> tuple[Subject, list[Point]]:
    """The subject with the axes of its faults, and every combination of ``--across``.

    Args:
        subject: with the options that were given.
        across: name -> its values, as they were typed.
        others: likewise, of the names that are searched or fixed.
    """
    names = placeholders([*subject.options.get("fault", ()), across.get(FAULT, "")])
    searched = {}
    for name, text in others.items():
        if name in across:
            raise UsageError(f"{name} is given twice: leave out {name}= or --across {name}=")
        if name == FAULT or fills(name, names):
            if name in {*subject.parameters, *subject.varied}:
                raise UsageError(f"{name} is both a setting and a placeholder: call the placeholder {{fault_{name}}}")
            if name == FAULT or len(ends := _values_or_ends(text)) < 2:
                raise UsageError(f"{name} varies a fault, which nobody can choose: write --across {name}=VALUE,VALUE")
            searched[name] = ",".join(ends)
    subject = subject.with_fault_axes({**across, **searched}, "--across ")
    axes: dict[str, list[Any]] = {}
    for name, text in across.items():
        if not subject.varies_faults(name):
            values = [subject.value(name, each) for each in split(text)]
            if UNUSED in values:
                raise UsageError(f"--across {name}={text} has an empty value: remove the extra comma")
            stored, times = typed_axis(name, values)
            axes |= {stored: times} if name in TIMES and stored != name and stored in subject.varied else {name: values}
    faults: list[Point] = []
    for point in subject.faults.points if subject.faults else [{}]:
        if (own := {name: value for name, value in point.items() if not fills(name, searched)}) not in faults:
            faults.append(own)
    limits.CELLS.check_total(len(faults) * math.prod(map(len, axes.values())), "the combinations of --across")
    combinations = [dict(zip(axes, each, strict=True)) for each in product(*resolve(axes).values())]
    return subject, [fault | each for fault in faults for each in combinations] if across else []


def _check_faults_end(study: Study) -> None:
    """Raise :class:`UsageError` if the load would cut a searched fault short. Any length would then be withstood."""
    assert study.trial is not None
    for name, corner in product(study.placeholders, corners(study)):
        each = study.parameters[name]
        values = each.values if isinstance(each, Choice) else (each.low, each.high)
        for point in study.under_each(corner):
            trials = [study.trial(**point | {name: value}) for value in values]
            ends = [{fault.at + length_of(fault) for fault in trial.faults} for trial in trials]
            last = max(ends[0].union(*ends) - ends[0].intersection(*ends), default=0)
            if last >= trials[0].duration:
                raise UsageError(
                    f"with the range of {axis_title(name)}, a fault lasts until {seconds(last):g}s, but the load ends "
                    f"at {seconds(trials[0].duration):g}s: narrow the range, or leave out --duration"
                )


def _values_or_ends(text: str) -> list[str]:
    values = split(text)
    return values if len(values) > 1 else text.split("..", 1)


def _fault_range(name: str, text: str) -> dict[str, Range]:
    """What a placeholder is searched over, by the name under which it is stored."""
    stored, values = typed_axis(name, _values_or_ends(text))
    if len(split(text)) > 1:
        return {stored: Choice(tuple(values))}
    if any(isinstance(each, str) for each in values):
        raise UsageError(f"{name}={text} is not a range of two numbers or two times, such as {name}=100ms..2s")
    low, high = map(float, values)
    return {stored: Real(low, high, log=_is_wide(low, high))}


def _is_wide(low: float, high: float) -> bool:
    return low > 0 and high >= WIDE * low


def _cheap(trial: Trial) -> bool:
    """Judged by the size of a trial, because a simulated result must not depend on the machine's speed."""
    rate = trial.workload.rate
    return rate is not None and rate * seconds(trial.duration) * trial.nodes <= CHEAP


def _duration_s(options: Mapping[str, Any]) -> float:
    """A study needs dozens of trials, so they are shorter than that of ``bench run``."""
    least = RANDOM_FAULTS_S if options.get("nemesis") or options.get("faults") else LOAD_S
    warmup = seconds(duration_of(options["warmup"], "--warmup")) if options.get("warmup") else 0.0
    faults = map(parse_repeated, options.get("fault", ()))
    ends = [(until or fault.at + (every or 0)) + length_of(fault) for fault, every, until in faults]
    return max([warmup + least, *(seconds(end) + RECOVERY_S for end in ends)])


def _axes(subject: Subject, texts: Mapping[str, str]) -> tuple[dict[str, Range], Point]:
    """What is searched, and what is fixed."""
    ranges: dict[str, Range] = {PROTOCOL: Choice(subject.protocols)} if len(subject.protocols) > 1 else {}
    fixed: Point = {}
    for name, text in texts.items():
        values = split(text)
        if subject.varies_faults(name):
            ranges |= _fault_range(name, text)
        elif len(values) > 1:
            ranges[name] = Choice(tuple(dict.fromkeys(subject.value(name, each) for each in values)))
        elif ".." in text and not {"(", "/"} & set(text):  # a distribution or a path may have dots too
            numeric = f"{name}_s" if subject.varied.get(name) in TIMES and not name.endswith("_s") else name
            if numeric != name:
                _check_units(subject, name, text)
            ranges[numeric] = _range(subject, numeric, text)
        else:
            fixed[name] = subject.value(name, text)
    if not ranges:
        raise UsageError(
            "there is nothing to search: give NAME=LOW..HIGH or NAME=A,B,C, as in nodes=3,5. "
            f"The parameters are {', '.join(subject.parameters) or 'none'}"
        )
    return ranges, fixed


def _check_units(subject: Subject, name: str, text: str) -> None:
    """Refuse an end of a range that lacks a unit which ``bench run`` asks for. Other errors are reported later."""
    for end in text.split("..", 1):
        try:
            subject.trial(**{name: subject.value(name, end.strip())})
        except UnitMissing:
            raise
        except UsageError:
            continue


def _range(subject: Subject, name: str, text: str) -> Range:
    low, high = (subject.value(name, end.strip()) for end in text.split("..", 1))
    if all(isinstance(end, str) and end.isdecimal() for end in (low, high)):  # a quorum is a number or a name
        low, high = int(low), int(high)
    if not {type(low), type(high)} <= {int, float}:
        raise UsageError(f"{name}={text} is not a range of two numbers: write {name}=LOW..HIGH or {name}=A,B,C")
    kind = Whole if isinstance(low, int) and isinstance(high, int) else Real
    return kind(low, high, log=_is_wide(low, high))


def _lowest(ranges: Mapping[str, Range]) -> Point:
    return {name: each.values[0] if isinstance(each, Choice) else each.low for name, each in ranges.items()}


def _objectives(given: Mapping[str, Any]) -> list[Objective]:
    """What counts unless ``--want`` says otherwise. At a fixed rate, throughput cannot tell candidates apart."""
    if any(given.get(name) for name in ("fault", "faults", "nemesis")):
        names = ["outage", "p99"]
    else:
        names = ["p99"] if given.get("rate") else ["throughput", "p99"]
    return [metrics.objective(LONGEST_OUTAGE if name == "outage" else column_of(name), name) for name in names]


def _defaults(subject: Subject, ranges: Mapping[str, Range], others: Point) -> list[Default]:
    """The default of each protocol, if only its parameters and nodes are searched: it has none for load or network."""
    names = [name for name in ranges if name != PROTOCOL]
    if not names or any(name not in (*subject.parameters, NODES) for name in names):
        return []
    found = []
    for protocol in subject.protocols:
        point = _lowest(ranges) | ({PROTOCOL: protocol} if PROTOCOL in ranges else {})
        for name in names:
            if name not in subject.parameters:
                point[name] = _default_nodes(subject, others | {PROTOCOL: protocol} if PROTOCOL in ranges else others)
            elif subject.applies(name, protocol):
                text = f"{name}={subject.parameters[name][protocol].default}"
                value = parse_param(subject_of(protocol).family, text)[1]
                point[name] = value[0] if isinstance(value, tuple) and not isinstance(point[name], tuple) else value
        found.append(Default(f"{protocol}'s default", point))
    return found


def _placeholders(subject: Subject, study: Study, defaults: Sequence[Default]) -> list[str]:
    """The help of each parameter whose default is 0 or none, which mostly stands for a value that is derived."""
    said = {}
    for default in defaults:
        protocol = default.point.get(PROTOCOL, subject.protocols[0])
        for name, value in default.point.items():
            parameter = subject.parameters.get(name, {}).get(protocol)
            if parameter is not None and not value and not study.inside(_lowest(study.parameters) | {name: value}):
                said[name] = f"The default of {name} is {parameter.default}: {parameter.doc.rstrip('.')}."
    return list(said.values())


def _default_nodes(subject: Subject, point: Point) -> int:
    try:
        return subject.trial(**point).nodes
    except UsageError:  # the fixed values need more nodes, so the study will not admit this default either
        return Trial(protocol="").nodes
