"""The duration, rate and keys of a sweep: those of its baseline, those of its folder, or else derived anew."""

from collections.abc import Iterator, Sequence
from contextlib import suppress
from typing import TYPE_CHECKING

from msgspec.structs import replace

from ..errors import UsageError
from ..faults.notation import format_fault
from ..results.grid import Cell
from ..results.spelling import identity
from ..results.store import RunFolder
from ..spec.deriving import kept
from ..spec.fault_axes import FaultAxes
from ..spec.needs import needs_of, stated_faults
from ..spec.sharing import Shared, outlasting, shared_by
from ..spec.sweep_options import Options
from ..summary.aim import aim_of
from ..trial import Trial
from ..trial.capacity import MAX, RATE
from ..trial.derived import Derived, derived_text
from ..units import listed

if TYPE_CHECKING:
    from .api import Sweep


def shared_by_cells(sweep: Sweep, options: Options, plain: Sequence[Cell], faults: FaultAxes) -> Shared:
    """What the cells of a run have in common. ``plain`` are those cells before ``faults`` are added."""
    metrics = [(sweep.metric, None), *((each.metric, each.at_most) for each in sweep.thresholds)]
    aim, trials = aim_of(options.want or sweep.want, metrics), list(_stand_ins(plain, faults))
    shown = [(name.strip(), None) for each in (*sweep.show, *options.show) for name in each.split(",")]
    with suppress(UsageError):  # a script's own metric may have the name of a combination without meaning
        aim = aim._replace(growth=aim.growth or aim_of("", shown).growth)
    if any(cell.point.get(RATE) == MAX for cell in plain):
        aim = aim._replace(throughput=True)
    of_baseline = options.derived or Derived()
    live = bool(options.live) and not options.finalists  # finalists must not change the simulated trials
    if _goes_beyond_baseline(options, plain, faults, trials):
        of_baseline = kept(of_baseline, shared_by(trials, aim, live=live).values, aim)
    shared = shared_by(trials, aim, of_baseline, live=live)
    if not (stored := _stored(options)).values():
        return shared
    fixed = Derived.of(kept(stored, shared.values, aim).values(), of_baseline.values())
    return shared_by(trials, aim, fixed, live=live)


def changes(options: Options, derived: Derived) -> list[str]:
    """A sentence each if the cells cannot have the values of a resumed folder, or those of the baseline."""
    sources = (
        (_stored(options), "the stored trials run again"),
        (options.derived or Derived(), "their metrics are not compared with those of the baseline"),
    )
    return [f"These cells need {said}, so {so}." for before, so in sources if (said := _instead(before, derived))]


def recorded(options: Options, derived: Derived) -> Derived:
    """The values to store. They say whether the duration has been lengthened, so that this happens only once."""
    sources = (_stored(options), options.derived or Derived())
    longer = max((each.longer for each in sources if each.duration == derived.duration), default=1)
    return replace(derived, longer=longer)


def _instead(earlier: Derived, derived: Derived) -> str:
    before, now = earlier.values(), derived.values()
    names = [name for name in before if now.get(name, before[name]) != before[name]]
    said = [f"{derived_text(name, now[name])} instead of {derived_text(name, before[name])}" for name in names]
    return listed(said) if said else ""


def _goes_beyond_baseline(options: Options, plain: Sequence[Cell], faults: FaultAxes, trials: Sequence[Trial]) -> bool:
    """Whether there is a cell or a fault for which the baseline's values were not derived."""
    if options.baseline_covers is None:
        return False
    cells = {identity(cell.point | each) for cell in plain for each in faults.points}
    stated = {format_fault(fault) for trial in trials for fault in stated_faults(trial)}
    return not options.baseline_covers.issuperset([*cells, *stated])


def _stored(options: Options) -> Derived:
    before = None if options.out is None else RunFolder(options.out).description()
    return Derived() if before is None else before.derived


def _stand_ins(plain: Sequence[Cell], faults: FaultAxes) -> Iterator[Trial]:
    for trial in (each.template for each in plain):
        for point in faults.points:
            with suppress(UsageError):  # it is reported later, with the name of the cell
                if trial.derived_values:
                    needs_of(trial)
                yield outlasting(trial, faults.at(point))
