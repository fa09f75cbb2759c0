"""No report executes what a folder names, unless this user's own command stored it or the user gives --trust."""

import shutil
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import msgspec
import pytest

import bench
from bench.errors import UsageError
from bench.report.pages.site import Site
from bench.report.sources import load
from bench.results.result import SweepResult
from bench.results.store import RunFolder
from bench.spec.command import command_of
from bench.support.bundle import archives, families
from bench.trial import Result

from .project import edit
from .test_copies import RUN, archive_in, next_command
from .test_families import main

SWEEP = ["sweep", "project/mine.py", "--duration", "0.3", "--rate", "100", "--runtime", "sim", "--jobs", "1", "--plain"]
RAN = Path("ran")
"""The protocol's file, and whatever a test puts in its place, creates this one when it is executed."""
MARK = f"open({RAN.name!r}, 'w').close()\n"
Become = Callable[[str], None]


@pytest.fixture
def become(project: Path, monkeypatch: pytest.MonkeyPatch) -> Become:
    """Go on as another user, who has another key."""
    edit(project / "mine.py", "family =", f"{MARK}family =")
    return lambda user: monkeypatch.setenv("XDG_STATE_HOME", str(project.parent / user))


def sweep(*axes: str, out: str = "run") -> str:
    """Run a sweep, and return the key of its last trial."""
    assert main([*SWEEP, *axes, "--seeds", "1", "--out", out]) == 0
    next_command()
    RAN.unlink()
    return SweepResult.load(out).rows[-1].key


def executes(*words: str) -> bool:
    """Whether a command executes the protocol's file."""
    main(list(words))
    ran = RAN.exists()
    if "mine" in families.FILES:
        next_command()
    RAN.unlink(missing_ok=True)
    return ran


def rewrite(folder: str, change: Callable[[Result], Result]) -> None:
    files = RunFolder(Path(folder))
    files.append([msgspec.structs.replace(row, result=change(row.result)) for row in files.rows()])


@pytest.mark.parametrize(
    "command",
    [
        "report run --explain",
        "report run --trial KEY",
        "report run --trial KEY --out history.txt",
        "plot run --kind time --step 100ms --out plot.svg",
    ],
)
def test_a_report_runs_the_users_own_code_and_that_of_others_only_with_trust(become: Become, command: str) -> None:
    words = command.replace("KEY", sweep()).split()
    assert executes(*words)
    become("receiver")
    assert (executes(*words), executes(*words, "--trust")) == (False, True)
    assert not executes(*words)


def test_a_single_run_is_trusted_alike(become: Become) -> None:
    assert main(RUN) == 0
    next_command()
    RAN.unlink()
    assert executes("report", "latest", "--explain")
    become("receiver")
    assert main(["report", "latest", "--explain"]) == 2
    assert not RAN.exists()


def test_python_and_the_server_run_nothing_of_others(become: Become) -> None:
    key = sweep()
    become("receiver")
    site = Site(Path(), load, command_of)
    assert site.report("run") and site.trial("run", key)
    for call in (lambda: bench.explain("run"), lambda: SweepResult.load("run").history(key)):
        with pytest.raises(UsageError, match="--trust"):
            call()
    assert not RAN.exists()
    assert len(SweepResult.load("run").history(key, trust=True)) > 0
    next_command()
    assert bench.explain("run", trust=True).splits


def test_resuming_or_joining_does_not_vouch_for_the_trials_of_others(become: Become, project: Path) -> None:
    theirs = sweep("nodes=3")
    become("receiver")
    shutil.copytree("run", "received")
    edit(project / "mine.py", "family =", "# the receiver's version\nfamily =")
    own = sweep("nodes=3")
    assert own != theirs
    assert executes("report", "run", "--trial", own)
    assert not executes("report", "run", "--trial", theirs)
    assert not executes("report", "run", "received", "--trial", theirs)


@pytest.mark.parametrize("how", ["content", "name", "folder"])
def test_a_signed_run_that_comes_back_with_other_code_is_not_run(become: Become, project: Path, how: str) -> None:
    sweep()
    archive, other = archive_in("run"), archives.pack({"mine.py": MARK.encode()})
    shutil.rmtree(project)
    if how == "content":
        archive.write_bytes(other)
    elif how == "name":
        archive.with_name(archives.name_of(other)).write_bytes(other)
        named = {"protocol_copies": {"mine": f"code/{archives.name_of(other)}/mine.py"}}
        rewrite("run", lambda result: msgspec.structs.replace(result, provenance=result.provenance | named))
    else:
        archive.unlink()
        archive.mkdir()
        (archive / "mine.py").write_text(MARK)
    assert main(["report", "run", "--explain"]) == 2
    assert not RAN.exists()


def test_a_signed_file_is_not_run_among_the_modules_of_others(become: Become, project: Path) -> None:
    sweep()
    shutil.copytree(project, "run/theirs")
    named = {families.STORED: {"mine": "run/theirs/mine.py"}}
    rewrite("run", lambda result: msgspec.structs.replace(result, provenance=result.provenance | named))
    assert main(["report", "run", "--explain"]) == 0
    assert families.is_copy(families.FILES["mine"])
    assert str(Path("run/theirs").resolve()) not in sys.path


def test_the_users_own_run_needs_the_copy_or_the_unchanged_original(become: Become, project: Path) -> None:
    sweep()
    shutil.copytree("run", "without", ignore=shutil.ignore_patterns("code"))
    assert executes("report", "without", "--explain")
    edit(project / "mine.py", "family =", "# edited\nfamily =")
    assert not executes("report", "without", "--explain")
    assert main(["report", "run", "--explain"]) == 0


@pytest.mark.parametrize("spec", [{"protocol": "program", "runtime": "ray"}, {"protocol": "project/mine.py"}])
def test_a_trial_that_only_claims_to_be_simulated_starts_nothing(
    become: Become, spec: dict[str, Any], monkeypatch: pytest.MonkeyPatch
) -> None:
    assert main(["sweep", "abd", *SWEEP[2:], "--seeds", "1", "--out", "run"]) == 0
    started: list[object] = []
    monkeypatch.setattr("bench.subject.program.run_on_actors", lambda *given: started.append(given))
    claimed = spec | {"params": {"bin": "true"}}
    rewrite("run", lambda each: msgspec.structs.replace(each, spec=msgspec.structs.replace(each.spec, **claimed)))
    key = SweepResult.load("run").rows[0].key
    for words in ([], ["--explain"], ["--trial", key], ["--trial", key, "--out", "history.txt"]):
        assert main(["report", "run", *words]) in (0, 2)
    assert (started, RAN.exists()) == ([], False)
