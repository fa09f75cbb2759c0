"""The addresses of the forms, added to those of :mod:`bench.report.pages.serving`, whose guards hold for them too.

======================== ====== =============================================================
``/``                    GET    the questions and the runs
``/ask/search?words=``   GET    the names of the questions, or the sweep, of ``bench ask WORDS``
``/ask/review``          GET    the form of a review
``/ask/review``          POST   reviews the files in a :class:`.uploads.Chosen`
``/ask/NAME/files``      POST   the values that such files give to the form
``/ask/NAME``            GET    the form; ``?INPUT=VALUE`` fills it in, and starts nothing
``/ask/NAME``            POST   starts a job with the inputs in a :class:`.submission.Sent`
``/ask/NAME/ID``         GET    the form of that job; after a restart, its stored answer
``/ask/NAME/ID/status``  GET    its progress or its end
``/ask/NAME/ID/stop``    POST   ends it
======================== ====== =============================================================

Each follows the token. None of them has a suffix, so none hides a file of a run that is named ``ask``.
"""

import functools
import ipaddress
import threading
from http import HTTPStatus
from typing import Any
from urllib.parse import quote, urlencode

import msgspec

from ...errors import UsageError
from ...report.pages.responses import Moved, Refused
from ...report.pages.serving import HTML, Handler, Server
from ...report.pages.site import Site
from ...results.answer import Answer
from ...support.limits import MIB
from ..questions import catalog
from ..questions.question import Question
from . import pages
from .bounds import Bounds
from .jobs import Busy, Job, Jobs
from .submission import Sent, Wrong, accept, too_large
from .uploads import Chosen, accept_files

JSON = "application/json"
_LOADING = threading.Lock()


@functools.cache
def _question(name: str) -> Question[Any]:
    """Only by the name of a declared question: ``catalog.path_of`` would also take the path of any script."""
    with _LOADING:
        return catalog.load(catalog.paths()[name])


class AskingHandler(Handler):
    """Answers one connection to an :class:`AskingServer`."""

    server: AskingServer

    def do_POST(self) -> None:  # noqa: N802
        """Start or stop a job."""
        if self.server.asks:
            self._answer(self._post)
        else:
            self._refuse_method()

    def _get(self, names: list[str], folder: bool) -> None:
        server, query = self.server, self.query
        match names if server.asks else None:
            case []:
                questions = [_question(name) for name in server.names]
                self._page(pages.start(self.base, questions, self.site.entries(), server.jobs.running()))
            case ["ask", "search"]:
                self._json(_search(query.get("words", "")[: server.bounds.characters]))
            case ["ask", "review"]:
                self._page(pages.review(self.base, server.bounds))
            case ["ask", name] if name in server.names:
                self._page(pages.form(self.base, _question(name), Sent(query), server.bounds))
            case ["ask", name, id] if name in server.names:
                if server.jobs.get(id) is None and (stored := server.jobs.stored(id)):
                    raise Moved(f"/{quote(stored, safe='')}/")
                job = self._job(name, id)
                self._page(pages.form(self.base, _question(name), job.sent, server.bounds, job))
            case ["ask", name, id, "status"] if name in server.names:
                self._status(self._job(name, id))
            case _:
                super()._get(names, folder)

    def _post(self, names: list[str], folder: bool) -> None:
        match names:
            case ["ask", name] if name in self.server.names:
                self._start(_question(name))
            case ["ask", "review"]:
                self._read_files("")
            case ["ask", name, "files"] if name in self.server.names:
                self._read_files(name)
            case ["ask", name, id, "stop"]:
                job = self._job(name, id)
                job.stop()
                self._status(job)
            case ["ask", *_]:
                raise Refused(HTTPStatus.NOT_FOUND, "There is no such question. The start page lists them.")
            case _:
                self._refuse_method()

    def _start(self, question: Question[Any]) -> None:
        sent = self._sent(Sent)
        try:
            self._status(self.server.jobs.start(accept(question, sent, self.server.bounds), _remembered(sent)))
        except Wrong as wrong:  # the request was sound, and a browser would log any other status as an error
            self._json({"state": "wrong", "messages": wrong.messages})
        except Busy as busy:
            raise Refused(HTTPStatus.TOO_MANY_REQUESTS, str(busy)) from None

    def _read_files(self, question: str) -> None:
        chosen = self._sent(Chosen)
        try:
            self._json(pages.read(self.base, self.server.jobs.read(accept_files(question, chosen, self.server.bounds))))
        except Wrong as wrong:
            self._json({"state": "wrong", "messages": wrong.messages})
        except Busy as busy:
            raise Refused(HTTPStatus.TOO_MANY_REQUESTS, str(busy)) from None

    def _sent[T](self, kind: type[T]) -> T:
        """The body. No page of another origin can send JSON without a preflight request, which is refused."""
        if self.headers.get_content_type() != JSON:
            raise Refused(HTTPStatus.UNSUPPORTED_MEDIA_TYPE, f"The form must be sent as {JSON}.")
        length = self.headers.get("Content-Length", "")
        if not (length.isascii() and length.isdigit()) or "Transfer-Encoding" in self.headers:
            raise Refused(HTTPStatus.LENGTH_REQUIRED, "The request must state its length.")
        if len(length) > 18 or int(length) > self.server.bounds.request_bytes:
            raise Refused(HTTPStatus.REQUEST_ENTITY_TOO_LARGE, f"Too large: {too_large(self.server.bounds)}.")
        try:
            return msgspec.json.decode(self.rfile.read(int(length)), type=kind)
        except (msgspec.MsgspecError, UnicodeDecodeError) as error:
            raise Refused(HTTPStatus.BAD_REQUEST, f"The request is not a form: {str(error)[:200]}.") from None

    def _job(self, question: str, id: str) -> Job:
        job = self.server.jobs.get(id)
        if job is None or job.submission.question != question:
            raise Refused(HTTPStatus.NOT_FOUND, "This run is not known any more. Answers are in the list of runs.")
        return job

    def _status(self, job: Job) -> None:
        try:
            self._json(pages.status(self.base, job, self.site.root, self.server.bounds))
        except UsageError:
            raise Refused(HTTPStatus.NOT_FOUND, "This answer has been removed from the runs.") from None

    def _page(self, html: str) -> None:
        self._send(HTTPStatus.OK, HTML, html.encode(), {"Content-Security-Policy": pages.policy()})

    def _json(self, value: object) -> None:
        self._send(HTTPStatus.OK, JSON, msgspec.json.encode(value))


def _search(words: str) -> list[str]:
    if measured := catalog.measured(words):
        return [measured.sweep]
    try:
        with _LOADING:
            return [each.name for each in catalog.search(words)]
    except UsageError:
        return []


def _remembered(sent: Sent) -> Sent:
    """Without the content of uploads, which no page can put back into a form, and of long pasted texts."""
    files = {
        name: msgspec.structs.replace(each, data=b"") if each.name or len(each.data) > MIB else each
        for name, each in sent.files.items()
    }
    return Sent(sent.values, files)


class AskingServer(Server):
    """Serves the forms and a site on loopback. Closing it ends all jobs.

    Attributes:
        names: of the declared questions.
    """

    def __init__(self, site: Site, port: int, bounds: Bounds | None = None) -> None:
        """See :class:`bench.report.pages.serving.Server`."""
        site.anchor = "#runs"  # the start page has the questions above the runs
        site.form_of = self._form_of
        self.bounds = bounds or Bounds()
        self.jobs = Jobs(site.root, self.bounds)
        self.names = tuple(catalog.paths())
        super().__init__(site, port, AskingHandler)

    @property
    def asks(self) -> bool:
        """Whether the forms are on. They start processes for anybody who reaches them, so only on loopback."""
        return ipaddress.ip_address(str(self.server_address[0])).is_loopback

    def _form_of(self, answer: Answer) -> str:
        if answer.question not in self.names:
            return ""
        given = {each.name: each.value for each in answer.inputs if not each.default}
        return f"ask/{answer.question}?{urlencode(given)}".removesuffix("?")

    def server_close(self) -> None:
        """End the jobs, and close the socket."""
        self.jobs.close()
        super().server_close()


def server(site: Site, port: int) -> Server:
    """Return the server of ``bench serve``. With this, the module implements :class:`bench.cli.hooks.Forms`."""
    return AskingServer(site, port)
