"""Variants of kv.py, and the command that runs them."""

import shlex
import shutil
import subprocess
import sys
from pathlib import Path

from bench.subject import subject_of
from bench.trial import Trial

HERE = Path(__file__).parent
NOT_ADVERTISED = (
    "command=lambda m: [*command(m)[:5], *['--primary', '--backups', *map(Member.at, m.peers)] * m.is_first]"
)
"""A change to kv.py, after which the primary reaches its backups where they listen."""


def write(folder: Path, changes: str = "", code: str = "", name: str = "kv") -> Path:
    """kv.py with further code, and with these arguments of ``server`` in place of its own."""
    folder.mkdir(exist_ok=True)
    shutil.copy(HERE / "store.py", folder)
    text = (HERE / "kv.py").read_text().replace("system = server(", "given = dict(")
    path = folder / f"{name}.py"
    path.write_text(f"{text}\n{code}\nsystem = server(**given | dict({changes}))\n")
    return path


def build(folder: Path, name: str, code: str = "") -> Path:
    """A build of store.py that logs its name when it starts and when it shuts down, and first runs this code."""
    start = f"""import os, signal, sys
print("{name} starts")
signal.signal(signal.SIGTERM, lambda *_: (os.write(1, b"{name} shuts down\\n"), os._exit(0)))
{code}
"""
    path = folder / f"{name}.py"
    path.write_text(start + (HERE / "store.py").read_text())
    return path


def bench(line: str) -> tuple[int, str]:
    """The exit code of a command, and its output on one line."""
    done = subprocess.run(
        [sys.executable, "-m", "bench", *shlex.split(line)], capture_output=True, text=True, check=False
    )
    assert "Traceback" not in done.stderr, done.stderr
    return done.returncode, " ".join((done.stdout + done.stderr).split())


def own_commands(trial: Trial) -> list[str]:
    return subject_of(trial.protocol).commands(trial)
