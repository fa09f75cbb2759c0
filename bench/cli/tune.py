"""``bench tune``: search for the best parameters."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, TypeVar

import click

from ..options import tune_options, verb

F = TypeVar("F", bound=Callable[..., Any])

HELP = """Search for the best parameters under constraints, as the study STUDY says, or list the studies.

STUDY is a file, or a name from the list. KEY=VALUE changes one of its settings, such as the network; with --for,
current= is what the system is set to now. The best candidates and the defaults of known systems are measured again on
seeds that the search has not seen. A study that was interrupted or killed resumes when --out names its
folder.

\b
Examples:
  bench tune
  bench tune tune_election
  bench tune tune_election rtt_s=80ms --candidates 60 --out runs/wan
  bench tune tune_election --dry-run
  bench tune tune_election --for etcd stall=500ms current=1000ms/100ms
  bench tune tune_election --live 5 --out runs/lan

Exit code 4: no candidate meets the constraints.
"""


@verb("tune", HELP)
@click.argument("study", required=False)
@click.argument("settings", nargs=-1, metavar="[KEY=VALUE]...")
@tune_options
def command(study: str | None, settings: tuple[str, ...], **given: Any) -> int:
    """List, or hand over to the study."""
    from . import listing

    if study is None:
        listing.studies()
        return 0
    if given["address"] is not None:
        from ..runtime.address import probe

        probe(given["address"])

    from ..tune.command import options_of
    from ..tune.scripts import cli_run

    return cli_run(study, options_of(settings, given))
