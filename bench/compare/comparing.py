"""The comparison of two runs: the verdicts of each cell, and each of its metrics (see :mod:`.changes`).

Holm's method corrects all tests together, so that equal runs raise a false alarm in at most a share ``alpha`` of the
comparisons, however many cells and metrics they have. What only one side has at all, such as a violation, a harm,
a failed trial or overload, is reported without a test.
"""

from collections.abc import Iterable, Mapping, Sequence
from typing import Literal

import msgspec
import numpy as np

from ..checkers import harm as harms
from ..errors import EXIT_THRESHOLD, EXIT_UNKNOWN, EXIT_VIOLATION, UsageError, worst_exit
from ..metrics.catalog import LONGEST_OUTAGE, OUTAGE
from ..metrics.sustained import overloaded
from ..metrics.terms import metrics_versions
from ..results.harmed import Harmed
from ..results.metric_names import expanded
from ..stats.significance import FEWEST
from ..summary.outcomes import OVERLOAD, outcomes_of
from ..support import display
from ..trial import promises
from ..trial.derived import derived_text
from ..units import plural
from .changes import Change, Pair
from .differences import Difference, differences
from .held_up import HeldUp, held_up
from .selection import METRICS, column_named, left_out, pairs_of, unlike_phases
from .sides import Side

ALPHA = 0.01
"""One false alarm in a hundred comparisons of equal runs: a guard that cries wolf is switched off."""


class OtherMachines(UsageError):
    """The two sides ran on different machines. This is the only refusal that ``--force`` overrides."""


class Verdicts(msgspec.Struct, frozen=True, kw_only=True):
    """What became of a cell's trials, before and after: violated, unknown, void, overloaded, failed; of how many.

    Attributes:
        before, after: counts; ``liveness``: those of the violated that violated liveness alone.
        word: ``worse`` if there are violations, failures, a harm or overload of the median trial where there were none,
            or more trials void or overloaded than luck explains (Fisher's exact test, within the same correction);
            ``better`` for the reverse; else ``none``.
        harm: (before, after), summed over the trials. ``harmful`` and ``unchecked`` among the counts are the trials
            that did harm, and those that are valid without a check of safety.
        new_harm: the harms that only the later side did, unless its goal allows them.
    """

    cell: str
    before: dict[str, int]
    after: dict[str, int]
    word: Literal["worse", "better", "none"]
    harm: tuple[harms.Harms, harms.Harms] = msgspec.field(default_factory=lambda: ({}, {}))
    new_harm: tuple[str, ...] = ()


class Comparison(msgspec.Struct, frozen=True, kw_only=True):
    """Everything that was compared.

    Attributes:
        before, after: names of the sides; ``codes``: what ran them.
        alpha: share of false alarms.
        tolerated: metric -> share by which it may get worse.
        verdicts: by cell; ``changes``: by cell and metric.
        missing: cells on one side only.
        notes: what a reader should know.
        differences: every way in which the trials of the two sides differ, other than their code and seeds.
        held_up: the trials that their machine held up long enough to change a compared metric.
        other_rules: the sides have different values of ``metrics_version``, so only their violations are compared.
        other_defaults: the derived values in which they differ, in words. Only their violations are compared then too.
    """

    before: str
    after: str
    codes: tuple[str, str]
    alpha: float
    tolerated: dict[str, float]
    verdicts: tuple[Verdicts, ...]
    changes: tuple[Change, ...]
    missing: tuple[str, ...] = ()
    notes: tuple[str, ...] = ()
    differences: tuple[Difference, ...] = ()
    held_up: tuple[HeldUp, ...] = ()
    other_rules: bool = False
    other_defaults: tuple[str, ...] = ()

    @property
    def same_conditions(self) -> bool:
        """Whether both sides had the same machines, load, network and faults. If not, nothing is an improvement."""
        return not any(each.condition for each in self.differences)

    @property
    def regressions(self) -> tuple[Change, ...]:
        """Changes for the worse beyond what is tolerated."""
        return tuple(each for each in self.changes if each.regression)

    @property
    def different(self) -> bool:
        """Whether anything changed, for better or worse."""
        words = [each.word for each in self.changes] + [each.word for each in self.verdicts]
        return any(word in ("better", "worse") for word in words)

    @property
    def undecided(self) -> tuple[Change, ...]:
        """The changes that keep it from passing although they are no regression; all, if none could be judged."""
        untested = (each.word == "untestable" and each.metric not in self.tolerated for each in self._varying)
        if all(untested):
            return self._varying
        return tuple(each for each in self.changes if each.undecided)

    @property
    def _varying(self) -> tuple[Change, ...]:
        """A metric that is the same on both sides without a test, such as no outage, says nothing about the others."""
        return tuple(
            each
            for each in self.changes
            if each.word != "none" or (each.delta is not None and min(each.trials) >= FEWEST)
        )

    @property
    def unmeasured(self) -> bool:
        """Whether no trial measured any metric, or one that has a tolerance."""
        return not self.changes or not self.tolerated.keys() <= {each.metric for each in self.changes}

    def exit_code(self) -> int:
        """1: new violations. 4: a regression, new harm, overload or more void trials. 3: the sides cannot tell."""
        worse = [each for each in self.verdicts if each.word == "worse"]
        new = [each.after["violated"] > 0 and each.before["violated"] == 0 for each in worse]
        codes = [EXIT_VIOLATION if violated else EXIT_THRESHOLD for violated in new]
        codes += [EXIT_THRESHOLD] * bool(self.regressions)
        left_open = not codes and (self.unmeasured or self.undecided)
        codes += [EXIT_UNKNOWN] * bool(self.missing or self.other_rules or self.other_defaults or left_open)
        return worst_exit(codes)

    def __repr__(self) -> str:
        found = plural(len(self.regressions), "regression"), f"exit code {self.exit_code()}"
        return display.short_repr(self, f"{self.before} -> {self.after}", *found)

    def _repr_html_(self) -> str:
        return display.as_html(self)


def holm(ps: Sequence[float]) -> list[float]:
    """Holm's step-down correction (1979): p-values such that all of them together err in a share alpha of the times."""
    order = sorted(range(len(ps)), key=lambda i: ps[i])
    adjusted = [1.0] * len(ps)
    highest = 0.0
    for rank, i in enumerate(order):
        highest = max(highest, min(1.0, (len(ps) - rank) * ps[i]))
        adjusted[i] = highest
    return adjusted


def compare(
    before: Side,
    after: Side,
    *,
    metrics: Sequence[str] = METRICS,
    tolerated: Mapping[str, float] | None = None,
    alpha: float = ALPHA,
    force: bool = False,
) -> Comparison:
    """Compare two sides, cell by cell and metric by metric.

    Args:
        before, after: the baseline, and what is judged by it.
        metrics: any that ``--show`` takes. The default ones also bring the longest outage, and what either side ranks
            or shows. In a sweep with ``rate=max``, the capacity takes their place.
        tolerated: metric -> share by which its estimate may get worse. A larger change that the trials do not show
            is undecided.
        alpha: share of comparisons of equal runs in which a difference may be reported.
        force: compare across machines too.

    Raises:
        UsageError: they ran on different machines, have no cell in common, or a metric does not exist.
    """
    after = after.named_like(before)
    trials = [each for side in (before, after) for cell in side.cells.values() for each in cell]
    metrics = expanded((column_named(name, before, after) for name in metrics), trials)
    tolerated = {column_named(name, before, after): share for name, share in (tolerated or {}).items()}
    if not 0 < alpha < 1:
        raise UsageError(f"alpha {alpha:g} is out of range: a share in (0, 1)")
    notes = check_machines(before, after, force)
    notes += [f"{side.name} has not ended, so this is provisional." for side in (before, after) if not side.ended]
    common = [cell for cell in before.cells if cell in after.cells]
    other_rules, unlike = _other_rules(before, after), _other_defaults(before, after, common)
    if not common and not other_rules and not unlike:
        raise UsageError(
            f"{before.name} and {after.name} have no cell in common: {_some(before.cells)} against "
            f"{_some(after.cells)}; both have to be of the same trial (two settings are compared by a sweep over them)"
            f"{_unmatched(before, after)}"
        )
    if other_rules:
        return msgspec.structs.replace(_only_violations(before, after, common, alpha, notes), other_rules=True)
    if unlike:
        return msgspec.structs.replace(_only_violations(before, after, common, alpha, notes), other_defaults=unlike)
    if before.code == after.code:
        notes.append(f"Both sides ran the same code of quorumbench ({before.code}).")
    notes += _identical(before, after, common)
    notes += unlike_phases(before, after, common)
    notes += left_out(before, after, metrics, list(tolerated))
    differing = differences(before, after, {cell: cell for cell in common})
    pairs = [pair for cell in common for pair in pairs_of(before, after, cell, metrics, list(tolerated))]
    ps = {(each.cell, each.metric.name): each.p for each in pairs if each.testable}
    ps |= {(cell, ""): p for cell in common if (p := _void_p(before, after, cell)) is not None}
    corrected = dict(zip(ps, holm(list(ps.values())), strict=True))

    # The outage of all requests is a part of the longest one, so a tolerance of ``outage`` covers both.
    shares = {OUTAGE: tolerated.get(LONGEST_OUTAGE)} | tolerated

    def judge(pair: Pair) -> Change:
        name = pair.metric.name
        return pair.judged(corrected.get((pair.cell, name), 1.0), alpha, len(ps), shares.get(name))

    changes = [*map(judge, pairs)]
    verdicts = [_verdicts(before, after, cell, corrected.get((cell, ""), 1.0) <= alpha) for cell in common]
    missing = [f"{cell}: only in {before.name}" for cell in before.cells if cell not in after.cells]
    missing += [f"{cell}: only in {after.name}" for cell in after.cells if cell not in before.cells]
    return Comparison(
        before=before.name,
        after=after.name,
        codes=(before.code, after.code),
        alpha=alpha,
        tolerated=tolerated,
        verdicts=tuple(verdicts),
        changes=tuple(changes),
        missing=tuple(missing),
        notes=tuple(notes),
        differences=tuple(differing),
        held_up=held_up(before, after, pairs),
    )


def _other_rules(before: Side, after: Side) -> bool:
    old, new = (metrics_versions(each for cell in side.cells.values() for each in cell) for side in (before, after))
    return bool(old and new) and old != new


def _other_defaults(before: Side, after: Side, common: Sequence[str]) -> tuple[str, ...]:
    """The first difference in each derived value. Cells are paired, because each may have a duration of its own."""
    pairs = [(before.derived_in([cell]), after.derived_in([cell])) for cell in common]
    said: dict[str, str] = {}
    for earlier, later in pairs or [(before.derived, after.derived)]:
        old, new = earlier.values(), later.values()
        for name in (name for name in old if new.get(name, old[name]) != old[name]):
            said.setdefault(name, f"{derived_text(name, old[name])} against {derived_text(name, new[name])}")
    return tuple(said.values())


def _only_violations(before: Side, after: Side, cells: Sequence[str], alpha: float, notes: list[str]) -> Comparison:
    """The comparison of sides whose metrics cannot be compared. A new violation counts under any rules and any load."""
    verdicts = (_verdicts(before, after, cell, more_void=False) for cell in cells)
    return Comparison(
        before=before.name,
        after=after.name,
        codes=(before.code, after.code),
        alpha=alpha,
        tolerated={},
        verdicts=tuple(each for each in verdicts if each.after["violated"] and not each.before["violated"]),
        changes=(),
        notes=tuple(notes),
    )


def _unmatched(before: Side, after: Side) -> str:
    """How two sides of one cell each differ, as a sentence to append. The name of a run's cell does not show that."""
    if len(before.cells) != 1 or len(after.cells) != 1:
        return ""
    found = differences(before, after, dict(zip(before.cells, after.cells, strict=True)))
    return f". Their trials differ in {'; '.join(each.text() for each in found)}" if found else ""


def _some(cells: Iterable[str]) -> str:
    listed = list(cells)
    return "; ".join(listed[:2]) + (f" and {len(listed) - 2} more" if len(listed) > 2 else "") if listed else "nothing"


def check_machines(before: Side, after: Side, force: bool) -> list[str]:
    """Notes on the machines, if both ran on the same; else a refusal, or a note if ``force`` waives it.

    Raises:
        UsageError: they differ.
    """
    if before.machines.keys() == after.machines.keys():
        several = len(before.machines) > 1
        return ["Each side ran on several machines, the same for both."] if several else []
    texts = [" and ".join(side.machines.values()) or "an unknown machine" for side in (before, after)]
    said = f"{before.name} ran on {texts[0]}, {after.name} on {texts[1]}"
    if not force:
        live = any("(live)" in cell for side in (before, after) for cell in side.cells)
        hint = (
            "differences between machines would look like differences between runs; --force compares anyway"
            if live
            else "these trials are simulated, so --force is safe if both have the same versions and service times"
        )
        raise OtherMachines(f"the machines differ: {said}; {hint}")
    return [f"The machines differ: {said}."]


def _identical(before: Side, after: Side, cells: Sequence[str]) -> list[str]:
    """A note on simulated trials that are the same on both sides, event for event."""
    pairs = same = 0
    for cell in cells:
        if cell in before.probes:  # the last probes of two searches are not the same trial
            continue
        hashes = {each.seed: each.trace_hash for each in before.cells[cell] if each.trace_hash}
        found = [each.trace_hash == hashes[each.seed] for each in after.cells[cell] if each.seed in hashes]
        pairs += len(found)
        same += sum(found)
    return [f"{same} of {pairs} simulated trials with the same seed are identical, event for event."] if same else []


def with_intervals(found: Comparison, before: Side, after: Side) -> Comparison:
    """The same with an interval for each change: a bootstrap each, so only where they are shown."""
    after = after.named_like(before)
    changes = []
    for each in found.changes:
        low, high = Pair.of(before, after, each.cell, each.metric).interval(1 - found.alpha)
        changes.append(msgspec.structs.replace(each, low=low, high=high))
    return msgspec.structs.replace(found, changes=tuple(changes))


# --- verdicts -------------------------------------------------------------------------------------------------------


def _counts(side: Side, cell: str) -> dict[str, int]:
    results = side.cells[cell]
    harmed = Harmed.of(results)
    return {
        "violated": sum(each.verdict == "invalid" for each in results),
        "liveness": promises.counts(results)[1],
        "unknown": sum(each.verdict == "unknown" and each.trial == "complete" for each in results),
        "void": sum(each.trial != "complete" and each.error is None for each in results),
        "overloaded": sum(map(overloaded, results)),
        "failed": sum(each.error is not None for each in results),
        "trials": len(results),
        "harmful": harmed.harmful,
        "unchecked": harmed.unchecked,
    }


def _unusable(side: Side, cell: str) -> tuple[int, int]:
    """How many trials were void, failed, undecided or overloaded, and how many were not."""
    trials = side.cells[cell]
    bad = sum(each.trial != "complete" or each.verdict == "unknown" or overloaded(each) for each in trials)
    return bad, len(trials) - bad


def _void_p(before: Side, after: Side, cell: str) -> float | None:
    """Fisher's exact test of the shares of unusable trials; None if there are none."""
    table = np.array([_unusable(side, cell) for side in (before, after)])
    if not table[:, 0].any():
        return None
    from scipy import stats

    return float(stats.fisher_exact(table).pvalue)


def _new_harm(before: Side, after: Side, cell: str) -> tuple[str, ...]:
    old, new = (harms.done(Harmed.of(side.cells[cell]).total) for side in (before, after))
    return tuple(name for name in new if name not in old and name not in after.allowed)


def _verdicts(before: Side, after: Side, cell: str, more_void: bool) -> Verdicts:
    def worse(first: Side, second: Side) -> bool:
        x, y = _counts(first, cell), _counts(second, cell)
        appeared = any(y[name] and not x[name] for name in ("violated", "failed"))
        collapsed = not x["overloaded"] and outcomes_of(second.cells[cell])[OVERLOAD]
        bad = [_unusable(side, cell)[0] / max(1, len(side.cells[cell])) for side in (first, second)]
        return appeared or collapsed or bool(_new_harm(first, second, cell)) or (more_void and bad[1] > bad[0])

    word: Literal["worse", "better", "none"]
    word = "worse" if worse(before, after) else "better" if worse(after, before) else "none"
    harm = Harmed.of(before.cells[cell]).total, Harmed.of(after.cells[cell]).total
    old, new = _counts(before, cell), _counts(after, cell)
    return Verdicts(cell=cell, before=old, after=new, word=word, harm=harm, new_harm=_new_harm(before, after, cell))
