"""Sweeps from Python."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from pathlib import Path
from typing import TYPE_CHECKING, Any

from ..errors import UsageError, unknown_name
from .values import axis_values, param_text, typed_axes, typed_options

if TYPE_CHECKING:
    from protocols.family import Family

    from ..sweep import Sweep, SweepResult


def run_sweep(
    sweep: Sweep | str | Path | Family | Sequence[str | Path | Family],
    grid: Mapping[str, Iterable[Any]] | None = None,
    *,
    seeds: int | None = None,
    live: int | None = None,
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

    from ..cli.sweep_from_arguments import for_script, protocol_sweep, script_of
    from ..cli.trial_options import OPTIONS
    from ..results.mirror import folder_for
    from ..sweep import Options, Sweep, load
    from ..sweep.preparing import typed_name

    for name in options:
        if name not in OPTIONS:
            raise unknown_name("option", name, [*OPTIONS, "seeds"])
    written = typed_options(options)
    axes = {name: axis_values(name, values) for name, values in (grid or {}).items()}
    folder = None if out is None else folder_for(out)
    how = Options(seeds, live, runtime=runtime, jobs=jobs, address=address, out=folder, precision=precision, plain=True)
    how = replace(how, wait_s=wait, want=want, evidence_mb=evidence_mb, floor=floor, decide=decide, budget_s=budget)
    script = ""
    variants = [variants] if isinstance(variants, str) else variants
    beside = [*written, *["variant"] * bool(variants)]
    if isinstance(sweep, (str, Path)) and (path := script_of(sweep, trial_options=beside)) is not None:
        script, sweep = path.stem, load(path)
        how = how if sweep.origin is None else replace(how, script=typed_name(path))
    if not isinstance(sweep, Sweep):
        names = sweep if isinstance(sweep, Sequence) and not isinstance(sweep, str) else [sweep]
        sweep, how = protocol_sweep(names, typed_axes(axes), written, how, variants)
        return sweep.run(how)
    if sweep.origin is not None:
        words = [f"{name}={text}" for name, text in typed_axes(axes).items()]
        return sweep.run(for_script(sweep, sweep.name, how, words, written, variants), script)
    if variants:
        raise UsageError(f"variants do not apply to the sweep {sweep.name}, whose script makes the trials")
    # An axis that the script lacks may vary the faults. Otherwise the sweep refuses it.
    added = [f"{name}={','.join(map(param_text, values))}" for name, values in axes.items() if name not in sweep.grid]
    how = for_script(sweep, sweep.name, how, added, written)
    return replace(sweep, grid={name: axes.get(name, own) for name, own in sweep.grid.items()}).run(how, script)
