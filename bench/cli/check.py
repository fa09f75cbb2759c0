"""``bench check``: a recorded history, judged."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import click

from ..options import NUMBER, SectionedCommand, option

HELP = """Judge the recorded history in HISTORY: a file, the folder of a run, or part of its name in runs/.

A folder may also be a run in the store of Jepsen or Maelstrom, or a report of etcd's robustness tests. Several
histories are judged one by one, and printed as a table.

A run is judged as it was when it ran: by what its protocol promises, from its history and its events, and with its
harm. Its invariants and liveness cannot be checked again, and are printed as recorded. With --model, only that model
is checked.

\b
Examples:
  bench check runs/20250101T120000-raft-1a2b3c4d
  bench check 1a2b3c4d --model sequential --budget 60
  bench check etcd_001.log                          the format and the model are told by the content
  bench check store/latest                          the last run of Jepsen or Maelstrom
  bench check store/lin-kv/2*/                      a table of all runs
  bench check history.jsonl --model list-append --level snapshot-isolation
  bench check history.jsonl --model queue --html violation.html
  bench check 1a2b3c4d --model virtual-synchrony    what the nodes of that run emitted

\b
Exit codes: 0 valid, 1 violation, 2 wrong input, 3 unknown, 4 harm (with --fail-on-harm).
Of several histories: the first of 1, 2, 3 and 4 that any has.
"""


class CheckCommand(SectionedCommand):
    """Help that lists the models and the formats."""

    def format_options(self, ctx: click.Context, formatter: click.HelpFormatter) -> None:
        """Write the sections, then the two lists."""
        from .. import plugins
        from ..checkers.registry import MODELS, model_named
        from ..history.readers import FORMATS

        super().format_options(ctx, formatter)
        with formatter.section("Models (--model)"):
            others = plugins.rows("checkers", lambda name: model_named(name).about)
            formatter.write_dl([*((model.name, model.about) for model in MODELS.values()), *others])
        with formatter.section("Formats (--format)"):
            formatter.write_dl(list(FORMATS.items()))


@click.command("check", cls=CheckCommand, help=HELP)
@click.argument("history")
@click.argument("more", nargs=-1, metavar="[HISTORY]...")
@option("Options", "--model", metavar="NAME", help="What it must look like.  [default: told by its content]")
@option(
    "Options", "--format", "format_", metavar="NAME", help="How it is written down.  [default: told by its content]"
)
@option("Options", "--encoding", metavar="NAME", help="Of its text.  [default: utf-8, or as its first bytes say]")
@option("Options", "--time-unit", metavar="UNIT", help="Of its times: ns, us, ms or s.  [default: ns]")
@option("Options", "--budget", type=NUMBER, default=20.0, help="Seconds for each checker.  [default: 20]")
@option("Options", "--json", "as_json", is_flag=True, help="Print the verdicts as JSON.")
@option("Options", "--fail-on-harm", is_flag=True, help="Exit with code 4 if a run is valid but did harm.")
@option("Options", "--html", metavar="FILE", help="Write a page with the drawing of what is wrong.")
@option(
    "Model",
    "--initial",
    metavar="VALUE",
    help='In the beginning: nil, 40, text, "40" in quotes for text.  [default: nil, of a counter 0]',
)
@option(
    "Model",
    "--nil-reads",
    metavar="WORD",
    help="A read of nil saw nil (value), or anything (unknown).  [default: value; unknown with an --initial value]",
)
@option(
    "Model",
    "--failed-cas",
    metavar="WORD",
    help="It saw another value (unequal), or who knows (unknown).  [default: unknown of jsonl and edn, else unequal]",
)
@option(
    "Model",
    "--level",
    metavar="NAME",
    help="Isolation level asked for.  [default: strict-serializable or serializable]",
)
@option(
    "Model",
    "--complete",
    "closed",
    is_flag=True,
    default=None,
    help="Nobody else wrote: a read of what no transaction here wrote is a violation.  [default: unknown]",
)
@option("Model", "--total", type=int, metavar="N", help="Of a bank.  [default: what most reads saw]")
@option("Model", "--group-size", type=int, metavar="N", help="Keys that a long-fork read sees.  [default: any]")
@option("Model", "--lease", type=NUMBER, metavar="S", help="Seconds after which a lock expires.  [default: never]")
@option("Model", "--reentrant", is_flag=True, default=None, help="The owner of a lock may acquire it again.")
@option(
    "Model", "--stale-s", type=NUMBER, metavar="S", help="Seconds that a read may be stale.  [default: only measured]"
)
@option(
    "Model",
    "--stale-k",
    type=int,
    metavar="K",
    help="A read sees one of the last K versions.  [default: only measured]",
)
@option(
    "Model",
    "--quiescence",
    type=NUMBER,
    metavar="S",
    help="Seconds after the last write until reads count.  [default: 0]",
)
def command(
    history: str, model: str | None, format_: str | None, encoding: str | None, time_unit: str | None, budget: float,
    as_json: bool, html: str | None, fail_on_harm: bool = False, more: tuple[str, ...] = (), **told: Any
) -> int:  # fmt: skip
    """Read each history, run the checks of the model, and say what came out."""
    from ..checkers.options import options_from, refuse_idle
    from ..checkers.recorded import AUTO
    from ..checkers.registry import model_named
    from ..errors import UsageError
    from . import checked, store
    from .checking import Request, check

    if budget <= 0:
        raise UsageError(f"--budget {budget:g} is out of range: seconds, above 0")
    model = None if model == AUTO else model
    given = {name: value for name, value in told.items() if value is not None}
    if model is not None:
        model_named(model)
        refuse_idle(given, model)
    if "initial" in given:
        given["initial"] = _value(given["initial"])
    request = Request(model, options_from(given), budget, format_, encoding, time_unit, fail_on_harm)
    if more:
        if html is not None:
            raise UsageError(f"--html draws one history, and {len(more) + 1} were given")
        return checked.print_several((history, *more), request, as_json=as_json)
    if html is not None:
        store.check_writable(Path(html))
    outcome = check(history, request, lambda note: click.echo(f"note: {note}", err=True))
    if html is not None:
        checked.draw(Path(html), outcome, budget)
    if as_json:
        checked.print_json(checked.report(outcome))
    else:
        checked.print_all(outcome.recorded, outcome.found, outcome.harm, guessed=model is None)
        if html is not None:
            click.echo(f"drawn in {html}")
        click.echo(checked.last_line(outcome))
    return outcome.exit_code(fail_on_harm)


def _value(text: str) -> Any:
    """As histories in JSON have it; what is no JSON is text."""
    import msgspec

    from ..history.readers.jsonl import frozen
    from ..limits import check_nesting

    check_nesting(text, "--initial")
    try:
        return None if text == "nil" else frozen(msgspec.json.decode(text))
    except msgspec.DecodeError:
        return text
