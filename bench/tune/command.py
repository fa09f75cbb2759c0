"""The command line of a study's script: that of ``bench tune``."""

from __future__ import annotations

import sys
from collections.abc import Sequence
from pathlib import Path
from typing import Any

import click

from ..errors import UsageError, storage_exit
from ..literal import escaped_output
from ..options import SectionedCommand, command_start, tune_options
from ..results.mirror import folder_for
from ..sweep.origin import titled
from ..sweep.preparing import script_name
from .api import TuneOptions, execute
from .study import Study


def options_of(settings: Sequence[str], given: dict[str, Any]) -> TuneOptions:
    """From what click found."""
    given["plain"] = True if given["plain"] else None
    given["out"] = None if given["out"] is None else folder_for(given["out"])
    given["floor"] = not given.pop("no_floor", False)
    given["began"] = command_start()
    label, asked = given.pop("publish_as", None), given.pop("publish", False)
    return TuneOptions(settings=tuple(settings), publish="" if asked and label is None else label, **given)


def parse(arguments: Sequence[str]) -> TuneOptions:
    """The options of a command line, after the name of the study.

    Raises:
        UsageError: they are malformed.
    """

    # The options of bench run are among the settings of a study of Study.of.
    @click.command(cls=SectionedCommand, context_settings={"ignore_unknown_options": True})
    @click.argument("settings", nargs=-1)
    @tune_options
    def command(settings: tuple[str, ...], **given: Any) -> TuneOptions:
        return options_of(settings, given)

    try:
        found: TuneOptions = command.main(list(arguments), standalone_mode=False)
    except click.ClickException as error:
        raise UsageError(error.format_message()) from None
    return found


@escaped_output()
def main(study: Study, argv: Sequence[str] | None = None) -> int:
    """The command line of a script; returns the exit code. ``--help`` and malformed arguments end the process."""
    study = titled(study, sys.modules["__main__"])
    takes = f"KEY=VALUE changes a setting: {', '.join(study.settings)}."
    if study.origin is not None:
        takes = "It also takes the values and options of 'bench tune PROTOCOL', which replace the script's own."
    context = {"help_option_names": ["-h", "--help"], "ignore_unknown_options": study.origin is not None}

    @click.command(cls=SectionedCommand, help=f"{study.question}\n\n{takes}", context_settings=context)
    @click.argument("settings", nargs=-1, metavar="[KEY=VALUE]...")
    @tune_options
    def command(settings: tuple[str, ...], **given: Any) -> int:
        script = Path(sys.argv[0])
        return execute(study, options_of(settings, given), script_name(script), script)

    try:
        return int(command.main(list(sys.argv[1:] if argv is None else argv), standalone_mode=False) or 0)
    except click.ClickException as error:
        print(f"bench: {error.format_message()}", file=sys.stderr)
    except UsageError as error:
        print(f"bench: {error}", file=sys.stderr)
    except OSError as error:
        return storage_exit(error)
    return 2
