"""What commands of the core ask of an add-on: the interfaces of the entry points in ``quorumbench.hooks``.

Each entry point names a module or an object with the members of one interface. The commands work without it.
"""

from pathlib import Path
from typing import TYPE_CHECKING, Protocol

from .. import plugins
from ..errors import UsageError

if TYPE_CHECKING:
    from ..report.pages.serving import Server
    from ..report.pages.site import Site
    from ..trial import Trial

KIND = "hooks"


class Scenarios(Protocol):
    """The hook ``scenarios``. A scenario is a script that reproduces a violation; ``bench run`` runs and writes it."""

    def run(self, path: str, *, quiet: bool, json_to: str | None = None) -> int:
        """Run the script at ``path``, print the outcome, and return the exit code."""

    def shrink(self, trial: Trial, check: str, folder: Path, *, quiet: bool) -> None:
        """Reduce a simulated trial that fails ``check`` to a script in the folder of its run."""

    def of_mutant(self, protocol: str, mutant: str) -> Path | None:
        """Return a stored script that shows the mistake of a mutant, or None if there is none."""


class Forms(Protocol):
    """The hook ``forms``, which adds pages that start work to those with which ``bench serve`` shows runs."""

    def server(self, site: Site, port: int) -> Server:
        """Return a server, bound to ``port``, of the site's pages and the forms."""


def scenarios() -> Scenarios | None:
    """The registered hook ``scenarios``, if there is one."""
    return plugins.load(KIND, "scenarios") if plugins.has(KIND, "scenarios") else None


def required_scenarios(needed_by: str) -> Scenarios:
    """The hook ``scenarios``, for an option or a file that cannot do without it.

    Raises:
        UsageError: there is none.
    """
    found = scenarios()
    if found is None:
        raise UsageError(f"{needed_by} needs an add-on that runs and writes scenarios, and none is installed")
    return found


def forms() -> Forms | None:
    """The registered hook ``forms``, if there is one."""
    return plugins.load(KIND, "forms") if plugins.has(KIND, "forms") else None
