"""The reference in ``docs/reference``, written from docstrings: ``python -m bench.reference``.

``--check`` writes nothing and ends with 1 if a page is not what it would write.
"""

from __future__ import annotations

import importlib
import inspect
import re
import sys
from collections.abc import Iterable, Iterator
from itertools import chain
from pathlib import Path
from types import ModuleType
from typing import Any

import msgspec

from . import limits
from .atomic import write_file

FOLDER = Path("docs") / "reference"
PAGES: dict[str, tuple[str, tuple[str, ...]]] = {
    "protocols": (
        "Writing a protocol",
        (
            "protocols.node",
            "protocols.outcomes",
            "protocols.durable",
            "protocols.context",
            "protocols.events",
            "protocols.handlers",
            "protocols.family",
            "protocols.risks",
            "protocols.requests",
            "protocols.statemachine",
            "protocols.sessions",
            "protocols.retrier",
            "protocols.parameters",
            "protocols.consensus.clients",
            "protocols.consensus.raftlike",
            "protocols.consensus.logview",
        ),
    ),
    "trials": (
        "Trials and results",
        (
            "bench.trial",
            "bench.trial.figures",
            "bench.trial.harness",
            "bench.workload.spec",
            "bench.workload.kind",
            "bench.network.spec",
            "bench.network.latency",
            "bench.checkers.verdict",
        ),
    ),
    "faults": ("Faults", ("bench.faults.spec",)),
    "python": (
        "From Python",
        (
            "bench.python",
            "bench.plotting",
            "bench.advisor.review.findings",
            "bench.studies",
            "bench.sweep.api",
            "bench.results.result",
            "bench.tune.declarations",
            "bench.tune.study",
            "bench.hunt.scenario",
        ),
    ),
    "answers": (
        "Answers, and declaring a question",
        (
            "bench.results.answer",
            "bench.advisor.questions.question",
            "bench.advisor.questions.inputs",
            "bench.advisor.questions.forms",
            "bench.advisor.questions.trials",
            "bench.advisor.questions.plots",
            "bench.durations.distribution",
        ),
    ),
    "own-server": (
        "Declaring your own server",
        tuple(f"bench.systems.own.{name}" for name in ("declaration", "member", "http")),
    ),
    "systems": (
        "Declaring a real system",
        tuple(
            f"bench.systems.declared.{name}"
            for name in ("system", "description", "roles", "settings", "cluster", "router", "pool")
        )
        + tuple(f"bench.systems.{name}.program" for name in ("postgres", "redis", "etcd")),
    ),
    "extending": (
        "Extending",
        (
            "bench.plugins",
            "bench.systems.interface",
            "bench.network.measured",
            "bench.workload.ycsb",
            "bench.durations.reading",
            "bench.durations.measured",
            "bench.history.history",
        ),
    ),
}
"""Page -> (title, modules)."""
LISTED = {
    "protocols.node": "ProtocolError ConventionError Message AddServer RemoveServer Drain TransferLeadership Node",
    "protocols.family": "Invariant Occasional Mutant Liar Lie Glance Opinions Family",
    "protocols.sessions": "Evicted Stamps SessionTable",
    "protocols.parameters": "Within Parameters",
    "protocols.consensus.logview": "LogView",
    "bench.trial": "ServiceTimes Trial Result",
    "bench.workload.spec": "Call Workload",
    "bench.network.spec": "Regions Network",
    "bench.sweep.api": "Sweep",
    "bench.results.result": "Conclusion",
    "bench.tune.declarations": "Real Whole Choice Searched Objective Constraint Default",
    "bench.tune.study": "Study",
    "bench.hunt.scenario": "Scenario",
    "bench.plugins": "register_protocol",
    "bench.network.measured": "read_latency read_network",
    "bench.workload.ycsb": "translate",
    "bench.durations.reading": "read_durations",
    "bench.durations.measured": "Durations",
}
"""Module -> the only names that the reference lists. Its other names are for the harness itself."""
UNLISTED = {
    "protocols.handlers": "Handlers",
    "bench.network.latency": "sampler loss_of mean_of",
    "bench.faults.spec": "carried_out length_of",
    "bench.results.answer": "sentences",
    "bench.advisor.questions.inputs": "plain_name inputs_of size_text",
    "bench.durations.distribution": "seconds_in",
    "bench.systems.etcd.program": "url bracketed",
}
"""Module -> its few names that are for the harness itself."""
GATHERED = {"bench.python": ("trials", "sweeps", "results", "histories", "advice")}
"""Package -> its modules whose names it offers as its own, in the order of the page."""
ONLY_DECLARED = ("bench.tune.declarations", "bench.tune.study")
"""Modules whose classes a script only constructs. Their methods, unless static, are for the harness itself."""
DEFINITIONS = {
    "`etcd`": "checkers.object.revisions",
    "`mutex`": "checkers.object.mutex",
    "`kafka`": "checkers.object.kafka",
    "Committed offsets of `kafka`": "checkers.object.committed",
    "The levels `read-atomic` and `monotonic-atomic-view`": "checkers.transactions.atomic",
    "Convergent counters and sets": "checkers.convergent",
    "Counters": "checkers.convergent.counters",
    "Final reads": "checkers.convergent.finals",
    "`add-wins-set` and `two-phase-set`": "checkers.convergent.sets",
    "`broadcast`": "checkers.logs.broadcast",
    "`virtual-synchrony`": "checkers.logs.membership",
    "`atomic-commitment`": "checkers.logs.commitment",
    "How harm is counted": "checkers.harm",
}
"""Heading -> the module of :mod:`bench` whose docstring defines that model or measure."""
HISTORY_FILES = {
    "Order of events": "history.readers.recording",
    "Histories of locks": "history.readers.locks",
    "Logs of events": "history.emitted",
    "Long histories": "history.readers.packing",
}
"""Heading -> the module whose docstring says how such a history is read."""
DURATION_FILES = {
    "Tables": "durations.columns",
    "Lists": "durations.written",
    "GC logs": "durations.jvm",
    "Prometheus histograms": "durations.prometheus",
    "HdrHistogram logs": "durations.hdr",
    "Logs of etcd": "durations.etcd",
    "Exports of dashboards": "durations.exports",
}
"""Heading -> the module whose docstring says how such a file of measurements is read."""
SECTIONS = ("Args", "Attributes", "Class attributes", "Returns", "Raises", "Yields")
_ROLE = re.compile(r":\w+:`~?\.*([^`]+)`")
_ENTRY = re.compile(r"^([\w*][\w*, .]*?): (.*)$")


def pages() -> dict[str, str]:
    """The text of every page, by the name of its file."""
    found = {f"{name}.md": _page(title, modules) for name, (title, modules) in PAGES.items()}
    lines = ["# Reference", "", "Written from docstrings by `python -m bench.reference`; do not edit.", ""]
    for name, (title, modules) in PAGES.items():
        lines.append(f"- [{title}]({name}.md): {', '.join(f'`{module}`' for module in modules)}")
    lines.append("- [Questions](questions.md): the inputs of each question of `bench ask`")
    lines.append("- [Limits](limits.md): the largest files, trials, sweeps and studies, and how to raise a limit")
    lines.append("- [Models and formats](models.md): what `bench check` can judge and read")
    lines.append("- [Files of measurements](durations.md): how tables, GC logs and histograms are read")
    lines.append("- [Stricter than Maelstrom](maelstrom.md): each difference, and its consistency models")
    lines.append("- [Metrics](metrics.md): every metric with its unit, direction and definition")
    found |= {"questions.md": _questions(), "limits.md": _limits(), "models.md": _models(), "metrics.md": _metrics()}
    found |= {"maelstrom.md": _maelstrom(), "durations.md": _durations()}
    return {"README.md": "\n".join(lines) + "\n", **found}


def _questions() -> str:
    from .advisor.questions import catalog, describe

    head = ["# Questions", "", "Written from their declarations by `python -m bench.reference`; do not edit.", ""]
    return "\n".join(head + describe.reference(catalog.questions())) + "\n"


def _maelstrom() -> str:
    from .runtime.maelstrom import differences

    head = ["# Stricter than Maelstrom", "", "Written from its table by `python -m bench.reference`; do not edit.", ""]
    return "\n".join([*head, *differences.reference()]) + "\n"


def _limits() -> str:
    lines = ["# Limits", "", "Written from `bench/limits.py` by `python -m bench.reference`; do not edit.", ""]
    lines += _text(limits)
    for heading, group in limits.GROUPS.items():
        lines += ["", f"## {heading}", "", "| applies to | limit | raised by |", "|---|---|---|"]
        for each in group:
            raised = f"nothing: {each.fixed}" if each.fixed else f"`{each.variable}`"
            lines.append(f"| {each.about} | {each.shown(each.default)} | {raised} |")
    return "\n".join(lines) + "\n"


def _metrics() -> str:
    from .metrics.catalog import SECTIONS
    from .metrics.terms import OTHER_COLUMNS, TERMS

    lines = ["# Metrics", "", "Written from their declarations by `python -m bench.reference`; do not edit."]
    lines += ["", "Each is a column of a sweep's frame. `--show`, `--want` and `bench plot` take it without `_s`, too."]
    lines += ["", "## Terms", "", "| term | meaning |", "|---|---|"]
    lines += [f"| {term} | {meaning} |" for term, meaning in TERMS.items()]
    for heading, metrics in SECTIONS.items():
        lines += ["", f"## {heading}", "", "| column | unit | better | definition |", "|---|---|---|---|"]
        for each in metrics:
            names = ", ".join(f"`{name}`" for name in (each.name, *each.aliases))
            bound = f" `{each.censored_by}` says whether it is only a lower bound." * bool(each.censored_by)
            lines.append(
                f"| {names} | {each.unit} | {'more' if each.more_is_better else 'less'} | {each.definition}{bound} |"
            )
    lines += ["", "## Other columns", "", "| column | meaning |", "|---|---|"]
    lines += [f"| `{column}` | {meaning} |" for column, meaning in OTHER_COLUMNS.items()]
    return "\n".join(lines) + "\n"


def _models() -> str:
    from .checkers.table import MODELS
    from .history.readers import FORMATS

    def code(names: Iterable[str]) -> str:
        return ", ".join(f"`{name}`" for name in names)

    def cell(text: str) -> str:
        return text.replace("|", "&#124;")

    lines = ["# Models and formats", "", "Written from their tables by `python -m bench.reference`; do not edit."]
    lines += ["", "## Models", "", "| `--model` | checks | functions |", "|---|---|---|"]
    for model in MODELS.values():
        lines.append(f"| {code((model.name, *model.aliases))} | {cell(model.about)} | {code(model.functions)} |")
    lines += ["", "## Formats", "", "| `--format` | content |", "|---|---|"]
    lines += [f"| `{name}` | {cell(about)} |" for name, about in FORMATS.items()]
    lines += ["", "## Definitions", *_docstrings("###", DEFINITIONS)]
    lines += ["", "## How files are read", *_docstrings("###", HISTORY_FILES)]
    return "\n".join(lines) + "\n"


def _durations() -> str:
    head = ["# Files of measurements", "", "Written from docstrings by `python -m bench.reference`; do not edit."]
    return "\n".join([*head, *_docstrings("##", DURATION_FILES)]) + "\n"


def _docstrings(level: str, modules: dict[str, str]) -> Iterator[str]:
    """The docstring of each module under its heading."""
    for heading, name in modules.items():
        yield from ("", f"{level} {heading}", "", *_text(importlib.import_module(f"bench.{name}")))


def _page(title: str, modules: tuple[str, ...]) -> str:
    parts = [f"# {title}", "", "Written from docstrings by `python -m bench.reference`; do not edit."]
    for name in modules:
        module = importlib.import_module(name)
        parts += ["", f"## `{name}`", "", *_text(module)]
        sources = [importlib.import_module(f"{name}.{each}") for each in GATHERED.get(name, ())] or [module]
        for member, value in chain.from_iterable(map(_members, sources)):
            parts += ["", f"### `{_heading(member, value)}`{_remarks(value)}", "", *_text(value)]
            if inspect.isclass(value):
                for method, function in _methods(value, only_static=name in ONLY_DECLARED):
                    parts += ["", f"#### `{value.__name__}.{_heading(method, function)}`{_remarks(function)}"]
                    parts += ["", *_text(function)]
    return "\n".join(parts).rstrip() + "\n"


def _members(module: ModuleType) -> Iterator[tuple[str, Any]]:
    """Classes and functions for users that the module itself defines and documents, in the order of the source."""
    listed, unlisted = LISTED.get(module.__name__, "").split(), UNLISTED.get(module.__name__, "").split()
    own = [
        (name, value)
        for name, value in vars(module).items()
        if (name in listed if listed else not name.startswith("_") and name not in unlisted)
        and (inspect.isclass(value) or inspect.isfunction(value))
        and value.__module__ == module.__name__
        and value.__doc__
    ]
    yield from sorted(own, key=lambda each: inspect.getsourcelines(each[1])[1])


def _methods(cls: type, *, only_static: bool) -> Iterator[tuple[str, Any]]:
    for name, member in vars(cls).items():
        if only_static and not isinstance(member, staticmethod):
            continue
        value = member.__func__ if isinstance(member, staticmethod) else member
        function = value.fget if isinstance(value, property) else value
        if not name.startswith("_") and inspect.isfunction(function) and function.__doc__:
            yield name, value


def _remarks(value: Any) -> str:
    """What a heading says beside the signature."""
    remarks = ["async"] * inspect.iscoroutinefunction(value)
    remarks += ["abstract"] * getattr(value, "__isabstractmethod__", False)
    return f" ({', '.join(remarks)})" if remarks else ""


def _heading(name: str, value: Any) -> str:
    if isinstance(value, property):
        return name
    if inspect.isclass(value):
        if not issubclass(value, msgspec.Struct):
            return f"class {name}"
        fields = [_field(value, each) for each in value.__struct_fields__]
        return f"{name}({', '.join(fields)})"
    signature = inspect.signature(value)
    parameters = [each.replace(annotation=inspect.Parameter.empty) for each in signature.parameters.values()]
    return f"{name}{signature.replace(parameters=parameters, return_annotation=inspect.Signature.empty)}"


def _field(struct: type[msgspec.Struct], name: str) -> str:
    place = struct.__struct_fields__.index(name) - len(struct.__struct_fields__)
    defaults = struct.__struct_defaults__
    if -place > len(defaults) or defaults[place] is msgspec.NODEFAULT:
        return name
    default = defaults[place]
    text = repr(default) if isinstance(default, int | float | str | bool | type(None) | bytes) else "..."
    return f"{name}={text}"


def _text(value: Any) -> list[str]:
    """A docstring as Markdown."""
    target = value.fget if isinstance(value, property) else value
    document = inspect.cleandoc(target.__doc__ or "")
    lines: list[str] = []
    inside = literal = False
    for line in document.splitlines():
        line = _ROLE.sub(r"`\1`", line).replace("``", "`")
        stripped = line.strip()
        if stripped.rstrip(":") in SECTIONS and stripped.endswith(":"):
            inside, literal = True, False
            lines += ["", f"**{stripped.rstrip(':')}**", ""]
        elif inside and line.startswith("    ") and not line.startswith("     "):
            match = _ENTRY.match(stripped)
            lines.append(f"- `{match[1]}`: {match[2]}" if match else f"- {stripped}")
        elif inside and line.startswith("     "):
            lines.append(f"  {stripped}")
        elif inside and not stripped:
            lines.append("")
        else:
            inside = False
            if literal and stripped and not line.startswith(" "):
                literal = False
            lines.append(line[:-1] if line.endswith("::") else line)
            literal = literal or line.endswith("::")
    kept: list[str] = []
    for line in lines:
        if line or (kept and kept[-1]):
            kept.append(line)
    return kept


def main(arguments: list[str]) -> int:
    """Write the pages, or compare them."""
    stale = []
    for name, text in pages().items():
        path = FOLDER / name
        if not path.is_file() or path.read_text() != text:
            stale.append(name)
            if "--check" not in arguments:
                path.parent.mkdir(parents=True, exist_ok=True)
                write_file(path, text)
    if "--check" in arguments and stale:
        print(f"docs/reference is not up to date ({', '.join(stale)}): python -m bench.reference", file=sys.stderr)
        return 1
    print(f"{len(stale)} pages written" if "--check" not in arguments else "up to date")
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
