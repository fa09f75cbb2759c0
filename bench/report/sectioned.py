"""One report of several runs: a summary of their answers, and below it the ordinary report of each as a section.

``bench report A B C`` joins the runs that are alike (:mod:`bench.results.alike`), and makes a :class:`RunSection` of
each result. The page, the Markdown and the terminal all take their summary from those.
"""

import re
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

from ..results.result import SweepResult
from ..results.terminal import wrapped_text
from ..summary.explanation.found import Explanation
from ..units import listed
from .pages import harm, markdown
from .pages.first_screen import COMMANDS, Opening
from .pages.violations import Again
from .render import HOME, Kept, badges_of, kept_in, page, write_page
from .sentences import single_trial
from .tables.table_files import plain
from .templates import environment, paragraphs

APART = "Each answer rests only on the trials of its own section."
_TAG = re.compile(r"<[a-zA-Z][^>]*>")
_ATTRIBUTE = re.compile(r'(?<=\s)([\w:-]+)="([^"]*)"')
_PAINTED = ("clip-path", "fill", "filter", "mask", "stroke", "style")
"""The attributes in which a plot refers to one of its own elements as ``url(#id)``."""


@dataclass(frozen=True)
class RunSection:
    """A sweep, a study or a single run, or several that were joined, and what the summary says of it."""

    result: SweepResult
    explanation: Explanation | None = None

    @cached_property
    def kept(self) -> Kept:
        """The conclusion that is stored with it."""
        return kept_in(self.result.folder)

    @cached_property
    def opening(self) -> Opening:
        """The first screen of its own report."""
        return self.kept.opening(self.result)

    @property
    def question(self) -> str:
        """The title of its own report."""
        return self.result.description.question

    @property
    def label(self) -> str:
        """What it is, and the names of its folders, as in ``Study: timeouts``."""
        result = self.result
        kind = "Study" if result.study else "Sweep" if single_trial.only(result) is None else "Run"
        names = [folder.resolve().name for folder in dict.fromkeys(result.sources or [result.folder])]
        return f"{'Joined' if result.sources else kind}: {listed(names)}"

    @cached_property
    def badges(self) -> list[tuple[str, str]]:
        """The text and the look of each badge, which count its trials and what went wrong in them."""
        return badges_of(self.result, self.opening)

    @property
    def answer(self) -> list[str]:
        """The paragraphs of its answer. The later ones qualify the first, so only commands are left out."""
        trial = single_trial.only(self.result)
        verdict = [f"{headline}."] if trial is not None and (headline := harm.headline(trial)) else []
        first, *rest = [line for line in paragraphs(self.opening.lead) if not line.startswith(COMMANDS)] or [""]
        return [" ".join([*verdict, first]), *rest]

    @property
    def cautions(self) -> list[str]:
        """The sentences on harm, and on whatever could change its answer."""
        top = self.opening
        unfinished = ["It has not run to its end."] * (self.result.interrupted and self.result.study is None)
        return [*unfinished, *top.warnings, *(top.cautions if top.doubts is None else top.doubts)]

    @property
    def look(self) -> str:
        """The class that colours its answer: red after a violation or a failure, and amber beside a caution."""
        looks = {look for _, look in self.badges}
        return "invalid" if "invalid" in looks else "amber" if self.cautions or looks & {"amber", "unknown"} else ""


def title(sections: Sequence[RunSection]) -> str:
    """Return the title of the whole report, which names its runs."""
    return f"Report of {listed([each.result.folder.resolve().name for each in sections])}"


def summary_text(sections: Sequence[RunSection]) -> str:
    """Return the summary for a terminal."""
    parts = []
    for number, each in enumerate(sections, 1):
        counts = ", ".join(text for text, _ in each.badges)
        heading = f"{number}. " * (len(sections) > 1) + each.label + f" ({counts})" * bool(counts)
        lines = [heading, each.question, " ".join(each.answer), " ".join(each.cautions)]
        parts.append("\n".join(map(wrapped_text, filter(None, lines))))
    return "\n\n".join(parts + [APART] * (len(sections) > 1))


def write_sectioned(sections: Sequence[RunSection], out: Path, again: Again | None = None) -> Path:
    """Write the HTML report, and return ``out``. ``again`` returns the command that repeats a trial.

    Raises:
        UsageError: it cannot be written there.
    """
    bodies = [
        within(f"s{number}", page(each.result, each.kept, again=again, explanation=each.explanation, framed=False))
        for number, each in enumerate(sections, 1)
    ]
    template = environment().get_template("sectioned.html")
    return write_page(
        template.render(title=title(sections), sections=sections, bodies=bodies, apart=APART, home=HOME), out
    )


def within(anchor: str, html: str) -> str:
    """Return a section's HTML with its anchor before every id and every reference to one, so that all ids differ.

    A link to the top of the report leads to the top of the section. Users' text is escaped, so it never matches a tag.

    >>> within("s2", '<a id="x" href="#y" title="url(#y)">id="x"</a> <a href="#"><g clip-path="url(#z)">')
    '<a id="s2-x" href="#s2-y" title="url(#y)">id="x"</a> <a href="#s2"><g clip-path="url(#s2-z)">'
    """

    def renamed(attribute: re.Match[str]) -> str:
        name, value = attribute.groups()
        if name in ("id", "data-for"):
            value = f"{anchor}-{value}"
        elif name in ("href", "xlink:href") and value.startswith("#"):
            value = f"#{anchor}" if value == "#" else f"#{anchor}-{value[1:]}"
        elif name in _PAINTED:
            value = value.replace("url(#", f"url(#{anchor}-")
        return f'{name}="{value}"'

    return _TAG.sub(lambda tag: _ATTRIBUTE.sub(renamed, tag[0]), html)


def write_sectioned_markdown(sections: Sequence[RunSection], out: Path) -> Path:
    """Write the report as Markdown, with the plots of each section in a folder of its own, and return ``out``.

    Raises:
        UsageError: it cannot be written there.
    """
    summary, bodies = [f"# {plain(title(sections))}", APART], []
    for number, each in enumerate(sections, 1):
        lines = [f"**{plain(each.label)}.** {plain(' '.join(each.answer))}"]
        lines += [f"⚠️ {plain(line)}" for line in each.cautions]
        summary.append(f"{number}. {' '.join(lines)}")
        figures = Path(markdown.FOLDER, f"section-{number}")
        bodies.append(markdown.with_figures(each.result, out, figures, each.kept, each.explanation))
    return write_page("\n\n".join([*summary, *bodies]), out)
