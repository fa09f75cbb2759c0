"""The pages of ``bench serve``: the list of runs, their reports and trials, comparisons, and runs in progress.

:mod:`.serving` checks each request and asks a :class:`Site` for its page.
"""

import os
import stat
import threading
import time
from collections import OrderedDict
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import replace
from html import escape
from http import HTTPStatus
from pathlib import Path
from typing import Any, NamedTuple
from urllib.parse import quote, urlencode

from ...errors import UsageError
from ...results import running
from ...results.answer import ANSWER, Answer
from ...results.files import holds_trials
from ...results.keys import row_with
from ...results.single_runs import is_run
from ..plotting.style import style
from ..render import HOME, kept_in, page
from ..stored_markup import own_page
from . import answer, documents, index, progress, violations
from .responses import Refused, not_found, scripts

KEPT = 8
"""Reports kept in memory."""
Load = Callable[[Path], Any]
Compare = Callable[[Path, Path, bool, str], str]
"""Returns the page that compares two folders, given whether to force it, and the address that would."""
Files = tuple[tuple[str, int, int], ...]


class _Report(NamedTuple):
    """A report, the state of the files from which it was rendered, and the CPU time that this took."""

    files: Files
    html: str
    cost_s: float


def state_of(folder: Path) -> Files:
    """Name, time and size of every file in a run's folder from which its report is made.

    Raises:
        UsageError: one of them is a link.
    """
    found = []
    for where, folders, files in os.walk(folder):
        for name in sorted([*folders, *files]):
            path = Path(where) / name
            try:
                seen = path.lstat()
            except FileNotFoundError:  # a run in progress has renamed it
                continue
            if stat.S_ISLNK(seen.st_mode):
                raise UsageError(f"{path.relative_to(folder)} is a link, which may lead out of the folder")
            if stat.S_ISREG(seen.st_mode) and name not in ("report.html", running.FILE) and not name.startswith("."):
                found.append((str(path.relative_to(folder)), seen.st_mtime_ns, seen.st_size))
    return tuple(found)


class Site:
    """What is shown: the index, and a report a run. Reports are rendered as they are asked for, and kept for a while.

    Args:
        root: the folder of the runs.
        load: reads a run's folder into a :class:`~bench.sweep.SweepResult`.
        again: makes the command that runs a trial again.
        compare: renders a comparison. It is given from outside because comparisons import this package.

    Attributes:
        anchor: where on the start page the list of runs is.
        form_of: returns the address of an answer's form, relative to the start page; empty if there is no form.
    """

    def __init__(
        self, root: Path, load: Load, again: violations.Again | None = None, compare: Compare | None = None
    ) -> None:
        self.root = root
        self.anchor = ""
        self.form_of: Callable[[Answer], str] = lambda _: ""
        self._load = load
        self._again = again
        self._compare = compare
        self._one_at_a_time = threading.Lock()  # matplotlib is not made for threads
        self._kept: OrderedDict[str, _Report] = OrderedDict()

    def entries(self) -> list[index.Entry]:
        """The runs and documents, with the addresses of their pages."""
        return [
            each if each.trouble or each.report else replace(each, report=f"{quote(each.name)}/")
            for each in index.entries(self.root)
        ]

    def index(self) -> bytes:
        """The list of runs."""
        return index.page(self.root, self.entries(), served=True).encode()

    def report(self, name: str) -> bytes:
        """The report of a run, below its progress if it has not finished.

        Raises:
            Refused: there is no such run, or it cannot be shown.
        """
        folder, links = self._run(name), {}
        with self._showing("The run"):
            files = state_of(folder)
            so_far = progress.progress_of(folder, self._again)
            if so_far is not None and so_far.status == "interrupted" and not so_far.single:
                so_far = index.entry(folder).progress  # which counts the stored trials
            if so_far is not None and not so_far.has_results:
                html = progress.alone(so_far, index.entry(folder).title, name)
            else:
                report = self._report(folder, files)
                html = progress.above(report.html, so_far, report.cost_s)
            if (folder / ANSWER).is_file() and (form := self.form_of(answer.load(folder))):
                links["change the inputs"] = f"../{form}"
        return self._linked(html, "../", links)

    def progress(self, name: str) -> bytes:
        """The part of a run's page that changes every second. It reads no trial and draws no plot of the report.

        Raises:
            Refused: there is no such run.
        """
        folder = self._run(name)
        with self._showing("The run"):
            return progress.part(progress.progress_of(folder, self._again)).encode()

    def trial(self, name: str, key: str) -> bytes:
        """The page of a trial of a sweep or a study, as ``bench report --trial`` writes it.

        Raises:
            Refused: there is no such sweep or trial.
        """
        from ..trials import alone

        folder = self._run(name)
        if not holds_trials(folder):
            raise not_found()
        with self._showing("The trial"), self._one_at_a_time:
            state_of(folder)  # which refuses links
            result = self._load(folder)
            row = row_with(key, result.whole.rows, result.folder_of)
            html = alone.page(result, row, alone.replay_installed, self._again)
        return self._linked(html, "../", {"the report": "./"})

    def comparison(self, before: str, after: str, force: bool) -> bytes:
        """The page of ``bench compare`` for two runs, or the reason why it refuses them.

        Raises:
            Refused: one of them does not exist.
        """
        folders = self._run(before), self._run(after)
        if self._compare is None:
            raise not_found()
        with self._showing("The comparison"), self._one_at_a_time:
            for folder in folders:
                state_of(folder)  # which refuses links
            html = self._compare(*folders, force, _comparing(before, after, force=True))
        reports = {f"report of {name}": f"{quote(name)}/" for name in (before, after)}
        return self._linked(html, "./", reports | {"swap the sides": _comparing(after, before, force=force)})

    def document(self, name: str) -> bytes:
        """A page about several runs that one of the user's commands wrote beside them.

        Raises:
            Refused: there is none.
        """
        found = documents.read(self.root / name)
        if found is None:
            raise not_found()
        return self._linked(found.html, "./", {})

    def _run(self, name: str) -> Path:
        """The folder of a run. Its name may come from a query, which nothing has checked."""
        folder = self.root / name
        if not name or "/" in name or name.startswith(".") or folder.is_symlink() or not is_run(folder):
            raise not_found()
        return folder

    @contextmanager
    def _showing(self, what: str) -> Iterator[None]:
        try:
            yield
        except UsageError as error:
            why = index.without_root(str(error), self.root)
            raise Refused(HTTPStatus.NOT_FOUND, f"{what} cannot be shown: {why}.") from None

    def _linked(self, html: str, start: str, others: dict[str, str]) -> bytes:
        """The page with a link to the list of runs on the ``start`` page, and other links by their texts."""
        links = {"all runs": start + self.anchor} | others
        markup = "".join(f'<a href="{escape(address)}">{escape(text)}</a> · ' for text, address in links.items())
        return html.replace(HOME, markup, 1).encode()

    def _report(self, folder: Path, files: Files) -> _Report:
        """The stored report if it is the user's, up to date and of this version, or else a new one."""
        with self._one_at_a_time:
            kept = self._kept.get(folder.name)
            if kept is None or kept.files != files:
                written = self._written(folder, files)
                kept = _Report(files, written, 0.0) if written else self._rendered(folder, files)
                self._kept[folder.name] = kept
            self._kept.move_to_end(folder.name)
            while len(self._kept) > KEPT:
                self._kept.popitem(last=False)
        return kept

    @staticmethod
    def _written(folder: Path, files: Files) -> str | None:
        file = folder / "report.html"
        newest = max((changed for name, changed, _ in files if not name.startswith("violations/")), default=0)
        if not file.is_file() or file.stat().st_mtime_ns < newest:
            return None
        html = own_page(file.read_bytes().decode(errors="replace")) or ""
        # one of another version, whose script would not run
        return html if any(f"<script>{each.decode()}</script>" in html for each in scripts()) else None

    def _rendered(self, folder: Path, files: Files) -> _Report:
        if (folder / ANSWER).is_file():
            return _Report(files, answer.page(answer.load(folder), folder), 0.0)
        with style():  # This imports the plotting libraries, which the next report will not have to pay for.
            began = time.thread_time()
        html = page(self._load(folder), kept_in(folder), write=False, again=self._again)
        return _Report(files, html, time.thread_time() - began)


def _comparing(before: str, after: str, *, force: bool) -> str:
    """The address of a comparison, relative to the start page."""
    return f"compare?{urlencode({'before': before, 'after': after})}{'&force=1' * force}"
