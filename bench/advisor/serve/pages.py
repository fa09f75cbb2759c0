"""The start page, the form of a question, and what the form shows of its run.

``base`` is what the path of every link begins with: :attr:`bench.report.pages.serving.Handler.base`.
"""

import functools
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any

from ...report.pages import answer
from ...report.pages.index import Entry
from ...report.pages.responses import policy_for
from ...results.answer import LOOKS
from ...units import plural
from ..questions import messages
from ..questions.inputs import SYSTEM
from ..questions.question import Question
from ..review.formats import KNOWN
from ..review.keys import TOPICS
from .bounds import Bounds
from .fields import budget_field, examples_of, fields_of
from .jobs import Job
from .submission import Sent, too_large
from .templates import environment

SCRIPTS = ("index.js", "table.js", "start.js", "requests.js", "form.js", "review.js")


@functools.cache
def policy() -> str:
    """The ``Content-Security-Policy`` of these pages."""
    return policy_for(environment().get_template(name).render().encode() for name in SCRIPTS)


def _render(template: str, base: str, **values: Any) -> str:
    return str(environment().get_template(template).render(base=base, **values))


def start(base: str, questions: Sequence[Question[Any]], entries: Sequence[Entry], running: Sequence[Job]) -> str:
    """The questions by symptom and system, what is being answered, and the runs."""
    systems = sorted({system for each in questions for system in each.systems}, key=str.lower)
    running = [each for each in running if not each.submission.reads]
    measured = [topic.measured for topic in messages.TOPICS if topic.measured]
    return _render(
        "start.html",
        base,
        questions=questions,
        measured=measured,
        systems=systems,
        entries=entries,
        running=running,
        served=True,
    )


def form(base: str, question: Question[Any], sent: Sent, bounds: Bounds, job: Job | None = None) -> str:
    """The form, filled in with ``sent``. With a ``job``, its script goes on to show that."""
    fields = [*fields_of(question), budget_field(bounds)]
    system = next(
        (each.option(sent.values.get(SYSTEM, "")) or each.default for each in fields if each.name == SYSTEM), ""
    )
    return _render(
        "form.html",
        base,
        question=question,
        fields=fields,
        system=system,
        sent=sent,
        takes_files=any(each.question == question.name for each in TOPICS),
        examples=examples_of(question),
        bounds=bounds,
        too_large=too_large(bounds),
        address=address(base, job) if job else "",
    )


def review(base: str, bounds: Bounds) -> str:
    """The form of a review."""
    return _render("review.html", base, known=KNOWN, bounds=bounds, too_large=too_large(bounds))


def read(base: str, job: Job) -> object:
    """What a job that only read files has found: a review as HTML, the values for a form, or a message."""
    if job.last and job.last.review:
        return {"state": job.state, "html": _render("findings.html", base, review=job.last.review, looks=LOOKS)}
    if job.last and job.last.filling:
        return job.last.filling
    failed = "The files could not be read. Try bench ask with them in a terminal."
    return {"state": "wrong", "messages": job.messages or {"": failed}}


def address(base: str, job: Job) -> str:
    """Of the page that shows a job."""
    return f"{base}/ask/{job.submission.question}/{job.id}"


def status(base: str, job: Job, root: Path, bounds: Bounds) -> Mapping[str, object]:
    """What the form's script shows: the progress of a running job, the messages of a wrong one, or its end as HTML."""
    state = job.state
    found: dict[str, object] = {"state": state, "address": address(base, job)}
    if state == "running":
        return found | _progress(job)
    if state == "wrong":
        return found | {"messages": job.messages}
    stored = answer.load(root / job.name) if state == "answered" else None
    return found | {"html": _render("ended.html", base, job=job, state=state, answer=stored, bounds=bounds)}


def _progress(job: Job) -> dict[str, object]:
    """A question decides on further batches as it goes, so only the size of the present one is known."""
    event, seconds = job.progress, f"{time.monotonic() - job.began:.0f} s"
    if event is None or not event.total:
        return {"text": f"{'Starting the trials' if event else 'Reading the inputs'} · {seconds}", "share": None}
    total = job.trials + event.total - event.done
    if event.done >= event.total:
        return {"text": f"{plural(job.trials, 'trial')} simulated, evaluating them · {seconds}", "share": None}
    return {"text": f"{job.trials:,} of {plural(total, 'trial')} simulated · {seconds}", "share": job.trials / total}
