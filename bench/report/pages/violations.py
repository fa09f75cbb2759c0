"""A page for each violation: what broke, what shows it, the window around it drawn, and how to see it again."""

import shlex
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from pathlib import Path

import msgspec

from ...checkers.register.linearizability import describe as operation_text
from ...errors import UsageError
from ...history.emitted import Events
from ...history.history import INFO, NEVER, OUTCOMES, History
from ...results import evidence, mirror
from ...results.files import report_damage
from ...results.grid import describe
from ...results.keys import KEY
from ...results.mirror import EVIDENCE
from ...results.result import SweepResult
from ...results.store import Row
from ...results.table import Cell, Column, Table
from ...subject import subject_of
from ...support.atomic import write_file
from ...trial import Result, Trial, messages
from ...trial.bulk import has_bulk
from ..drawings.scene import LOOK_BACK, Message, shortened
from ..drawings.theme import themed
from ..sentences.single_trial import fault_table, only, stored_events, stored_history
from ..tables.model import world
from .downloads import Download, trial_json

SHOWN = 40
"""Violations that get a page."""
DRAWN = 10
DRAW_S = 5.0
"""Diagrams cost a replay with tracing each: the first few get one, while this time lasts."""
MOST_BYTES = 2_500_000
"""Of all drawings together, so that the file stays small enough to be sent."""
CARRIED = 10
"""Violations whose result is inside the page, to be replayed elsewhere."""
OPERATIONS = 40
CONTENTS = 180
"""Characters of a message in a table."""
TOO_MANY = "Not drawn here, as there are many: the command above prints the diagram."
NOT_RECORDED = (
    "This trial leaves no trace of its messages. A single run records them, and a sweep does with --record-mb."
)

Again = Callable[[Trial], str]
"""The ``bench run`` command of a trial."""


@dataclass(frozen=True)
class Broken:
    """One check that failed: its name, a sentence, and what else it has to say."""

    name: str
    reason: str
    explanations: tuple[str, ...] = ()


@dataclass
class Shown:
    """A violation as the page shows it.

    Attributes:
        anchor: id of its page.
        title: the cell, seed and world.
        mistake: what was done wrong on purpose, if the trial ran a mutant.
        broken: the checks that failed.
        command: replays it; empty for a live trial, which cannot be.
        play: writes the page that plays it step by step; empty for a live trial.
        paper: the source of its protocol, to which the figures and sections in ``mistake`` refer.
        again: runs the same trial again.
        carried: the result, to be saved and replayed without the run's folder.
        drawings: (heading, SVG).
        operations: those that show it.
        faults: the first that fired in it, of ``fired``.
        missing: why there is no diagram.
        messages: those in the diagram of a live trial; ``recorded`` says which it has kept, and where.
    """

    anchor: str
    title: str
    broken: tuple[Broken, ...]
    mistake: str = ""
    command: str = ""
    play: str = ""
    paper: str = ""
    again: str = ""
    carried: Download | None = None
    drawings: list[tuple[str, str]] = field(default_factory=list)
    operations: Table | None = None
    faults: Table | None = None
    fired: int = 0
    missing: str = ""
    messages: Table | None = None
    recorded: str = ""


def listed(result: SweepResult, *, write: bool = True, again: Again | None = None) -> tuple[list[Shown], int]:
    """The first violations in words, and how many there are; see :func:`shown`."""
    broken = [row for row in result.rows if row.result.verdict == "invalid"]
    pages = [_page(at, row, result.folder_of(row.sitting), write, again) for at, row in enumerate(broken[:SHOWN])]
    return pages, len(broken)


def shown(result: SweepResult, *, write: bool = True, again: Again | None = None) -> tuple[list[Shown], int]:
    """The first violations with what shows them drawn, and how many there are.

    Args:
        result: of a sweep, or of a single trial.
        write: put a file for ``bench replay`` into ``violations/`` of the folder for each, where there is none.
        again: makes the command that runs a trial again.
    """
    pages, total = listed(result, write=write, again=again)
    broken = [row for row in result.rows if row.result.verdict == "invalid"]
    end = time.monotonic() + DRAW_S
    size = 0
    for number, (page, row) in enumerate(zip(pages, broken, strict=False)):
        trial, too_many = row.result, number >= DRAWN or time.monotonic() > end or size > MOST_BYTES
        if not trial.protocol:
            page.missing = "The sweep's compute function ran this trial. Call it with these values to repeat it."
        elif too_many:
            own_page = f"Not drawn here, as there are many: bench report --trial {row.key[:KEY]} draws it."
            page.missing = TOO_MANY if trial.runtime == "sim" else own_page
        elif trial.runtime != "sim":
            _live(page, result, row)
        else:
            _drawn(page, trial)
        size += sum(len(svg) for _, svg in page.drawings)
    return pages, total


def _command(trial: Trial, again: Again | None) -> str:
    """The command that runs a trial again; none if its protocol is not installed."""
    try:
        return "" if again is None else again(trial)
    except UsageError:
        return ""


def _page(number: int, row: Row, folder: Path, write: bool, again: Again | None) -> Shown:
    trial = row.result
    simulated = trial.runtime == "sim" and bool(trial.protocol)
    name = f"{trial.protocol}-seed{trial.seed}-{row.key[:8]}.json"
    command = _replay(row, folder, write) if simulated else ""
    return Shown(
        anchor=f"violation-{number + 1}",
        title=_title(row),
        broken=tuple(_broken(trial)),
        mistake=_mistake(trial),
        paper=_paper(trial),
        command=command,
        play=_play(command, trial) if command else "",
        again=_command(trial.spec, again) if trial.protocol else "",
        carried=trial_json(name, trial) if simulated and number < CARRIED else None,
        faults=fault_table(trial),
        fired=len(trial.faults),
    )


def _title(row: Row) -> str:
    seed = "" if "seed" in row.point else f", seed {row.result.seed}"
    return f"{describe(row.point)}{seed}, {world(row.result.runtime)}"


def _broken(trial: Result) -> list[Broken]:
    return [
        Broken(
            verdict.name.replace("_", " "),
            verdict.reason,
            tuple(words for words in verdict.explanations if words not in verdict.reason),
        )
        for verdict in trial.violations
    ]


def _mistake(trial: Result) -> str:
    if trial.mutant is None:
        return ""
    from ...trial.mutation import find_mutant

    try:
        return f"{trial.mutant}: {find_mutant(subject_of(trial.protocol).family, trial.mutant).why}"
    except UsageError:
        return trial.mutant  # of another version


def _paper(trial: Result) -> str:
    try:
        return subject_of(trial.protocol).family.paper if trial.mutant else ""
    except UsageError:
        return ""


def _play(replay: str, trial: Result) -> str:
    """The player holds a limited number of steps, so it starts shortly before a late violation."""
    start_ms = (max((verdict.at for verdict in trial.violations), default=0) - LOOK_BACK) // 1_000_000
    return f"{replay} --page play.html" + f" --from {start_ms}ms" * (start_ms > 0)


def _replay(row: Row, folder: Path, write: bool) -> str:
    """The command, with a file that holds the result: of a single run its own, else one written for it.

    A trial with bulk data is named by its key instead, because each such file would hold a copy of that data.
    """
    if (folder / "result.json").is_file():
        return f"bench replay {shlex.quote(str(folder))}"
    by_key = mirror.is_mirrored(folder) or (folder / "study.json").is_file()
    if by_key or (has_bulk(row.result.spec) and (folder / "sweep.json").is_file()):
        return shlex.join(["bench", "replay", mirror.shown(folder), "--trial", row.key])
    file = folder / "violations" / f"{row.key}.json"
    if write and not file.is_file():
        try:
            file.parent.mkdir(parents=True, exist_ok=True)
            write_file(file, msgspec.json.format(msgspec.json.encode(row.result), indent=2))
        except OSError:
            pass  # somebody else's folder: the page carries the file
    return f"bench replay {shlex.quote(str(file) if file.is_file() else file.name)}"


# --- what shows it --------------------------------------------------------------------------------------------------


def _live(page: Shown, result: SweepResult, row: Row) -> None:
    """Draw what the trial has stored: beside its result if it was a single run, else among its sweep's evidence."""
    from ...history.storage import read_history
    from ..drawings.live_scene import live_scene
    from ..drawings.spacetime import scene_svg

    trial, folder = row.result, result.folder_of(row.sitting)
    history = None
    if trial.history.startswith(EVIDENCE):
        if (file := evidence.history_file(folder, row.key)) is not None:
            try:
                history = read_history(file)
            except (OSError, UsageError):
                report_damage(file, "its operations")
        folder = file.parent if file is not None else folder
    elif only(result) is not None:
        history = stored_history(result)
        _emitted(page, stored_events(result.folder), trial)
    if history is not None:
        _seen(page, history, trial)
    if (recording := messages.read_recording(folder)) is None:
        report_damage(folder / messages.STORED, "its messages")
        page.missing = NOT_RECORDED
        return
    if (found := live_scene(recording.trace, history, trial)) is None:
        page.missing = f"No diagram: no messages near the violation were recorded. {recording.note}"
        return
    wide, narrow = (scene_svg(found.scene, found.title, narrow=each) for each in (False, True))
    page.drawings.append(("Space-time diagram of the messages around it", _by_screen(wide, narrow)))
    page.messages = _message_table(found.scene.messages)
    page.recorded = f"{recording.note} They are in the trial's file {messages.STORED}."


def _by_screen(wide: str, narrow: str) -> str:
    """Two forms of a diagram, of which the page shows the one that suits the screen."""
    return f'<div><div class="off-phone">{themed(wide)}</div><div class="on-phone">{themed(narrow)}</div></div>'


def _message_table(drawn: Sequence[Message]) -> Table:
    """The messages of a diagram with their contents, which the diagram shows only under the pointer."""
    names = ("from", "to", "type", "contents")
    table = Table([Column("sent (ms)"), Column("arrived (ms)"), *(Column(name, numeric=False) for name in names)])
    for each in drawn:
        arrived = "lost" if each.lost else "in flight" if each.arrived is None else f"{each.arrived / 1e6:.1f}"
        times = [Cell(f"{each.sent / 1e6:.1f}", look="number"), Cell(arrived, look="number" + " warn" * each.lost)]
        contents = Cell(shortened(each.text, CONTENTS), look="contents")
        table.rows.append([*times, Cell(each.source), Cell(each.target), Cell(each.what), contents])
    return table


def _seen(page: Shown, history: History, trial: Result) -> None:
    """The operations that show it, drawn and listed."""
    from ..drawings.timeline import operations_svg

    rows = next((verdict.operations for verdict in trial.violations if verdict.operations), ())
    if rows:
        page.drawings.append(("What the clients saw", themed(operations_svg(history, rows))))
        page.operations = operation_table(history, rows)


def _emitted(page: Shown, log: Events | None, trial: Result) -> None:
    """The events that show it, drawn."""
    from ...checkers.logs.judging import operations_of
    from ..drawings.timeline_foreign import violation_timeline

    rows = next((verdict.rows for verdict in trial.violations if verdict.log == "events" and verdict.rows), ())
    if log is not None and rows:
        drawing = violation_timeline(operations_of(log), rows[:OPERATIONS])
        page.drawings.append(("What its nodes emitted", themed(drawing)))


def operation_table(history: History, rows: Sequence[int]) -> Table:
    """The operations of a violation in the order they began."""
    routed = history.routing is not None
    keyed = not routed or history.details is None  # only the registers of a program have keys
    table = Table(
        [
            Column("client", numeric=False),
            *[Column("server", numeric=False)] * routed,
            Column("operation", numeric=False),
            *[Column("key")] * keyed,
            Column("began"),
            Column("ended"),
            Column("outcome", numeric=False),
        ]
    )
    for row in sorted(rows, key=lambda each: int(history.invoked[each]))[:OPERATIONS]:
        text = operation_text(history, row)
        what = text.partition("'s ")[2].rpartition(" (")[0]
        ended, outcome = int(history.completed[row]), int(history.outcome[row])
        never = ended >= NEVER or outcome == INFO
        client, key = f"c{int(history.client[row]) + 1}", int(history.key[row])
        table.rows.append(
            [
                Cell(client, client),
                *[Cell(history.server(row))] * routed,
                Cell(what, what, "remark"),
                *[Cell(str(key) if key >= 0 else "", key, "number")] * keyed,
                _instant(int(history.invoked[row])),
                Cell("unanswered", 1e300, "number") if never else _instant(ended),
                Cell(OUTCOMES[outcome], outcome),
            ]
        )
    return table


def _instant(ns: int) -> Cell:
    """In ms, as the diagrams have it: three figures would not tell the operations of a violation apart."""
    return Cell(f"{ns / 1e6:.1f} ms", ns / 1e9, "number")


def _drawn(page: Shown, trial: Result) -> None:
    """Replay with tracing, and draw. Only a replay with the same trace hash is the same run."""
    from ... import run
    from ...trial.record import events_of
    from ..drawings.evidence import space_time_svg
    from ..drawings.timeline import operations_svg

    if not subject_of(trial.protocol).simulated:
        page.missing = f"No diagram: the protocol {trial.protocol} is not installed. The command above shows the run."
        return
    try:
        replayed, record = run.replay_trial(msgspec.structs.replace(trial.spec, trace=True))
    except Exception as error:
        page.missing = f"It could not be replayed for a diagram: {type(error).__name__}: {error}"
        return
    if replayed.trace_hash != trial.trace_hash:
        page.missing = (
            "No diagram: the code has changed since, and a replay would be a different run. "
            "With the code of the commit under Provenance, the command above shows it."
        )
        return
    try:
        diagram = space_time_svg(record, replayed)
        rows = next((verdict.operations for verdict in replayed.violations if verdict.operations), ())
        if rows:
            page.drawings.append(("What the clients saw", themed(operations_svg(record.history, rows))))
            page.operations = operation_table(record.history, rows)
        _emitted(page, events_of(record), replayed)
        if diagram:
            narrow = space_time_svg(record, replayed, narrow=True)
            page.drawings.append(("Space-time diagram of the window around it", _by_screen(diagram, narrow)))
    except Exception as error:
        page.missing = f"The diagram could not be drawn: {type(error).__name__}: {error}"
