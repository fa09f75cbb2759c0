"""The files in ``api/``: what the releases promise, and which of it no longer holds.

A line holds a subject, such as a function or a command, and then its facts, separated by tabs. A later version may add
subjects and facts, except for a fact that begins with ``requires``.
"""

from __future__ import annotations

from pathlib import Path

FOLDER = Path(__file__).with_name("api")
Facts = dict[str, set[str]]
"""The facts of each subject."""


def read(area: str, folder: Path = FOLDER) -> Facts:
    rows = [line.split("\t") for line in (folder / f"{area}.txt").read_text(encoding="utf-8").splitlines()]
    return {subject: set(facts) for subject, *facts in rows}


def write(area: str, facts: Facts, folder: Path = FOLDER) -> None:
    lines = ["\t".join([subject, *sorted(facts[subject])]) + "\n" for subject in sorted(facts)]
    (folder / f"{area}.txt").write_text("".join(lines), encoding="utf-8")


def _holds(fact: str, present: set[str]) -> bool:
    if fact in present:
        return True
    # More positional arguments may follow the released ones, and a required one may gain a default.
    longer = f"{fact} " if fact.startswith("positional ") else f"{fact.removeprefix('requires ')}="
    return any(each.startswith(longer) for each in present)


def broken(released: Facts, present: Facts) -> list[str]:
    """One line for each promise that is no longer kept."""
    found = []
    for subject, facts in released.items():
        if subject not in present:
            found.append(f"{subject} is gone")
            continue
        now = present[subject]
        found += [f"{subject} has lost {fact}" for fact in sorted(facts) if not _holds(fact, now)]
        found += [f"{subject} now {fact}" for fact in sorted(now - facts) if fact.startswith("requires ")]
    return found
