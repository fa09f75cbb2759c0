"""Sweeps from Python."""

from __future__ import annotations  # noqa: TID251

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ..errors import UsageError

if TYPE_CHECKING:
    from protocols.family import Family

    from ..sweep import Sweep, SweepResult


def run_sweep(
    sweep: Sweep | str | Path | Family | Sequence[str | Path | Family],
    grid: Mapping[str, Iterable[Any]] | None = None,
    *,
    seeds: int | None = None,
    live: int | None = None,
    finalists: int | None = None,
    jobs: int | None = None,
    out: str | Path | None = None,
    address: str | None = None,
    precision: float | None = None,
    runtime: str | None = None,
    wait: float | None = None,
    want: str = "",
    evidence_mb: float | None = None,
    floor: bool = True,
    variants: Sequence[str] = (),
    decide: bool = False,
    budget: float | None = None,
    **options: Any,
) -> SweepResult:
    """Run a sweep, or what is left of it: ``run_sweep("raft", {"nodes": [3, 5]}, latency="2ms").frame()``.

    Args:
        sweep: declared with :class:`bench.sweep.Sweep`; or a script's path or its name in ``experiments/``; or a
            protocol, its file or a real system, which runs on actors. A list always names protocols, to compare.
        grid: axis -> values, instead of the sweep's own. ``fault`` and each placeholder in a fault are axes too.
        seeds, live: simulated and live trials per cell; None: as the sweep says.
        finalists: simulate all cells, and give live trials only to so many of the best, as ``--finalists``.
        jobs: trials at once; None: as many as there are CPUs for.
        out: folder of the run, or a URI that ``pyarrow.fs`` accepts; one that holds trials is resumed.
        address: address of a running Ray cluster.
        precision: instead of seeds: add them until each cell's interval is within +- this share of its median.
        runtime: ``sim`` or ``ray``, to use only that one. With ``ray``, ``seeds`` counts live trials.
        wait: seconds to wait for the cluster's CPUs before processes share cores.
        want: the goal by which :func:`bench.sweep.summarize` chooses a setting, as ``--want`` takes it.
        evidence_mb: megabytes for the histories and logs of live trials, as ``--evidence-mb``; None: 500.
        floor: whether live results are compared with the floor; False is ``--no-floor``.
        variants: further values of the axis ``protocol``, as ``--variant`` takes them. ``sweep`` may then be ``[]``.
        decide: race the settings until the answer is decided or equal, as ``--decide``.
        budget: seconds in total; None: as the sweep says, or 600 with ``decide``.
        options: of every trial, as in :func:`make_trial`. A sweep with its own trial function takes only ``fault``.

    Raises:
        UsageError: the sweep or the grid is invalid.
    """
    from dataclasses import replace

    from ..faults.placeholders import NONE
    from ..spec.axes import axes_from
    from ..spec.keywords import of_call, variants_from
    from ..spec.layers import Spec
    from ..spec.trial_options import of_cells
    from ..sweep import Options, Sweep
    from ..sweep.described import settled
    from ..sweep.loading import load, of_protocols, script_named
    from ..sweep.preparing import typed_name

    how: dict[str, Any] = {"seeds": seeds, "live": live, "jobs": jobs, "out": out, "address": address, "wait": wait}
    how |= {"precision": precision, "runtime": runtime, "want": want, "evidence_mb": evidence_mb, "floor": floor}
    how |= {"finalists": finalists}
    running = Options.read({**how, "decide": decide, "budget": budget, "plain": True})
    for name in options:
        if name not in of_cells() and name in (*Options.keywords(), *Sweep.__dataclass_fields__):
            raise _not_for_a_call(name)
    protocols = sweep.spec and sweep.spec.protocols if isinstance(sweep, Sweep) else sweep
    trials = of_call(options, [*how, "decide", "budget", "variants"], protocols)
    given = Spec(running, (), trials, axes_from("grid", grid), variants=variants_from(variants))
    script = ""
    if isinstance(sweep, str | Path) and (path := script_named([sweep], given)) is not None:
        script, sweep = path.stem, load(path)
        if sweep.spec is not None:
            given = replace(given, running=replace(running, script=typed_name(path)))
    elif not isinstance(sweep, Sweep):
        sweep = of_protocols(sweep)
    if sweep.spec is not None and options.get("fault") in ([], ()):  # no faults, in place of the script's
        given = replace(given, options=replace(given.options, fault=(NONE,)))
    sweep, asked = settled(sweep, given)
    return sweep.run(asked, script)


def _not_for_a_call(name: str) -> UsageError:
    """The error for a keyword that belongs to the declaration of a sweep, or to its command."""
    from ..sweep import Options

    option = Options.keywords().get(name)
    if option is not None and option.one_run:
        return UsageError(f"{name} is not for run_sweep: give {option.flag} to the command bench sweep")
    return UsageError(f"{name} is not for run_sweep: declare it with the sweep, as in Sweep.of(..., {name}=...)")
