"""The pages about several runs that lie beside them: those of ``bench report A B`` and of ``bench compare``.

Such a file has no folder from which it could be rendered again, so it counts only if it has the user's signature.
"""

import html
import re
from pathlib import Path
from typing import NamedTuple

from ..stored_markup import own_page

REPORT, COMPARISON = KINDS = ("report", "comparison")
_TITLE = re.compile(r"<title>(.*?)</title>", re.DOTALL)
_ANSWER = re.compile(r'<div class="answer[^>]*>\s*<p[^>]*>(.*?)</p>', re.DOTALL)


class Document(NamedTuple):
    """A page, with its kind, its title and the first sentence of its answer as plain text."""

    html: str
    kind: str
    title: str
    answer: str


def read(file: Path) -> Document | None:
    """Return the page in a file, or None unless one of the user's commands wrote it and nobody has changed it since."""
    if file.suffix != ".html" or file.name.startswith(".") or file.is_symlink() or not file.is_file():
        return None
    try:
        page = own_page(file.read_bytes().decode(errors="replace"))
    except OSError:
        return None
    if page is None:
        return None
    kind = COMPARISON if '<body class="compared">' in page else REPORT
    return Document(page, kind, _text(_TITLE, page), _text(_ANSWER, page))


def _text(pattern: re.Pattern[str], page: str) -> str:
    """The page is one of our templates, in which every ``<`` begins a tag."""
    found = pattern.search(page)
    return html.unescape(re.sub(r"<[^>]*>", "", found[1])) if found else ""
