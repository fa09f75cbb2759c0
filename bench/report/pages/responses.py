"""What the responses of ``bench serve`` share: the scripts that may run in them, refusals, and redirections."""

import base64
import functools
import hashlib
from collections.abc import Iterable
from http import HTTPStatus

SCRIPTS = (
    '{% include "table.js" %}\n{% include "pointer.js" %}',  # report.html
    '{% include "table.js" %}',  # answer.html
    '{% include "index.js" %}',
    '{% include "progress.js" %}',
)
"""What stands between the ``<script>`` tags of the templates."""


@functools.cache
def scripts() -> tuple[bytes, ...]:
    """The scripts of the templates, as they stand in pages."""
    from ..templates import environment

    return tuple(environment().from_string(text).render().encode() for text in SCRIPTS)


@functools.cache
def policy() -> str:
    """The ``Content-Security-Policy`` of the list of runs, of reports and of files."""
    return policy_for(scripts())


def policy_for(allowed: Iterable[bytes]) -> str:
    """A ``Content-Security-Policy`` under which these scripts run, and reach only this server."""
    known = " ".join(f"'sha256-{base64.b64encode(hashlib.sha256(each).digest()).decode()}'" for each in allowed)
    return (
        f"default-src 'none'; style-src 'unsafe-inline'; script-src {known}; img-src 'self' data:; base-uri 'none'; "
        "connect-src 'self'; form-action 'self'; frame-ancestors 'none'"
    )


class Refused(Exception):
    """A request that is not answered, with its status and a sentence."""

    def __init__(self, status: HTTPStatus, sentence: str) -> None:
        super().__init__(sentence)
        self.status = status


def not_found() -> Refused:
    """The one answer for what is not there, what is hidden, and what leads out of the folder."""
    return Refused(HTTPStatus.NOT_FOUND, "There is no such page. The start page has the list of runs.")


class Moved(Exception):
    """A request that is sent on to another path of this server, which is given without the token."""

    def __init__(self, to: str) -> None:
        super().__init__(to)
        self.to = to


def refusal_page(refused: Refused, home: str) -> str:
    """Return the HTML of a refusal. ``home`` is the address of the start page, or empty if the token was missing."""
    from ..templates import environment

    return str(environment().get_template("refused.html").render(status=refused.status, why=str(refused), home=home))
