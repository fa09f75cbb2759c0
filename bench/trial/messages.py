"""The recorded messages of a live trial: which moments they are kept for, and their file.

The file is text, with one message per line and tabs between its fields, so that grep reads what the report draws.
"""

from collections.abc import Iterator, Sequence
from pathlib import Path

from ..checkers.verdict import Verdict
from ..history.history import NEVER
from ..support.literal import one_line
from .record import Recording, RunRecord, TraceEvent, events_of

STORED = "messages.tsv"
COLUMNS = ("sent_ms", "from", "to", "fate", "ended_ms", "type", "contents")
FATES = {"deliver": "arrived", "drop": "lost"}
"""Of a message. Other lines have the kind of their event instead, such as ``crash`` or ``mark``."""
UNDER_WAY = "in flight"
MOST_ROWS = 8
"""Operations or events of one violation near which messages are kept."""


def keep_recording(record: RunRecord, violations: Sequence[Verdict]) -> None:
    """Turn what the hosts have recorded into ``record.recording``, now that the violations are known."""
    if record.recorded is None:
        return
    history = record.history
    rows = [row for each in violations for row in each.operations[-MOST_ROWS:]]
    moments = [int(at) for row in rows for at in (history.invoked[row], history.completed[row]) if at < NEVER]
    points = list(_points(record, violations))
    moments += [each.at for each in points]
    found = record.recorded(moments or [record.run_end if violations else 0])
    record.recording = Recording(sorted(found.trace + points, key=lambda each: each.at), found.note)
    record.recorded = None


def _points(record: RunRecord, violations: Sequence[Verdict]) -> Iterator[TraceEvent]:
    """The event that completed each violation among those that nodes emitted."""
    for verdict in violations:
        if verdict.log == "events" and verdict.rows:
            event = events_of(record).rows[max(verdict.rows)]
            yield TraceEvent(event.at, "violation", event.node, "", verdict.name, -1, verdict.reason)


def as_text(recording: Recording) -> bytes:
    """The content of the file."""
    ends = {each.id: each for each in recording.trace if each.kind in FATES}
    lines = [f"# {recording.note}", "\t".join(COLUMNS)]
    for each in recording.trace:
        if each.kind in FATES:
            continue
        fate, ended = UNDER_WAY if each.kind == "send" else each.kind, ""
        if (end := ends.get(each.id)) is not None:
            fate, ended = FATES[end.kind], f"{end.at / 1e6:.3f}"
        what, detail = (one_line(text).replace("\t", " ") for text in (each.what, each.detail))
        lines.append(f"{each.at / 1e6:.3f}\t{each.node}\t{each.peer}\t{fate}\t{ended}\t{what}\t{detail}")
    return "\n".join([*lines, ""]).encode()


def read_recording(folder: Path) -> Recording | None:
    """What is stored in that folder; None if nothing is, or if it is damaged. A link that leads out is not followed."""
    file, kinds = folder / STORED, {fate: kind for kind, fate in FATES.items()}
    trace = []
    try:
        if file.resolve().parent != folder.resolve():
            return None
        note, _, *lines = file.read_text(encoding="utf-8").rstrip("\n").split("\n")
        for number, line in enumerate(lines):
            at, node, peer, fate, ended, what, detail = line.split("\t")
            trace.append(
                TraceEvent(_ns(at), "send" if peer else fate, node, peer, what, number if peer else -1, detail)
            )
            if fate in kinds:
                trace.append(TraceEvent(_ns(ended), kinds[fate], peer, node, what, number, ""))
    except (OSError, ValueError, OverflowError):
        return None
    return Recording(sorted(trace, key=lambda each: each.at), note.removeprefix("# "))


def _ns(milliseconds: str) -> int:
    return round(float(milliseconds) * 1e6)
