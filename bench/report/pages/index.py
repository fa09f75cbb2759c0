"""The index over all runs of a folder: what each asked, what came out, and the way to its report."""

from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import quote

import msgspec

from ...checkers.harm import Harm, told
from ...errors import UsageError
from ...history.parquet import read_table
from ...results.answer import ANSWER
from ...results.files import STUDY, SWEEP, holds_trials, report_damage, without_description
from ...results.harmed import Harmed
from ...results.result import SweepResult
from ...results.single_runs import RESULT, TRIAL, is_run
from ...results.store import TRIALS_OF_PART, Description, RunFolder
from ...results.stored_trials import decode_trial, read_result
from ...results.study.record import StudyResult
from ...results.terminal import typed
from ...support import limits
from ...support.atomic import write_file
from ...support.files.text import json_text
from ...trial import Result, Trial
from ...units import plural
from ..sentences import single_trial
from ..tables.model import totals_of
from . import documents
from .answer import load as load_answer
from .first_screen import split
from .harm import headline
from .progress import Progress, progress_of
from .typed_command import searchable, typed_arguments


@dataclass(frozen=True)
class Entry:
    """A run in the index.

    Attributes:
        name: of its folder.
        when: when it began, to the second, because the earlier of two runs is the baseline of their comparison.
        title: its question, or what was run.
        answer: the first words of its report.
        kind: ``sweep``, ``study``, ``answer``, ``live trial``, ``simulated trial``, or that of a document.
        word: its verdict: ``valid``, ``invalid``, ``unknown``; empty if nothing has been judged.
        badges: (text, look).
        trouble: why it cannot be shown; its report cannot be either.
        report: address of its report, empty where there is none.
        caveat: why it is amber although no check failed: ``harm`` or ``unchecked``; else empty.
        harm: what was lost, ``none``, or ``not measured``; empty for a run that has no harm of its own.
        safety: of an answer that has one.
        look: the class that colours such an answer.
        inputs: what the user typed for it, which distinguishes runs of one question.
        commands: every spelling of its command, by which the list finds it.
        progress: how far it has come; None if it has finished.
    """

    name: str
    when: str = ""
    title: str = ""
    answer: str = ""
    kind: str = ""
    word: str = ""
    badges: tuple[tuple[str, str], ...] = ()
    trouble: str = ""
    report: str = ""
    caveat: str = ""
    harm: str = ""
    safety: str = ""
    look: str = ""
    inputs: str = ""
    commands: str = ""
    progress: Progress | None = None

    @property
    def is_document(self) -> bool:
        """Whether it is a page about several runs, and ``name`` is that of its file."""
        return self.kind in documents.KINDS

    @property
    def comparable(self) -> bool:
        """Whether the list offers it for a comparison. An answer and a document have no trials of their own."""
        return not (self.trouble or self.is_document or self.kind == "answer")

    @property
    def verdict(self) -> str:
        """How it ended, in a few words."""
        if self.trouble:
            return "unreadable"
        notable = [text.lstrip("✗?▲ ") for text, look in self.badges if look in ("invalid", "unknown")]
        if not any(look == "invalid" for _, look in self.badges) and self.word:
            notable.insert(0, "safety not checked" if self.caveat == "unchecked" else self.word)
        plain = "answered" if self.kind == "answer" else "safety not checked" if self.caveat == "unchecked" else "ended"
        return ", ".join(notable) or plain

    @property
    def size(self) -> str:
        """``44 trials``; empty for a single trial and for an answer."""
        return next((text for text, look in self.badges[:1] if not look and text[0].isdigit()), "")


class _Trial(msgspec.Struct, frozen=True):
    """The fields of a sweep's result that the list needs; decoding skips the rest, which is large."""

    protocol: str
    runtime: str
    trial: str
    verdict: str
    checks: dict[str, str]
    harm: dict[str, Harm] = {}


class _Derived(msgspec.Struct, frozen=True):
    """Of what a study adds to a row, the version of its code and script."""

    version: str = ""


def entries(root: Path) -> list[Entry]:
    """Every run and document directly below ``root``, the latest first. One that cannot be read hides no other.

    Links are not followed: what is below ``root`` is all there is.
    """
    if not root.is_dir():
        return []
    found = []
    for folder in root.iterdir():
        if document := documents.read(folder):
            found.append(_document(folder, document))
        if folder.name.startswith(".") or folder.is_symlink() or not folder.is_dir() or not is_run(folder):
            continue
        try:
            found.append(entry(folder))
        except (UsageError, OSError, msgspec.MsgspecError, ValueError) as error:
            trouble = " ".join(without_root(str(error), root).split())
            found.append(Entry(folder.name, when=_changed(folder), trouble=trouble))
    return sorted(found, key=lambda each: (each.when, each.name), reverse=True)


def without_root(message: str, root: Path) -> str:
    """The message with its files named from the folder of the runs on, so that a page does not say where that is."""
    for spelled in (root.resolve(), root.absolute(), root):
        if spelled.name:
            message = message.replace(f"{spelled}/", "")
    return message


def entry(folder: Path) -> Entry:
    """What the index says of one run.

    Raises:
        UsageError: its files are links, or not what they should be.
        OSError: they cannot be read.
        msgspec.MsgspecError: they are of another version.
    """
    linked = next((each.name for each in folder.iterdir() if each.is_symlink()), None)
    if linked is not None:
        raise UsageError(f"{linked} is a link, which may lead out of the folder: it is not followed")
    if holds_trials(folder):
        return _sweep(folder)
    if (folder / ANSWER).is_file():
        return _answer(folder)
    if (folder / RESULT).is_file():
        result = read_result(folder / RESULT)
        harmed, first = Harmed.of([result]), headline(result)
        badges = harmed.badges() if result.error is None and result.trial == "complete" else totals_of([result])[1:]
        return Entry(
            folder.name,
            when=_second(str(result.provenance.get("time", ""))) or _changed(folder),
            title=_trial_title(result.spec),
            answer=(f"{first}. " if first and first.caveat else "") + single_trial.answer(result),
            kind="live trial" if result.runtime == "ray" else "simulated trial",
            word=result.verdict,
            badges=tuple(badges),
            caveat=_caveat(result.verdict, harmed),
            harm=_harm(harmed),
            inputs=typed_arguments([result.provenance], "run"),
            commands=searchable([result.provenance]),
        )
    trial = decode_trial(json_text(folder / TRIAL), folder / TRIAL)
    return Entry(
        folder.name,
        when=_changed(folder),
        title=_trial_title(trial),
        kind="live trial" if trial.runtime == "ray" else "simulated trial",
        progress=progress_of(folder),
    )


def _document(file: Path, document: documents.Document) -> Entry:
    return Entry(
        file.name,
        when=_changed(file),
        title=document.title,
        answer=document.answer,
        kind=document.kind,
        report=quote(file.name),
    )


def _caveat(word: str, harmed: Harmed) -> str:
    if word in ("invalid", "unknown"):
        return ""
    return "harm" if harmed.harmful else "unchecked" if harmed.unchecked else ""


def _harm(harmed: Harmed) -> str:
    if harmed.harmful:
        return told(harmed.total) or f"in {harmed.harmful:,} of {plural(harmed.trials, 'trial')}"
    return "none" if harmed.total else "not measured"


def _trial_title(trial: Trial) -> str:
    mutant = f" with the mistake {trial.mutant}" if trial.mutant else ""
    nodes = f"{trial.nodes} node{'s' if trial.nodes != 1 else ''}"
    return f"{trial.protocol}{mutant}, {nodes}, seed {trial.seed}"


def _sweep(folder: Path) -> Entry:
    from ..render import kept_in

    study = StudyResult.load(folder) if (folder / STUDY).is_file() else None
    description = RunFolder(folder).description() if study is None else study.description
    if description is None:
        raise without_description(folder, SWEEP)
    trials: Sequence[_Trial | Result] = _trials(folder, description, study)
    if study is not None and not trials:  # release 0.1.0 stored no rows
        trials = [row.result for row in SweepResult.load(folder).rows]
    words, runtimes = Counter(each.verdict for each in trials), Counter(each.runtime for each in trials)
    uncounted, harmed = sum(each.trial != "complete" for each in trials), Harmed.of(trials)
    total = sum(words.values())
    badges = [(plural(total, "trial"), "")]
    badges += [(f"✗ {plural(words['invalid'], 'violation')}", "invalid")] * bool(words["invalid"])
    badges += harmed.badges()
    badges += [(f"{uncounted:,} void or failed", "unknown")] * bool(uncounted)
    word = "invalid" if words["invalid"] else "valid" if words["valid"] else "unknown" if words["unknown"] else ""
    answer = split(study.answer if study else [kept_in(folder).answer])[0].replace("\n", " ")
    if harmed.harmful and study is None:  # a search also tries settings that it rejects for their harm
        answer = f"{answer} There was {harmed.text()}.".lstrip()
    if not answer and not total and description.finished:
        answer = "No trial has finished."
    worlds = " and ".join(name for name, runtime in (("simulated", "sim"), ("live", "ray")) if runtimes[runtime])
    kind = "sweep" if study is None else "study"
    sitting = description.sittings[-1] if description.sittings else {}
    verb, progress = "sweep" if study is None else "tune", progress_of(folder)
    return Entry(
        folder.name,
        when=_second(str(sitting.get("time", ""))) or _changed(folder),
        title=description.question,
        answer="" if progress else answer,  # a stored answer is that of an earlier invocation
        inputs=typed_arguments(description.sittings, verb) or description.command.removeprefix(f"bench {verb} "),
        commands=f"{searchable(description.sittings)} {description.command}",
        progress=progress and progress.with_stored(total),
        kind=f"{kind}, {worlds}" if worlds else kind,
        word=word,
        badges=tuple(badges),
        caveat=_caveat(word, harmed),
        harm=_harm(harmed),
    )


def _answer(folder: Path) -> Entry:
    found = load_answer(folder)
    badges = {"invalid": "✗ a protocol broke its promise", "unknown": "no trial had a verdict"}
    return Entry(
        folder.name,
        when=_second(str(found.provenance.get("time", ""))) or _changed(folder),
        title=found.title,
        answer=found.recommendation,
        inputs=typed([each for each in found.inputs if not each.default]) or "all defaults",
        kind="answer",
        # A green mark would read as "your setting is safe", which the verdict of the trials does not say.
        word=found.verdict if found.verdict in badges else "",
        badges=((badges[found.verdict], found.verdict),) if found.verdict in badges else (),
        safety=found.safety or "",
        look=found.look,
    )


def _trials(folder: Path, description: Description, study: StudyResult | None) -> list[_Trial]:
    """The trials of the latest code version, each once."""
    import pyarrow as pa

    decoder = msgspec.json.Decoder(_Trial)
    found: dict[str, _Trial] = {}
    for file in sorted((folder / "trials").glob("part-*.parquet")):
        if file.is_symlink():
            continue
        try:
            table = read_table(file, ["key", "code_version", "result"], rows=limits.TRIALS, optional=["derived"])
        except pa.ArrowInvalid, OSError:
            report_damage(file, TRIALS_OF_PART)
            continue
        for row in table.to_pylist():
            limits.check_nesting(row["result"], file)
            trial = decoder.decode(row["result"])
            if study is None:
                current = description.is_current(row["code_version"], trial.protocol)
            else:
                current = study.version in ("", msgspec.json.decode(row.get("derived") or "{}", type=_Derived).version)
            if current:
                found[row["key"]] = trial
    return list(found.values())


def _second(time: str) -> str:
    return time[:19].replace("T", " ")


def _changed(folder: Path) -> str:
    return datetime.fromtimestamp(folder.stat().st_mtime, UTC).strftime("%Y-%m-%d %H:%M:%S")


def page(root: Path, listed: list[Entry], *, served: bool = False) -> str:
    """The HTML of the index. ``listed``: with the addresses of the reports. Only a ``served`` one can compare runs."""
    from ..templates import environment

    del root  # a page does not say where its files are
    return str(environment().get_template("index.html").render(entries=listed, served=served))


def write(root: Path) -> Path:
    """``index.html`` beside the runs, linking the reports that have been written.

    Raises:
        UsageError: there is no such folder, or it cannot be written to.
    """
    if not root.is_dir():
        raise UsageError(f"there is no folder {root}: 'bench run' and 'bench sweep' make it")
    listed = entries(root)
    for at, each in enumerate(listed):
        if (root / each.name / "report.html").is_file():
            listed[at] = replace(each, report=f"{quote(each.name)}/report.html")
    file = root / "index.html"
    try:
        write_file(file, page(root, listed))
    except OSError as error:
        raise UsageError(f"the index cannot be written to {file}: {error.strerror}") from None
    return file
