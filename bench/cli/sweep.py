"""``bench sweep``: the experiments."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import click

from ..options import NUMBER, option, verb

HELP = """Run the sweep SCRIPT over its grid, or list the scripts.

SCRIPT is a file, or a name from the list. KEY=V1,V2 replaces the values of an axis of its grid. A sweep that was
interrupted resumes when --out names its folder.

\b
Examples:
  bench sweep
  bench sweep election_timeout
  bench sweep election_timeout --help
  bench sweep election_timeout nodes=3 --seeds 200 --no-live
  bench sweep election_timeout --precision 0.05 --no-live
  bench sweep election_timeout --baseline runs/before
  bench sweep election_timeout --dry-run
"""


@verb("sweep", HELP)
@click.argument("script", required=False)
@click.argument("overrides", nargs=-1, metavar="[KEY=V1,V2]...")
@option("Size", "--seeds", type=int, help="Exact number of simulated trials per cell.  [default: the script's]")
@option(
    "Size",
    "--precision",
    type=NUMBER,
    metavar="SHARE",
    help="Add seeds until intervals are within +- this share.  [default: the script's]",
)
@option("Size", "--live", type=int, help="Live trials per cell.  [default: the script's]")
@option("Size", "--no-live", is_flag=True, help="Simulation only.")
@option("Size", "--cells", type=int, help="Run only this many cells, from the first.  [default: all]")
@option(
    "Size",
    "--budget",
    type=NUMBER,
    metavar="SECONDS",
    help="Total time. Without --seeds, seeds are added until it is spent.  [default: the script's]",
)
@option("Size", "--runtime", type=click.Choice(["sim", "ray"]), help="Use only this runtime.  [default: both]")
@option("Where", "--jobs", type=int, help="Simulated trials that run in parallel.  [default: every core]")
@option(
    "Size",
    "--service",
    metavar="default|calibrated",
    help="Simulated service times: fixed, or calibrated from this machine's floor.  [default: the script's]",
)
@option(
    "Where",
    "--address",
    metavar="HOST:PORT",
    help="Address of a running Ray cluster, or auto.  [default: this machine alone]",
)
@option(
    "Where",
    "--out",
    type=click.Path(path_type=Path),
    help="Output folder. If it holds trials, they are resumed.  [default: a new one in runs/]",
)
@option("Output", "--baseline", metavar="RUN", help="Compare with an earlier run; exit code 4 for a regression.")
@option("Output", "--fail-on-harm", is_flag=True, help="Exit with code 4 if a trial did harm, such as a lost write.")
@option("Output", "--force", is_flag=True, help="Compare even if the baseline comes from another machine.")
@option(
    "Output",
    "--dry-run",
    is_flag=True,
    help="Print the cells and an estimate of the time; store nothing.",
)
@option("Output", "--publish", is_flag=True, help="Write the table, plots and provenance to results/SECTION/SWEEP/.")
@option("Output", "--publish-as", metavar="LABEL", help="Publish a variant as SWEEP-LABEL.  [default: none]")
@option("Output", "--plain", is_flag=True, help="Print plain lines instead of a live table.")
@option("Other", "-h", "--help", "explain", is_flag=True, help="Show this message, or the axes of SCRIPT.")
def command(script: str | None, overrides: tuple[str, ...], **given: Any) -> int:
    """List, or hand over to the sweep."""
    from ..errors import UsageError
    from . import listing

    if given["explain"]:
        click.echo(_help(script))
        return 0
    if script is None:
        listing.sweeps()
        return 0
    if given["no_live"] and given["live"]:
        raise UsageError("give --live or --no-live, not both")
    for name in ("seeds", "live", "jobs", "budget"):
        least = 1 if name == "jobs" else 0
        if given[name] is not None and given[name] < least:
            raise UsageError(f"--{name} {given[name]:g} is out of range: at least {least}")
    if given["address"] is not None:
        from ..runtime.address import probe

        probe(given["address"])

    from ..sweep import Options, cli_run
    from .compare import find

    options = Options(
        seeds=given["seeds"],
        live=0 if given["no_live"] else given["live"],
        budget_s=given["budget"],
        runtime=given["runtime"],
        jobs=given["jobs"],
        service=given["service"],
        address=given["address"],
        out=given["out"],
        baseline=None if given["baseline"] is None else find(given["baseline"]),
        force=given["force"],
        dry_run=given["dry_run"],
        plain=True if given["plain"] else None,
        precision=given["precision"],
        cells=given["cells"],
        publish="" if given["publish"] and given["publish_as"] is None else given["publish_as"],
        fail_on_harm=given["fail_on_harm"],
    )
    return cli_run(script, overrides, options)


def _help(script: str | None) -> str:
    """The help of the verb, or that of one script with its axes."""
    context = click.get_current_context()
    if script is None:
        return context.get_help()
    from ..sweep.explain import axes_help
    from ..sweep.scripts import find, load

    path, options = find(script), context.make_formatter()
    sweep = load(path)
    context.command.format_options(context, options)
    usage = f"Usage: bench sweep {script} [OPTIONS] [AXIS=VALUE,VALUE]..."
    return "\n\n".join([usage, sweep.question, axes_help(sweep, path), options.getvalue().strip("\n")])
