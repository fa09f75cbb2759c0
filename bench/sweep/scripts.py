"""Finding and loading sweep scripts: Python files in ``experiments/`` with a ``sweep`` at their top level.

They lie beside the packages, in a checkout as well as where quorumbench is installed.
"""

import ast
import functools
import shlex
import sys
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass
from pathlib import Path
from types import ModuleType

from .. import plugins
from ..errors import UsageError, nearest_name, unknown_name
from ..subject import all_names, declares_family, subject_of
from ..support.bundle import families, functions, loading
from ..support.provenance import ROOT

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


def script_of(
    name: str | Path, what: str = "sweep", *, others: Sequence[object] = (), given: Collection[str] = ()
) -> Path | None:
    """Return the path of the sweep or study script of that name, or None for a protocol or a real system.

    A file that declares a protocol counts as a protocol. If a script and a protocol have the same name, the script is
    chosen, unless the rest of the command makes sense only for a protocol.

    Args:
        name: the first name on the command line.
        what: ``sweep`` or ``study``.
        others: the other names on the command line.
        given: the options of ``bench run`` that were given. Any but ``--fault`` selects the protocol.

    Raises:
        UsageError: the name is not that of a script, a protocol or a real system.
    """
    compared = any(not isinstance(each, str) or subject_of(each).installed or each.endswith(".py") for each in others)
    only_for_protocols = compared or set(given) - ({"fault"} if what == "sweep" else set())
    installed = subject_of(str(name)).installed
    if installed and (only_for_protocols or not (Path(name).is_file() or named(str(name), what))):
        return None
    located = families.locate(Path(name)) if str(name).endswith(".py") else None
    try:
        path = find(name if located is None or located == Path(name).resolve() else located, what)
    except UnknownScriptError:
        text = str(name)
        if "/" in text:
            raise
        if text.lower() in (*plugins.AKIN, *plugins.PARTS):
            raise plugins.unknown_product(f"{what} script or protocol", text, ()) from None
        verb = "list sweeps" if what == "sweep" else "tune"
        stems = [script.path.stem for script in discover(what=what)]
        known = {*stems, *all_names()}
        nearest = nearest_name(f"{what} script", text, known)
        raise UsageError(f"{nearest} ('bench {verb}' lists the scripts, and 'bench list' the protocols)") from None
    return None if declares_family(path) else path
