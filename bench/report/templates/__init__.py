"""Templates of the report (a package, so that an installed copy carries them)."""

from __future__ import annotations

import functools
from pathlib import Path
from typing import Any

from ...literal import printable


@functools.cache
def environment() -> Any:
    """The templates. Every value is escaped for HTML, and its control characters are shown as escapes."""
    import jinja2

    return jinja2.Environment(
        loader=jinja2.FileSystemLoader(Path(__file__).parent),
        autoescape=True,
        finalize=_shown,
        trim_blocks=True,
        lstrip_blocks=True,
        undefined=jinja2.StrictUndefined,
    )


def _shown(value: Any) -> Any:
    """The value in its own type, which tells markup from text."""
    return type(value)(printable(value)) if isinstance(value, str) and not value.isprintable() else value
