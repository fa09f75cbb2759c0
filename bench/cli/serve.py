"""``bench serve``: the runs of a folder in a browser, with the forms that an add-on brings."""

from pathlib import Path

import click

from ..support.options import option, verb

HELP = """Ask questions in a browser, and read the runs of FOLDER (default: runs) and their reports.

Each question of bench ask has a form, whose answer is stored in FOLDER. The server listens on this machine only
(127.0.0.1), requires the token in the address that it prints, and shows no file outside FOLDER. Each start has a new
token. A missing report is made when it is opened. The page of a run in progress updates itself, and plots the live
trials that are running. Tick two runs in the list to compare them. No file that a run names is executed. Ctrl-C ends
the server and the questions that it is answering.

\b
Examples:
  bench serve
  bench serve /data/runs --port 0        any free port
"""


@verb("serve", HELP)
@click.argument("folder", required=False, type=click.Path(path_type=Path))
@option("Options", "--port", type=int, default=8750, show_default=True, help="Port to listen on; 0 picks a free one.")
@option("Options", "--read-only", is_flag=True, help="Show only the runs: no forms, and nothing is written.")
def command(folder: Path | None, port: int, read_only: bool) -> int:
    """Bind, say where, serve until Ctrl-C."""
    from ..compare.page import of_folders
    from ..errors import UsageError
    from ..report.pages.serving import Server
    from ..report.pages.site import Site
    from ..report.sources import load
    from ..results import single_runs
    from ..results.single_runs import is_run
    from ..spec.command import command_of
    from . import hooks

    root = single_runs.RUNS if folder is None else folder
    # The first answer creates the default folder, so that a new user can begin in the browser.
    if not root.is_dir() and (folder is not None or read_only or root.exists()):
        made = "'bench run' and 'bench sweep' make it" if folder is None else "give a folder with runs in it"
        raise UsageError(f"there is no folder {root}: {made}")
    if is_run(root):
        raise UsageError(f"{root} is one run: give the folder it is in, {root.resolve().parent.name}")
    if not 0 <= port <= 65535:
        raise UsageError(f"--port {port} is out of range: 0 to 65535")
    site = Site(root, load, command_of, of_folders)
    forms = None if read_only else hooks.forms()
    with Server(site, port) if forms is None else forms.server(site, port) as server:
        click.echo(f"{root} at {server.address()} (Ctrl-C ends)")
        try:
            server.serve_forever(poll_interval=0.2)
        except KeyboardInterrupt:
            click.echo()
    return 0
