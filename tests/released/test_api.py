"""The released API still holds, and the check notices when it does not."""

from __future__ import annotations

import shutil
from pathlib import Path
from typing import Any

import pytest

import bench
from bench.cli import sweep
from bench.provenance import ROOT
from bench.sweep import scripts
from protocols.registry import MODULES
from tests.released import snapshot
from tests.released.__main__ import add_release
from tests.released.areas import AREAS

LOAD = "bench.python:load"


def broken(area: str, subject: str = "") -> list[str]:
    released = snapshot.read(area)
    if subject:
        released = {subject: released[subject]}
    assert released
    return snapshot.broken(released, AREAS[area](released))


@pytest.mark.parametrize(
    "area", [pytest.param(area, marks=pytest.mark.long) if area == "experiments" else area for area in AREAS]
)
def test_what_was_released_still_holds(area: str) -> None:
    found = broken(area)
    assert not found, "\n".join(["see tests/released/README.md", *found])


def test_released_scripts_exist() -> None:
    names = [command.split()[-1] for command in snapshot.read("experiments")]
    assert [name for name in names if not (scripts.FOLDER / f"{name}.py").is_file()] == []


def test_the_changelog_has_this_version() -> None:
    assert f"## {bench.__version__}" in (ROOT / "CHANGELOG.md").read_text().splitlines()


def test_a_removed_name_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delattr("bench.python.load")
    assert broken("python", LOAD) == [f"{LOAD} is gone"]


@pytest.mark.parametrize(
    ("edited", "expected"),
    [
        pytest.param(lambda: None, ["has lost path='runs'", "has lost positional path"], id="no argument"),
        pytest.param(lambda path="out": None, ["has lost path='runs'"], id="other default"),
        pytest.param(lambda path: None, ["has lost path='runs'", "now requires path"], id="no default"),
        pytest.param(lambda new=1, path="runs": None, ["has lost positional path"], id="moved"),
        pytest.param(lambda path="runs", /: None, ["has lost positional path"], id="no keyword"),
        pytest.param(lambda path="runs", *, new: None, ["now requires new"], id="new and required"),
        pytest.param(lambda path="runs", new=1: None, [], id="new and optional"),
    ],
)
def test_a_signature_may_only_grow(edited: Any, expected: list[str], monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("bench.python.load", lambda path="runs": None)
    released = AREAS["python"]([LOAD])
    monkeypatch.setattr("bench.python.load", edited)
    assert snapshot.broken(released, AREAS["python"]([LOAD])) == [f"{LOAD} {each}" for each in expected]


def test_a_removed_flag_and_a_changed_default_are_found(monkeypatch: pytest.MonkeyPatch) -> None:
    options = {each.name: each for each in sweep.command.params}
    monkeypatch.setattr(options["no_live"], "opts", ["--only-sim"])
    monkeypatch.setattr(options["seeds"], "default", 7)
    lost = ["--no-live alone", "--no-live=", "--seeds="]
    assert broken("commands") == [f"bench sweep has lost {fact}" for fact in lost]


def test_a_removed_column_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("bench.results.hosts.columns", lambda result: {"hosts": "one"})
    subject = "bench.load of 494af83/live-sweep"
    assert broken("columns", subject) == [
        f"{subject} has lost {each}" for each in ("hosts: number", "ran_on", "ran_on: other")
    ]


def test_a_removed_protocol_is_found(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("protocols.registry.MODULES", {name: MODULES[name] for name in MODULES if name != "abd"})
    assert "parameters of abd is gone" in broken("names")


@pytest.mark.long
def test_a_release_adds_promises_and_drops_none(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    folder = shutil.copytree(snapshot.FOLDER, tmp_path / "api")
    snapshot.write("python", {}, folder)
    assert add_release(folder) == []
    added = snapshot.read("python", folder)
    assert "path='runs'" in added[LOAD]
    assert "bench.sweep.api:Sweep.run" in added
    for area in AREAS.keys() - {"python"}:
        assert snapshot.broken(snapshot.read(area), snapshot.read(area, folder)) == []

    monkeypatch.delattr("bench.python.find_knee")  # not load, which the areas themselves call
    assert "bench.python:find_knee is gone" in add_release(folder)
    assert snapshot.read("python", folder) == added
