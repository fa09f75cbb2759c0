"""What `make` does before it installs, and its demo without Linux. Each test has a copy, and nothing is installed."""

import os
import shutil
import subprocess
import sys
from pathlib import Path

import pytest

import bench
from bench.support.provenance import ROOT

pytestmark = pytest.mark.skipif(shutil.which("make") is None, reason="needs make")

PYTHON = """#!{python} -IS
import os, pathlib, platform, runpy, shutil, sys, sysconfig
words, me = sys.argv[1:], pathlib.Path(sys.argv[0])
if words[0] != "-m":
    platform.libc_ver()  # the first call imports modules that look at the version
    sysconfig.get_config_vars()
    {disguise}
    runpy.run_path(words[0], run_name="__main__")
with open("calls", "a") as calls:
    print(*words[1:3], file=calls)
if words[1] == "venv":
    shutil.rmtree(".venv", ignore_errors=True)
    os.makedirs(".venv/bin")
    shutil.copy(me, ".venv/bin/python")
    for name in ("activate", "pip"):
        pathlib.Path(".venv/bin", name).touch()
elif words[1] == "ensurepip":
    me.with_name("pip").touch()
else:
    sys.exit(not me.with_name("pip").exists())
"""
"""Runs a script as another Python would, and records the calls of venv, ensurepip and pip."""
NEXT_PYTHON = "sys.version_info = (3, 15, 0)"


@pytest.fixture
def clone(tmp_path: Path) -> Path:
    shutil.copytree(ROOT / ".ci", tmp_path / ".ci")
    for name in ("Makefile", "pyproject.toml", "constraints.txt", ".python-version"):
        shutil.copy(ROOT / name, tmp_path)
    return tmp_path


def program(path: Path, text: str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text)
    path.chmod(0o755)
    return path


def fake_python(path: Path, disguise: str = "") -> Path:
    return program(path, PYTHON.format(python=os.path.realpath(sys.executable), disguise=disguise))


def make(clone: Path, *words: str, **variables: str) -> subprocess.CompletedProcess[str]:
    """Run make as on a machine without uv, unless ``words`` name one."""
    environment = {name: value for name, value in os.environ.items() if not name.startswith("MAKE")} | variables
    environment.pop("PYTHON", None)
    command = ["make", "UV=", *words]
    return subprocess.run(command, cwd=clone, env=environment, capture_output=True, text=True, check=False)


def set_up(clone: Path) -> list[str]:
    done = make(clone, "setup", f"PYTHON={fake_python(clone / 'python')}")
    assert done.returncode == 0 and (clone / ".venv" / ".installed").exists(), done.stderr
    return (clone / "calls").read_text().splitlines()


@pytest.mark.parametrize(
    ("disguise", "said"),
    [
        (NEXT_PYTHON, "and this is CPython 3.15"),
        ("sys.version_info = (3, 9, 6)", "this is CPython 3.9.6"),
        ("sys.version_info = (3, 14, 1)", "this is CPython 3.14.1"),
        ("platform.python_implementation = lambda: 'PyPy'", "this is PyPy"),
        ("sysconfig.get_config_vars()['Py_GIL_DISABLED'] = 1", "this is free-threaded"),
        ("platform.system, platform.machine = lambda: 'Darwin', lambda: 'x86_64'", "this is Darwin on x86_64"),
        ("platform.system, platform.machine, platform.libc_ver = 'Linux'.strip, 'x86_64'.strip, lambda: ' '", "glibc"),
    ],
    ids=["too new", "too old", "leaking", "PyPy", "free-threaded", "Intel Mac", "musl"],
)
def test_a_python_without_a_wheel_of_ray_is_refused_before_any_change(clone: Path, disguise: str, said: str) -> None:
    done = make(clone, "demo", f"PYTHON={fake_python(clone / 'python', disguise)}")
    assert done.returncode == 2 and said in done.stderr, done.stderr
    assert not (clone / "calls").exists() and not (clone / ".venv").exists()


def test_a_missing_python_is_named_with_both_ways_to_get_it(clone: Path) -> None:
    (clone / ".python-version").write_text("3.99\n")
    done = make(clone, "demo")
    missing, with_uv, without, _ = done.stderr.splitlines()
    assert done.returncode == 2 and "python3.99" in missing and "uv" in with_uv and "PYTHON=" in without
    assert not (clone / ".venv").exists()


@pytest.mark.parametrize("chosen", [False, True])
def test_uv_installs_and_provides_the_python_unless_one_is_chosen(clone: Path, chosen: bool) -> None:
    python = fake_python(clone / "python")
    create = f"mkdir -p .venv/bin && cp {python} .venv/bin"
    uv = program(clone / "uv", f'#!/bin/sh\necho "uv $*" >>calls\n[ "$1" != venv ] || {{ {create}; }}\n')
    done = make(clone, "setup", f"UV={uv}", *[f"PYTHON={python}"] * chosen)
    created, filled = (clone / "calls").read_text().splitlines()
    assert done.returncode == 0 and filled.startswith("uv pip install") and "constraints.txt" in filled
    assert created == "venv --clear" if chosen else "cpython>=3.14.2,<3.15" in created


@pytest.mark.parametrize("state", ["absent", "empty", "interrupted", "of a refused Python", "of a removed Python"])
def test_an_unusable_environment_is_created_again(clone: Path, state: str) -> None:
    folder = clone / ".venv" / "bin"
    if state != "absent":
        folder.mkdir(parents=True)
    if state == "interrupted":
        fake_python(folder / "python")
    elif state == "of a refused Python":
        fake_python(folder / "python", NEXT_PYTHON)
        (folder / "activate").touch()
    elif state == "of a removed Python":
        (folder / "python").symlink_to(clone / "gone")
        (folder.parent / ".installed").touch()
    assert set_up(clone) == ["venv --clear", "pip install"]


def test_an_environment_that_only_lacks_pip_is_kept(clone: Path) -> None:
    fake_python(clone / ".venv" / "bin" / "python").with_name("activate").touch()
    calls = set_up(clone)
    assert calls == ["pip --version", "ensurepip", "pip install"]
    assert set_up(clone) == calls, "a finished one is left alone"


def installed(clone: Path, bench_runs: str) -> None:
    program(clone / ".venv" / "bin" / "python", f'#!/bin/sh\nexec "{sys.executable}" "$@"\n')
    program(clone / ".venv" / "bin" / "bench", f'#!/bin/sh\nexec {bench_runs} "$@"\n')
    (clone / ".venv" / ".installed").touch()


@pytest.mark.linux
def test_on_linux_the_demo_is_live(clone: Path) -> None:
    installed(clone, "echo")
    done = make(clone, "demo")
    assert done.returncode == 0 and "--decide" in done.stdout and "sim" not in done.stdout


@pytest.mark.long
def test_without_linux_the_demo_simulates_and_says_so(clone: Path) -> None:
    installed(clone, f'"{sys.executable}" -m bench')
    done = make(clone, "demo", PYTHONPATH=os.pathsep.join((str(ROOT / "tests/bench/without_linux"), str(ROOT))))
    assert done.returncode == 0, done.stdout + done.stderr
    assert done.stdout.startswith("Live trials need Linux, so the demo simulates") and "report: " in done.stdout
    (report,) = clone.glob("runs/*/report.html")
    assert set(bench.load(report.parent)["runtime"]) == {"sim"}
