"""What ``bench check`` prints."""

from __future__ import annotations

import click
import msgspec

from .. import literal
from ..checkers.harm import Harms, lines
from ..checkers.verdict import Verdict
from ..history.readers import Recorded
from ..trial.promises import caveat
from ..units import plural
from .rechecking import Rechecked, StoredRun


def note_what_is_missing(run: StoredRun) -> None:
    """Say what a second look at this run cannot know."""
    if run.family is None:
        words = f"{run.trial.protocol} is not installed, so its promises and its harm are not known"
        click.echo(f"note: {words}; the model is told by the content", err=True)
    if run.observed is None:
        click.echo("note: the folder holds no result, so invariants and liveness are not known", err=True)


def drawn(found: Rechecked) -> tuple[str, list[Verdict]]:
    """The model whose history a page draws, and the verdicts for it; rows of another history are left out."""
    failed = [model for model, some in found.by_model.items() if any(each.verdict == "invalid" for each in some)]
    name = next(iter((*failed, *found.by_model)), "none")
    own = found.by_model.get(name, [])
    others = [each for each in (*found.verdicts, *found.recorded) if each not in own]
    if found.unproven:
        others.append(Verdict(name="trial", verdict="unknown", reason=found.unproven))
    return name, [*own, *(msgspec.structs.replace(each, rows=()) for each in others)]


def print_json(recorded: Recorded, found: Rechecked, harm: Harms, reason: str) -> None:
    """Print the report of ``--json``."""
    report = {
        "operations": len(recorded.history),
        "model": next(iter(found.by_model), "none"),
        "models": list(found.by_model),
        "format": recorded.format,
        "verdict": found.word,
        "checks": found.verdicts,
        "recorded": found.recorded,
        "void_reason": found.unproven or None,
        "harm": harm,
        "harm_reason": reason,
    }
    literal.print_json(msgspec.json.format(msgspec.json.encode(report), indent=2) + b"\n")


def print_all(recorded: Recorded, found: Rechecked, harm: Harms, *, guessed: bool) -> None:
    """Print the verdict of each check, and the harm."""
    what = "transaction" if hasattr(recorded.history, "transaction_of") else "operation"
    what = "event" if recorded.format == "node-events" else what
    how = "" if recorded.format == "parquet" else f", format {recorded.format}"
    why = " (told by its content)" if guessed and recorded.format != "parquet" else ""
    click.echo(f"{plural(len(recorded.history), what)}{how}, model {' and '.join(found.by_model) or 'none'}{why}")
    for verdict in found.verdicts:
        _print(verdict)
    if found.recorded:
        click.echo("as recorded, not checked again:")
        for verdict in found.recorded:
            click.echo(f"  {verdict.name}: {verdict.verdict}" + (f": {verdict.reason}" if verdict.reason else ""))
    if harm:
        click.echo("harm:")
        for line in lines(harm):
            click.echo(f"  {line}")


def last_line(found: Rechecked, harm: Harms, reason: str, *, of_run: bool) -> str:
    """The verdict of the whole; ``of_run``: by the promises of a run, not by one model."""
    if found.word == "unknown" and found.unproven:
        return f"UNKNOWN: {found.unproven}"
    if found.word != "valid":
        return found.word.upper()
    if not found.verdicts and not of_run:
        return "VALID: this model checks nothing"
    checks = [each.name for each in (*found.verdicts, *found.recorded)]
    return "VALID" + caveat(harm, reason, checks if of_run else ["the model that was named"])


def _print(verdict: Verdict) -> None:
    click.echo(f"{verdict.name}: {verdict.verdict}" + (f": {verdict.reason}" if verdict.reason else ""))
    for words in verdict.explanations:
        if words != verdict.reason:
            click.echo(f"  {words}")
    figures = [f"{name} {value:,g}" for name, value in verdict.figures.items() if name != "transactions"]
    if figures:
        click.echo(f"  measured: {', '.join(figures)}")
    for label, names in (("satisfied", verdict.satisfied), ("violated", verdict.violated)):
        if names:
            click.echo(f"  {label}: {', '.join(names)}")
