"""The command line that every sweep script shares."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from .. import limits, waiting
from ..errors import UsageError
from ..execution.parallel_live import WAITING
from ..literal import escaped_output
from ..options import DECIDE_HELP, EXPLAIN_HELP, FULL_TABLE_HELP, NO_DECIDE_HELP, WANT_HELP, joined_values
from ..results.mirror import fetched, folder_for
from ..results.result import Options
from .explain import axes_help

if TYPE_CHECKING:
    from .api import Sweep


def as_overrides(sweep: Sweep, argv: Sequence[str]) -> list[str]:
    """The arguments with ``--nodes 3,5`` as ``nodes=3,5``, where that is an axis."""
    found: list[str] = []
    words = iter(argv)
    for word in words:
        option, equals, value = word.removeprefix("--").partition("=")
        name = option.replace("-", "_")
        if not word.startswith("--") or name not in sweep.grid:
            found.append(word)
            continue
        value = value if equals else next(words, "")
        # Some scripts have an axis called fault. Its values are names, while a scheduled fault has a time.
        is_axis = not (name == "fault" and " at " in value)
        found.append(f"{name}={value}" if is_axis else f"--{name}={value}")
    return found


def _help(sweep: Sweep) -> str:
    try:
        axes = axes_help(sweep, Path(sys.argv[0]))
    except UsageError as error:  # running the sweep refuses it with the same words
        axes = f"The grid is invalid: {error}."
    return sweep.question + "".join(f"\n\n\b\n{paragraph}" for paragraph in axes.split("\n\n"))


@escaped_output()
def parse(sweep: Sweep, argv: Sequence[str]) -> Options:
    """Options from the arguments of a script. ``--help`` and malformed arguments end the process."""
    found: list[Options] = []
    narrow = "none; --seeds applies" if sweep.precision is None else f"{sweep.precision.width:g}"
    limit = "none" if sweep.budget_s is None else f"{sweep.budget_s:g}"
    lanes = f"; {WAITING} of those that mostly wait" if sweep.waits else ""

    @click.command(
        help=_help(sweep),
        context_settings={
            "help_option_names": ["-h", "--help"],
            "max_content_width": 100,
            "ignore_unknown_options": sweep.origin is not None,  # those of bench run are among its overrides
        },
    )
    @click.argument("overrides", nargs=-1, metavar="[AXIS=VALUE,VALUE]...")
    @click.option("--seeds", type=int, help=f"Exact number of simulated trials per cell. [default: {sweep.seeds}]")
    @click.option(
        "--precision",
        type=float,
        help=f"Add seeds until each interval is within +- this share of its median. [default: {narrow}]",
    )
    @click.option("--live", type=int, help=f"Live trials per cell. [default: {sweep.live}]")
    @click.option("--decide", is_flag=True, help=DECIDE_HELP)
    @click.option("--no-decide", is_flag=True, help=NO_DECIDE_HELP)
    @click.option("--no-live", is_flag=True, help="Simulation only.")
    @click.option("--cells", type=int, help="Run only this many cells, from the first. [default: all]")
    @click.option(
        "--budget",
        type=float,
        help=f"Total seconds. Without --seeds, seeds are added until they are spent. [default: {limit}]",
    )
    @click.option("--runtime", type=click.Choice(["sim", "ray"]), help="Use only this runtime. [default: both]")
    @click.option("--jobs", type=int, help=f"Trials in parallel. [default: as many as there are CPUs for{lanes}]")
    @click.option("--service", help=f"Service times of simulations: default or calibrated. [default: {sweep.service}]")
    @click.option("--address", help="HOST:PORT of a running Ray cluster, or auto. [default: this machine alone]")
    @click.option("--wait", type=float, metavar="SECONDS", help=waiting.HELP)
    @click.option("--no-floor", is_flag=True, help=waiting.NO_FLOOR_HELP)
    @click.option(
        "--out",
        metavar="FOLDER|URI",
        help="Output folder or URI. If it holds trials, they are resumed. [default: a new one in runs/]",
    )
    @click.option("--evidence-mb", type=float, metavar="MB", help=limits.EVIDENCE_HELP)
    @click.option(
        "--baseline",
        metavar="RUN",
        help="Earlier run to compare with; exit code 4 for a regression. [default: none]",
    )
    @click.option("--fail-on-harm", is_flag=True, help="Exit with code 4 if a trial did harm, such as a lost write.")
    @click.option("--force", is_flag=True, help="Compare even if the baseline comes from another machine.")
    @click.option("--dry-run", is_flag=True, help="Print the cells and an estimate of the time; store nothing.")
    @click.option("--publish", is_flag=True, help="Write the table, plots and provenance to results/SECTION/SWEEP/.")
    @click.option("--publish-as", metavar="LABEL", help="Publish a variant as SWEEP-LABEL. [default: none]")
    @click.option("--fault", multiple=True, help="A fault to add to every trial; repeatable. [default: none]")
    @click.option("--want", default="", metavar="GOAL", help=f"{WANT_HELP} [default: none]")
    @click.option("--show", multiple=True, metavar="METRIC,...", help="More columns for the table. [default: none]")
    @click.option("--full-table", is_flag=True, help=FULL_TABLE_HELP)
    @click.option("--note", multiple=True, help="A sentence for the report's first screen. [default: none]")
    @click.option("--explain", is_flag=True, help=EXPLAIN_HELP)
    @click.option("--plain", is_flag=True, help="Print plain lines instead of a live table.")
    def command(
        overrides: tuple[str, ...],
        seeds: int | None,
        precision: float | None,
        live: int | None,
        decide: bool,
        no_decide: bool,
        no_live: bool,
        cells: int | None,
        budget: float | None,
        runtime: str | None,
        jobs: int | None,
        service: str | None,
        address: str | None,
        wait: float | None,
        no_floor: bool,
        out: str | None,
        evidence_mb: float | None,
        baseline: str | None,
        fail_on_harm: bool,
        force: bool,
        dry_run: bool,
        publish: bool,
        publish_as: str | None,
        fault: tuple[str, ...],
        want: str,
        show: tuple[str, ...],
        note: tuple[str, ...],
        explain: bool,
        full_table: bool,
        plain: bool,
    ) -> None:
        if no_live and live:
            raise click.UsageError("give --live or --no-live, not both")
        found.append(
            Options(
                seeds=seeds,
                live=0 if no_live else live,
                budget_s=budget,
                runtime=runtime,
                jobs=jobs,
                service=service,
                address=address,
                wait_s=wait,
                floor=not no_floor,
                evidence_mb=evidence_mb,
                out=None if out is None else folder_for(out),
                baseline=None if baseline is None else fetched(baseline),
                force=force,
                dry_run=dry_run,
                plain=True if plain else None,
                overrides=joined_values(overrides),
                precision=precision,
                cells=cells,
                publish="" if publish and publish_as is None else publish_as,
                fail_on_harm=fail_on_harm,
                faults=fault,
                want=want,
                show=show,
                notes=note,
                decide=decide,
                no_decide=no_decide,
                explain=explain,
                full_table=full_table,
            )
        )

    try:
        command.main(list(argv) if sweep.origin else as_overrides(sweep, argv), standalone_mode=False)
    except click.ClickException as error:
        print(f"bench: {error.format_message()[:1].lower()}{error.format_message()[1:].rstrip('.')}", file=sys.stderr)
        raise SystemExit(2) from None
    except UsageError as error:
        print(f"bench: {error}", file=sys.stderr)
        raise SystemExit(2) from None
    if not found:
        raise SystemExit(0)  # --help
    return found[0]
