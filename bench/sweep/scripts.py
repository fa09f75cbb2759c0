"""Finding and loading sweep scripts: Python files in ``experiments/`` with a ``sweep`` at their top level.

They lie beside the packages, in a checkout as well as where quorumbench is installed.
"""

from __future__ import annotations

import ast
import functools
import shlex
import sys
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from pathlib import Path
from types import ModuleType

from ..bundle import functions, loading
from ..errors import UsageError, unknown_name
from ..provenance import ROOT
from ..results.result import Options
from .api import Sweep
from .executing import execute, process_start
from .origin import titled
from .preparing import script_name

FOLDER = ROOT / "experiments"


@dataclass(frozen=True)
class Script:
    """A sweep script that was found.

    Attributes:
        name: ``SECTION/SCRIPT``, without ``.py``.
        path: of the file.
        summary: the first line of its docstring.
    """

    name: str
    path: Path
    summary: str


def discover(folder: Path | None = None, what: str | None = "sweep") -> list[Script]:
    """The scripts in ``experiments/`` (of the project, by default) that declare a ``sweep`` (or another ``what``; None:
    all that can be run), by name; none of them is executed.
    """
    return _declaring(what, (FOLDER if folder is None else folder).glob("*/*.py"))


def named(stem: str, what: str = "sweep") -> list[Script]:
    """Those of :func:`discover` whose file has this name. It parses no others, which would take most of a second."""
    return _declaring(what, (path for path in FOLDER.glob("*/*.py") if path.stem == stem))


def _declaring(what: str | None, paths: Iterable[Path]) -> list[Script]:
    found = []
    for path in sorted(paths):
        try:
            outline = _outline(path.read_text())
        except (SyntaxError, OSError, UnicodeDecodeError):
            continue
        if "main" in outline.functions if what is None else what in outline.variables:
            found.append(Script(f"{path.parent.name}/{path.stem}", path, outline.summary))
    return found


@dataclass(frozen=True)
class _Outline:
    """The first line of a script's docstring, and the names that its top level defines."""

    summary: str
    functions: frozenset[str]
    variables: frozenset[str]


@functools.lru_cache(maxsize=1024)
def _outline(source: str) -> _Outline:
    """Cached by text, because a listing searches all scripts up to four times."""
    tree = ast.parse(source)
    targets = [target for node in tree.body if isinstance(node, ast.Assign) for target in node.targets]
    targets += [node.target for node in tree.body if isinstance(node, ast.AnnAssign)]
    return _Outline(
        summary=(ast.get_docstring(tree) or "").partition("\n")[0],
        functions=frozenset(node.name for node in tree.body if isinstance(node, ast.FunctionDef)),
        variables=frozenset(target.id for target in targets if isinstance(target, ast.Name)),
    )


class UnknownScriptError(UsageError):
    """No script, folder or file has that name."""


def find(name: str | Path, what: str = "sweep") -> Path:
    """The script of that path, ``SECTION/SCRIPT`` or ``SCRIPT``.

    Raises:
        UsageError: there is none; the nearest is named.
    """
    path = Path(name)
    if path.is_file():
        return path
    text = path.as_posix().removesuffix(".py")
    for script in named(text.rpartition("/")[2], what):
        if text in (script.name, script.name.partition("/")[2]) or text.endswith("/" + script.name):
            return script.path
    if path.is_dir():  # only now: a sweep's results are often kept under its own name
        raise UsageError(f"{path} is a folder: give one of its {what} scripts")
    other = next((path for path in sorted(FOLDER.glob("*/*.py")) if text in _names(path)), None)
    if other is not None:
        raise UsageError(f"{name} declares no {what}, and runs by itself: python {typed(other)} (see its --help)")
    known = [script.name if "/" in text else script.name.partition("/")[2] for script in discover(what=what)]
    raise UnknownScriptError(*unknown_name(f"{what} script", str(name), known).args)


def typed(path: Path) -> str:
    """A path as one would type it here: from the current folder, where it lies below that."""
    here = Path.cwd()
    return shlex.quote(str(path.relative_to(here) if path.is_relative_to(here) else path))


def _names(path: Path) -> tuple[str, str]:
    return path.stem, f"{path.parent.name}/{path.stem}"


def load(path: Path) -> Sweep:
    """The ``sweep`` of a script.

    Raises:
        UsageError: the script fails, or declares none.
    """
    module = module_of(path, "sweep")
    sweep = getattr(module, "sweep", None)
    if not isinstance(sweep, Sweep):
        others = [name for name, value in vars(module).items() if isinstance(value, Sweep)]
        hint = (
            f"it calls its sweep {others[0]}: call it sweep"
            if others
            else "assign a bench.sweep.Sweep to the name sweep"
        )
        raise UsageError(f"the script {path} declares no sweep: {hint}")
    return titled(sweep, module)


def declared(path: Path, what: str) -> object:
    """What a script has under that name; None if nothing.

    Raises:
        UsageError: the script fails.
    """
    return getattr(module_of(path, what), what, None)


def module_of(path: Path, what: str) -> ModuleType:
    """A script, run as a module of its own: a ``sweep``, or another ``what``.

    Raises:
        UsageError: the script fails.
    """
    if path.suffix != ".py":
        raise UsageError(f"{path} is not a Python file")
    source = loading.script_source(path, what)
    sys.modules.pop(source.module, None)
    module = loading.load(source, f"the script {path}")
    functions.note_script(source, getattr(getattr(module, what, None), "__dict__", {}).values())
    return module


def cli_run(path: str | Path, overrides: Sequence[str] = (), options: Options | None = None) -> int:
    """What ``bench sweep SCRIPT key=v1,v2 ...`` does; returns the exit code.

    Args:
        path: of a script, or its name as in :func:`discover`.
        overrides: ``key=v1,v2``.
        options: None for the script's own.

    Raises:
        UsageError: no such script, or it cannot be loaded. A bad grid or option is printed and returns 2.
    """
    script = find(path)
    sweep = load(script)
    options = options or Options()
    began = process_start() if options.began is None else options.began
    return execute(sweep, replace(options, overrides=tuple(overrides), began=began), script_name(script), script)
