"""``bench tune`` for scripts and notebooks."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

from .errors import unknown_name
from .python.values import axis_values, typed_options, typed_range

if TYPE_CHECKING:
    from protocols.family import Family

    from .tune import Study, StudyRun

_SEARCH = ("candidates", "seeds", "confirm", "sampler", "seed", "jobs", "system")


def run_study(
    study: Study | str | Path | Family | Sequence[str | Path | Family],
    values: Mapping[str, Any] | None = None,
    *,
    want: str | None = None,
    across: Mapping[str, Any] | None = None,
    runtime: str | None = None,
    address: str | None = None,
    out: str | Path | None = None,
    wait: float | None = None,
    floor: bool = True,
    decide: bool = False,
    budget: float | None = None,
    **options: Any,
) -> StudyRun:
    """Search for the best parameters: ``run_study("raft", {"max_entries": (1, 256)}, want="throughput").frame()``.

    Args:
        study: a :class:`bench.tune.Study`, or the name or path of its script; or a protocol, its file or a real
            system, or a list of these.
        values: for a protocol, a pair ``(low, high)`` is a range to search, a list holds choices, and anything else is
            read as on the command line. For a study, these change its settings.
        want: bounds, then objectives, as for ``--want``.
        across: name -> a list of values, as for ``--across``. Every candidate runs under all combinations, must keep
            the bounds in each, and is judged by its worst.
        runtime: ``sim`` or ``ray``. By default a protocol runs on actors, and a study where its trials say.
        address: address of a running Ray cluster.
        out: folder of the study, or a URI that ``pyarrow.fs`` accepts; one that holds trials is resumed.
        wait: seconds to wait for the cluster's CPUs before processes share cores.
        floor: whether live results are compared with the floor; False is ``--no-floor``.
        decide: race the finalists until the answer is decided or equal, as for ``--decide``.
        budget: seconds in total after which that race ends; by default 600.
        options: ``candidates``, ``seeds``, ``confirm``, ``sampler``, ``seed``, ``jobs`` and ``system`` (``--for``), as
            for ``bench tune``. A protocol also takes those of :func:`make_trial`.

    Returns:
        ``best`` holds the leading values, ``form`` whether they are decided, ``frame()`` every trial, and ``folder``
        the report.

    Raises:
        UsageError: the study, a value or an option is invalid.
    """
    from .cli.trial_options import OPTIONS
    from .cli.tune_target import chosen
    from .results.mirror import folder_for
    from .sweep.preparing import script_name, typed_name
    from .tune import StudyRun, TuneOptions, tune
    from .tune.exports import write_report

    for name in options:
        if name not in (*OPTIONS, *_SEARCH):
            raise unknown_name("option", name, [*OPTIONS, *_SEARCH])
    folder = None if out is None else folder_for(out)
    how = TuneOptions(want=want, runtime=runtime, address=address, out=folder, plain=True)
    how = replace(how, decide=decide, budget_s=budget)
    how = replace(how, settings=[f"{name}={typed_range(name, value)}" for name, value in (values or {}).items()])
    conditions = {name: list(axis_values(name, each)) for name, each in (across or {}).items()}
    how = replace(how, across=[f"{name}={typed_range(name, each)}" for name, each in conditions.items()])
    how = replace(how, wait_s=wait, floor=floor, **{name: options.pop(name) for name in _SEARCH if name in options})
    names = study if isinstance(study, Sequence) and not isinstance(study, str) else [study]
    declared, how, script = chosen(names, typed_options(options), how)
    how = replace(how, script="" if script is None else typed_name(script))
    result, folder = tune(declared, how, "" if script is None else script_name(script))
    if result.finished:
        write_report(result, folder)
    return StudyRun(result, folder)
