"""How a command or a script ends: an error is one sentence on standard error, and an exit code."""

import re
import sys
import traceback
from collections.abc import Callable

import click

from ..errors import (
    EXIT_HARNESS,
    EXIT_USAGE,
    HarnessError,
    Interrupted,
    ProgramError,
    UsageError,
    closed_pipe_exit,
    overlong_path,
    storage_failure,
)
from .literal import escaped_output, one_line
from .uris import redacted

EXIT_INTERRUPTED = 130


@escaped_output()
def exit_code(command: Callable[[], int | None]) -> int:
    """Run a command, and return its exit code or that of its error."""
    try:
        code = command()
    except ProgramError as error:
        code = _say("\n".join(map(one_line, (error.sentence, *error.lines))), EXIT_USAGE)
    except UsageError as error:
        code = _say(one_line(str(error)), EXIT_USAGE)
    except click.exceptions.NoArgsIsHelpError as error:
        click.echo(error.format_message())
        code = EXIT_USAGE
    except click.ClickException as error:
        code = _say(_sentence(error), EXIT_USAGE)
    except HarnessError as error:
        code = _say(str(error), EXIT_HARNESS)
    except Interrupted as error:
        code = _say(f"interrupted: {error}", EXIT_INTERRUPTED)
    except (KeyboardInterrupt, click.Abort):  # only the verb knows what it has stored by now
        code = _say("interrupted", EXIT_INTERRUPTED)
    except BrokenPipeError:
        code = closed_pipe_exit()
    except MemoryError:
        code = _say("out of memory: this input is within the limits, but too large for this machine", EXIT_HARNESS)
    except Exception as error:
        if sentence := overlong_path(error):
            return _say(one_line(sentence), EXIT_USAGE)
        if sentence := storage_failure(error):
            return _say(sentence, EXIT_HARNESS)
        traceback.print_exc()
        code = _say(f"the harness failed: {type(error).__name__}: {error}", EXIT_HARNESS)
    return code or 0


def _say(sentence: str, code: int) -> int:
    print(f"bench: {redacted(sentence)}", file=sys.stderr)
    return code


def _sentence(error: click.ClickException) -> str:
    """Click's message, with a hint and with where help is."""
    message = sentence_of(error)
    if isinstance(error, click.UsageError) and error.ctx is not None:
        # Sweeps and studies take KEY=VALUE as it stands, so it is tried on the verbs that want an option before it.
        stray = re.search(r"unexpected extra argument \((\w+)=(\S+)\)$", message)
        known = [name for each in error.ctx.command.params for name in each.opts]
        if stray and (name := f"--{stray[1].replace('_', '-')}") in known:
            message += f": did you mean {name} {stray[2]}?"
        elif stray and "--param" in known:
            message += f": did you mean --param {stray[1]}={stray[2]}?"
        message += f" (see '{error.ctx.command_path} --help')"
    return message


def sentence_of(error: click.ClickException) -> str:
    """Click's message in the style of the others."""
    message = " ".join(error.format_message().split()).rstrip(".")
    return message[:1].lower() + message[1:]
