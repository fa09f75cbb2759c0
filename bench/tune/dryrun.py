"""``bench tune --dry-run``: the plan of a study in words."""

from __future__ import annotations

from ..results.grid import show
from ..spec.study_options import TuneOptions
from ..sweep.race import BUDGET_S
from ..units import plural
from . import promised
from .budget import fresh_trials
from .conditions import condition_text
from .declarations import Choice, Range, scale_of
from .described import settled_by
from .estimate import told
from .options import check, resolve, unused_settings
from .runtimes import corners
from .study import LONG_S, YOURS, Study, shown_name
from .sustained import rate_parameter

MOST_LISTED = 12


def _within(name: str, range_: Range) -> str:
    """Where a parameter may lie, in words."""
    if isinstance(range_, Choice) and len(range_.values) > MOST_LISTED and (scale := scale_of(range_)):
        return f"{len(range_.values):,} values from {show(name, scale.low)} to {show(name, scale.high)}"
    if isinstance(range_, Choice):
        return ", ".join(show(name, value) for value in range_.values)
    return f"{show(name, range_.low)} to {show(name, range_.high)}{', on a logarithmic scale' * range_.log}"


def dry_run(study: Study, options: TuneOptions) -> None:
    """Print what would be tried, and about how much that is."""
    study, options = settled_by(study, options)
    study = resolve(study, options)
    check(study)
    points = study.points
    total = study.candidates if points is None else len(points)
    for name, value in study.parameters.items():
        print(f"{name}: {_within(name, value)}")
    if study.want:
        print(f"goal: {study.want}")
    elif study.command:
        print(f"goal: the best {' and '.join(each.title for each in study.objectives)} (--want changes it)")
    used = [f"{name} {value}" for name, value in study.settings.items() if name not in unused_settings(study)]
    print(f"settings: {', '.join(used) or study.command or 'none'}")
    for condition in study.across:
        print(f"condition: {condition_text(condition)}")
    for default in study.defaults:
        outside = "" if study.inside(default.point) else " (outside the ranges, so it is measured but not searched)"
        name = "default " * (not study.command and default.name != YOURS) + shown_name(default.name)
        print(f"{name}: {study.described(default.point)}{outside}")
    for line in (*study.stated, *promised.told(study)):
        print(line)
    if study.command:
        from ..subject import subject_of

        point = next(iter(study.under_each((points or corners(study))[0])))
        trial = study.build(point, 1)
        if lines := subject_of(trial.protocol).commands(trial):
            print(f"commands of {study.described(point)}:", *lines, sep="\n  ")
    if study.runtime == "ray":
        where = "the Ray cluster" if options.address else "this machine"
        print(f"live trials on {where}, {'one at a time' if options.jobs == 1 else 'side by side where CPUs allow'}")
    again = fresh_trials(study)
    how = "all there are" if points is not None else study.sampler
    seeds = f"{study.looks[0]} to " * (len(study.looks) > 1) + plural(study.looks[-1], "seed")
    times = len(study.across) or 1
    each = "each" + f" under {plural(times, 'condition')}" * bool(study.across)
    most = f"{'at most ' * (len(study.looks) > 1)}{plural(total * study.looks[-1] * times, 'trial')}"
    fresh = f"{again * times:,} on fresh seeds"
    fresh = f"{'up to ' * (not study.fitted)}{fresh}, or more if a finalist fails"
    print(f"{plural(total, 'candidate')} ({how}), {seeds} {each}: {most}, then {fresh}")
    if study.fitted and study.constraints:
        print(f"up to {study.most_candidates} candidates if noise calls for a wide margin")
    print(told(study, total, again, options.jobs))
    if options.decide:
        print(f"then the finalists race, until {options.budget_s or BUDGET_S:g} s have passed in all")
    if rate_parameter(study):
        print(f"then a few trials of {LONG_S[0]} to {LONG_S[1]} s check that the recommended rate holds")
