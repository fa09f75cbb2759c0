"""``python -m tests.released`` adds this checkout's API to ``api/``. It writes nothing if a promise is broken."""

from __future__ import annotations

import json
import sys
from pathlib import Path

from bench.systems.registry import OURS
from tests.released import snapshot
from tests.released.areas import AREAS, built_in
from tests.released.python_names import documented


def _default_trials() -> set[str]:
    sizes = {name: {"nodes": getattr(system, "nodes", 3)} for name, system in OURS.items()}
    return {f"{name} {json.dumps(sizes.get(name, {}))}" for name in built_in()}


def add_release(folder: Path = snapshot.FOLDER) -> list[str]:
    """Returns the broken promises."""
    new_subjects = {"python": documented(), "trials": _default_trials()}
    problems, extended = [], {}
    for area, offered in AREAS.items():
        released = snapshot.read(area, folder)
        present = offered({*released, *new_subjects.get(area, ())})
        problems += snapshot.broken(released, present)
        # A released name that is not documented, or a trial that is only an example, gains no further promises.
        # An example that was just added has none yet, and gets its first ones.
        growing = {*new_subjects.get(area, present), *(subject for subject, facts in released.items() if not facts)}
        extended[area] = released | {subject: present[subject] for subject in growing if subject in present}
    if not problems:
        for area, facts in extended.items():
            snapshot.write(area, facts, folder)
    return problems


if __name__ == "__main__":
    sys.exit("\n".join(add_release()) or 0)
