"""``bench compare``: two runs, statistically."""

import math
from collections.abc import Sequence
from pathlib import Path
from typing import TYPE_CHECKING

import click

from ..support.atomic import write_file
from ..support.collector import infrequent_gc
from ..support.literal import print_json
from ..support.options import LOCAL_PATH, NUMBER, option, verb
from ..units import parse_share

if TYPE_CHECKING:
    from ..compare import Comparison, Side

HELP = """Compare RUN_B with RUN_A, its baseline: folders of sweeps or runs, parts of their names in runs/, or URIs.

It names how their trials differ. Verdicts come next. Then every cell and metric is tested between the trials of both
sides (a t test on their logarithms), corrected for their number (Holm): equal runs are reported as different in about
1% of comparisons.

The comparison is also written as one HTML file that needs no network, with the distributions of both sides. It replaces
only a page that your own bench compare wrote. With --out, a comparison that is refused gets a page with the reason.

\b
Examples:
  bench compare runs/before runs/after
  bench compare runs/before runs/after --metric p99_s --tolerate p99_s=5%
  bench compare runs/main runs/change --out comparison.html
  bench sweep election_timeout --baseline runs/before

Exit codes: 4 for a regression, 1 for new violations, 3 if the trials cannot decide or cells are missing.
"""


@verb("compare", HELP)
@click.argument("run_a")
@click.argument("run_b")
@option(
    "Options",
    "--metric",
    "metrics",
    multiple=True,
    metavar="NAME",
    help="Compare only this metric, named as for --show; repeatable.  [default: throughput, p50, p99, the outages, "
    "messages per operation, and what the sweep ranks or shows; with rate=max, capacity]",
)
@option("Options", "--tolerate", multiple=True, metavar="NAME=SHARE", help="Tolerated regression, as in p99_s=5%.")
@option("Options", "--alpha", type=NUMBER, help="False alarm rate over all tests together.  [default: 0.01]")
@option("Options", "--force", is_flag=True, help="Compare even if the runs come from different machines.")
@option("Options", "--json", "json_to", metavar="FILE", help="Write the comparison as JSON; - for standard output.")
@option("Options", "--out", type=LOCAL_PATH, help="HTML file to write.  [default: runs/RUN_A-vs-RUN_B.html]")
@infrequent_gc()
def command(
    run_a: str,
    run_b: str,
    metrics: tuple[str, ...],
    tolerate: tuple[str, ...],
    alpha: float | None,
    force: bool,
    json_to: str | None,
    out: Path | None,
) -> int:
    """Load, compare, show, and write the page."""
    from ..compare import load, page, page_file
    from ..compare.comparing import ALPHA, compare, with_intervals
    from ..compare.selection import METRICS
    from ..compare.show import show
    from ..errors import UsageError
    from ..report.render import write_page
    from ..results.files import check_writable
    from ..results.single_runs import locate

    if json_to not in (None, "-"):
        check_writable(Path(str(json_to)), Path(run_a), Path(run_b))
    if out is not None:
        page_file.check(out, json_to)
    tolerated, paths = shares(tolerate), (locate(run_a), locate(run_b))
    try:
        before, after = map(load, paths)
        found = compare(
            before,
            after,
            metrics=metrics or METRICS,
            tolerated=tolerated,
            alpha=ALPHA if alpha is None else alpha,
            force=force,
        )
    except UsageError as error:
        if out is not None:  # otherwise the page of an earlier comparison would pass for this one's
            write_page(page.refusal(*paths, error), out)
        raise
    found = with_intervals(found, before, after)
    write(found, json_to)
    show(found, to_stderr=json_to == "-")
    # The conclusion stays the last line of the standard output, and the exit code stays that of the comparison.
    try:
        written = write_page(page.page(found, before, after), out or page_file.default(found))
    except UsageError as error:
        click.echo(f"bench: {error}", err=True)
    else:
        click.echo(f"report: {written}", err=True)
    return found.exit_code()


def shares(texts: Sequence[str]) -> dict[str, float]:
    """``p99_s=5%`` or ``p99_s=0.05`` as a number each.

    Raises:
        UsageError: not of that form.
    """
    from ..errors import UsageError

    found = {}
    for text in texts:
        name, _, written = text.partition("=")
        if math.isnan(share := parse_share(written)):
            raise UsageError(f"--tolerate {text!r} is malformed: write METRIC=SHARE, as p99_s=5%")
        if not 0 <= share < 100:
            raise UsageError(f"--tolerate {text!r} is out of range: a share of at least 0")
        found[name.strip()] = share
    return found


def write(found: Comparison, to: str | None) -> None:
    """The comparison as JSON, to a file or standard output."""
    import msgspec

    if to is None:
        return
    data = msgspec.json.format(msgspec.json.encode(found), indent=2) + b"\n"
    if to == "-":
        print_json(data)
    else:
        write_file(Path(to), data)


def read_baseline(name: str, force: bool) -> Side:
    """The baseline of a single run, by what was run."""
    from ..compare.show import baseline
    from ..results.single_runs import locate

    return baseline(locate(name), force=force, by_setting=True)
