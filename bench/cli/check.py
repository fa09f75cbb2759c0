"""``bench check``: a recorded history, judged."""

from __future__ import annotations

from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from ..options import NUMBER, SectionedCommand, option

if TYPE_CHECKING:
    from ..checkers.verdict import Verdict
    from ..history.readers import Recorded

HELP = """Judge the recorded history in HISTORY: a file, the folder of a run, or part of its name in runs/.

A run is judged as it was when it ran: by what its protocol promises, from its history and its events, and with its
harm. Its invariants and liveness cannot be checked again, and are printed as recorded. With --model, only that model
is checked.

\b
Examples:
  bench check runs/20250101T120000-raft-1a2b3c4d
  bench check 1a2b3c4d --model sequential --budget 60
  bench check etcd_001.log                          the format and the model are told by the content
  bench check history.jsonl --model list-append --level snapshot-isolation
  bench check history.jsonl --model queue --html violation.html
  bench check 1a2b3c4d --model virtual-synchrony    what the nodes of that run emitted

\b
Exit codes: 0 valid, 1 violation, 2 wrong input, 3 unknown, 4 harm (with --fail-on-harm).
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
    as_json: bool, html: str | None, fail_on_harm: bool = False, **told: Any
) -> int:  # fmt: skip
    """Read the history, run the checks of the model, and say what came out."""
    from ..checkers.judging import shaped
    from ..checkers.options import refuse_idle
    from ..checkers.registry import model_named
    from ..errors import EXIT_THRESHOLD, EXIT_UNKNOWN, EXIT_VALID, EXIT_VIOLATION, UsageError
    from ..history.readers import read
    from . import checked, store
    from .rechecking import Rechecked, stored_run

    if budget <= 0:
        raise UsageError(f"--budget {budget:g} is out of range: seconds, above 0")
    given = [each for each, value in told.items() if value is not None]
    if model is not None:
        model_named(model)
        refuse_idle(given, model)
    options = _options(told)
    if html is not None:
        store.check_writable(Path(html))
    find = store.find_events if model is not None and model_named(model).kind == "events" else store.find_history
    path = Path(history) if Path(history).is_file() else find(history)
    recorded = read(path, format_, encoding=encoding, time_unit=time_unit)
    for note in recorded.notes:
        click.echo(f"note: {note}", err=True)
    if find is store.find_events and fail_on_harm and not Path(history).is_file():
        run = stored_run(history, path, read(store.find_history(history)).history)
    else:
        run = stored_run(history, path, recorded.history)
    if fail_on_harm and (run is None or run.family is None):
        raise UsageError(
            f"--fail-on-harm needs the folder of a run whose protocol is installed, and {history} is none: "
            "harm is counted against the final read of a run"
        )
    as_run = run is not None and model is None and not given
    if run is not None and as_run and run.family is not None:
        found = run.recheck(budget)
    else:
        name, verdicts = _by_one_model(recorded, path, model, budget, options, told, given, time_unit)
        found = Rechecked({name: verdicts}, run.recorded_beside(verdicts) if run is not None and as_run else [])
    if run is not None and as_run:
        checked.note_what_is_missing(run)
    harm, reason = ({}, "") if run is None else run.harm()
    reason = reason if as_run and found.word != "invalid" else ""
    if html is not None:
        from ..report.checked import write_page

        name, verdicts = checked.drawn(found)
        shown = read(store.find_events(history)) if as_run and model_named(name).kind == "events" else recorded
        seen = replace(shown, history=shaped(shown.history, name, path))
        write_page(Path(html), seen, name, verdicts, options, budget, harm=harm, harm_reason=reason)
    if as_json:
        checked.print_json(recorded, found, harm, reason)
    else:
        checked.print_all(recorded, found, harm, guessed=model is None)
        if html is not None:
            click.echo(f"drawn in {html}")
        click.echo(checked.last_line(found, harm, reason, of_run=as_run))
    if found.word == "valid" and fail_on_harm and any(each.count for each in harm.values()):
        return EXIT_THRESHOLD
    return {"valid": EXIT_VALID, "invalid": EXIT_VIOLATION}.get(found.word, EXIT_UNKNOWN)


def _by_one_model(
    recorded: Recorded, path: Path, model: str | None, budget: float, options: Any, told: dict[str, Any],
    given: list[str], time_unit: str | None
) -> tuple[str, list[Verdict]]:  # fmt: skip
    """The model that was named or that the content suggests, and its verdicts."""
    import msgspec

    from ..checkers.judging import judge, model_of
    from ..checkers.options import flag, refuse_idle
    from ..checkers.registry import model_named
    from ..errors import UsageError
    from ..units import format_duration

    name = model or model_of(recorded.history, path)
    if model is None:
        refuse_idle(given, name, guessed=True)
    if not recorded.names_clients and model_named(name).kind == "session" and name not in _WITHOUT_SESSIONS:
        raise UsageError(f"{path} does not say which client did what, and model {name} is about what each one saw")
    timed = [flag(each) for each in _TIMED if each in given]
    if timed and not recorded.clock:
        raise UsageError(f"{path} has no times: {timed[0]} says nothing to it")
    verdicts = judge(recorded.history, name, budget, options, format=recorded.format, path=path)
    unsaid = any("--time-unit" in note for note in recorded.notes) or _too_short(recorded.history)
    if timed and time_unit is None and unsaid:
        reason = f"what {timed[0]} means for this history depends on the unit of its times: give --time-unit"
        verdicts = [msgspec.structs.replace(each, verdict="unknown", reason=reason, rows=()) for each in verdicts]
    elif timed and time_unit is None and recorded.format != "parquet" and (times := _times(recorded.history)):
        span = max(times) - min(times)
        for each in _TIMED:
            if each in given and span < told[each] * 1e9:
                words = f"the whole history lasts {format_duration(span)}, less than {flag(each)} {told[each]:g}"
                click.echo(f"note: {words}; if its times are in another unit, give --time-unit", err=True)
    if recorded.may_be_keys and any(each.verdict == "invalid" for each in verdicts):
        reason = f"it looks stale, but {recorded.may_be_keys[0]!r} may say which object it was done to"
        reason += ": each read saw what was written under the same; name that column key, or take it out"
        verdicts = [msgspec.structs.replace(each, verdict="unknown", reason=reason, rows=()) for each in verdicts]
    return name, verdicts


def _too_short(history: Any) -> bool:
    """Whether more happened than can within so many ns: the times are in another unit, or of a logical clock."""
    times = _times(history)
    return bool(times) and max(times) - min(times) < LEAST_NS * len(times)


def _times(history: Any) -> list[int]:
    """When its operations began and ended, if it has several."""
    from ..history import NEVER

    if not isinstance(history, list | tuple) or len(history) < 2:
        return []
    return [time for each in history for time in (each.invoked, each.completed) if time != NEVER]


LEAST_NS = 10
"""Between two times of a history, on the average."""
_TIMED = ("lease", "stale_s", "quiescence")
"""Options in seconds."""
_WITHOUT_SESSIONS = ("bounded-staleness", "convergence", "read-consistency")
"""Models of this kind that ask what was seen and when, not by whom."""


def _options(told: dict[str, Any]) -> Any:
    """The options that were given.

    Raises:
        UsageError: one has a value that it cannot have.
    """
    from ..checkers.options import DEFAULT, Options, flag
    from ..errors import UsageError, unknown_name

    for name, words in (("nil_reads", ("value", "unknown")), ("failed_cas", ("unequal", "unknown"))):
        if told[name] is not None and told[name] not in words:
            raise unknown_name(flag(name), told[name], words)
    for name in ("total", "group_size", "lease", "stale_s", "stale_k", "quiescence"):
        if told[name] is not None and told[name] <= 0:
            raise UsageError(f"{flag(name)} {told[name]:g} is out of range: above 0")
    initial = told.pop("initial")
    return Options(initial=DEFAULT if initial is None else _value(initial), unwritten="unknown", **told)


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
