"""The command line that resumes a sweep, which an undecided answer prints."""

from __future__ import annotations

import shlex

from ..results.result import Options


def command_of(command: str, options: Options) -> str:
    """The command without ``--out``; empty for a sweep that only a program can start.

    Args:
        command: that of a sweep without a script.
        options: resolved.
    """
    if not command and not options.script:
        return ""
    words = words_of(options.script, options) if options.script else shlex.split(command)
    for flag, values in (("--fault", options.faults), ("--show", options.show), ("--note", options.notes)):
        words += [word for value in values for word in (flag, value)]
    given = {
        "--want": options.want or None,
        "--runtime": None if not options.script and options.runtime == "ray" else options.runtime,
        "--seeds": options.seeds_asked,
        "--live": options.live_asked,
        "--precision": options.precision,
        "--cells": options.cells,
        "--jobs": options.jobs,
        "--address": options.address,
        "--wait": options.wait_s,
        "--evidence-mb": options.evidence_mb,
    }
    words += [word for flag, value in given.items() if value is not None for word in (flag, str(value))]
    return shlex.join([*words, *["--no-floor"] * (not options.floor), *["--fail-on-harm"] * options.fail_on_harm])


def words_of(script: str, options: Options) -> list[str]:
    """The command that runs a script with the cells that these options give it."""
    return ["bench", "sweep", script, *options.overrides, *options.changes]
