"""How the trials of two sides differ, read field by field from what they stored, so that no new option is missed."""

import textwrap
from collections.abc import Iterator, Mapping, Sequence
from typing import Any, get_args

import msgspec

from ..faults.notation import format_fault
from ..faults.spec import AnyFault
from ..faults.values import format_latency
from ..network.latency import Latency
from ..results.grid import axis_title, show
from ..results.hosts import nodes_per_process
from ..trial import Result
from ..trial.machines import SyncTimes
from ..units import exact_duration, listed, plural
from ..workload.recording import Recording
from .hosts import hosts_differ, hosts_text
from .sides import Side

Path = tuple[str, ...]
"""The names that lead to a field of a trial, such as ``("workload", "rate")``."""

CONDITIONS = {
    "workload": "load",
    "duration": "duration",
    "network": "network",
    "server_links": "network",
    "faults": "faults",
    "nemesis": "faults",
    "cpu": "machines",
    "fsync": "machines",
    "machines": "machines",
}
"""The fields of a trial that say what the system was exposed to. Any other is a change to the system."""
MACHINES = "machines"
NANOSECONDS = frozenset({
    "duration", "warmup", "liveness", "default_liveness", "clock_offset", "service.message", "service.fsync",
    "service.wakeup", "service.fence", "nemesis.interval", "nemesis.length", "nemesis.quiet", "network.regions.rtt",
    "fsync",
})  # fmt: skip
LONGEST_TEXT = 100


class Difference(msgspec.Struct, frozen=True, kw_only=True):
    """One way in which the trials of the two sides differ.

    Attributes:
        field: of the trial, such as ``workload.rate``; or ``hosts`` or ``driver`` for its machines.
        before, after: its values in words, in the first of ``cells``.
        cells: those in which it differs.
        condition: ``machines``, ``load``, ``duration``, ``network`` or ``faults``; empty for a change to the system or
            harness.
    """

    field: str
    before: str
    after: str
    cells: tuple[str, ...]
    condition: str = ""

    def text(self, cells: int = 1) -> str:
        """``workload rate: 100 -> 200``, and where that is, unless it is in all of so many cells."""
        values = "other values" if self.before == self.after else f"{self.before} -> {self.after}"
        return ", ".join(filter(None, (f"{self.title}: {values}", self.where(cells))))

    @property
    def title(self) -> str:
        """The name of its field in words."""
        return " ".join(map(axis_title, self.field.split(".")))

    def where(self, cells: int) -> str:
        """``in nodes 3 (simulated)``; empty if it differs in all of so many cells."""
        others = f" and {plural(len(self.cells) - 1, 'other cell')}" * (len(self.cells) > 1)
        return f"in {self.cells[0]}{others}" * (len(self.cells) < cells)


def differences(before: Side, after: Side, cells: Mapping[str, str]) -> list[Difference]:
    """All differences: the machines, the other conditions, then the rest.

    ``cells`` maps a cell of ``before`` to one of ``after``.
    """
    found: dict[tuple[str, str, str, str], list[str]] = {}
    for cell, other in cells.items():
        for machines in _of_machines(before, after, cell, other):
            found.setdefault((*machines, MACHINES), []).append(cell)
        if cell in before.probes and other in after.probes:
            fields = _of_searches(before.probes[cell], after.probes[other])
            if before.bounds != after.bounds:  # a capacity is the highest load within these
                found.setdefault(("want", before.bounds or "none", after.bounds or "none", "load"), []).append(cell)
        else:
            fields = _of_trials(before.cells[cell], after.cells[other])
        fields = _with_processes(fields, before.cells[cell], after.cells[other])
        for path, (old, new) in _with_server_links(fields, before.cells[cell], after.cells[other]).items():
            field = ".".join(path)
            key = field, _text(field, old), _text(field, new), CONDITIONS.get(path[0], "")
            found.setdefault(key, []).append(cell)
    every = [Difference(field=f, before=b, after=a, cells=(*at,), condition=c) for (f, b, a, c), at in found.items()]
    return sorted(every, key=lambda each: (each.condition != MACHINES, not each.condition))


def conditions_text(found: Sequence[Difference]) -> str:
    """``the load and the network differ``; empty if both sides ran under the same conditions."""
    names = list(dict.fromkeys(each.condition for each in found if each.condition))
    verb = "differs" if len(names) == 1 and names[0] not in ("faults", MACHINES) else "differ"
    return f"{listed([f'the {name}' for name in names])} {verb}" if names else ""


def _of_machines(before: Side, after: Side, cell: str, other: str) -> Iterator[tuple[str, str, str]]:
    """(field, before, after) for the hosts of live trials, and for a driver's machine that ``--force`` let pass."""
    old, new = before.cells[cell], after.cells[other]
    if hosts_differ(old, new):
        yield "hosts", hosts_text(old), hosts_text(new)
    live = all(each.runtime == "ray" for each in (*old, *new))
    if live and before.machines and after.machines and before.machines.keys() != after.machines.keys():
        yield "driver", listed(list(before.machines.values())), listed(list(after.machines.values()))


def _with_processes(
    fields: Mapping[Path, tuple[Any, Any]], before: Sequence[Result], after: Sequence[Result]
) -> dict[Path, tuple[Any, Any]]:
    """These differences, and those in the processes, which a search and the size of the cluster decide."""
    old, new = (
        {
            ("generators",): max((each.spec.generators or 1 for each in side), default=1),
            ("nodes_per_process",): max(map(nodes_per_process, side), default=1),
        }
        for side in (before, after)
    )
    others = {path: values for path, values in fields.items() if path not in old}
    return others | {path: (old[path], new[path]) for path in old if old[path] != new[path]}


def _with_server_links(
    fields: dict[Path, tuple[Any, Any]], before: Sequence[Result], after: Sequence[Result]
) -> dict[Path, tuple[Any, Any]]:
    """These differences, with the links that real servers got in place of those that were asked for."""
    old, new = (listed(sorted({each.server_links for each in side} - {""})) for side in (before, after))
    if not old or not new:
        return fields
    others = {path: values for path, values in fields.items() if path != ("link",)}
    return others if old == new else others | {("server_links",): (old, new)}


def _of_trials(before: Sequence[Result], after: Sequence[Result]) -> dict[Path, tuple[Any, Any]]:
    """A script may draw a field from the seed, so trials are paired by their seeds where they share any."""
    by_seed = {each.seed: each for each in before}
    pairs = [(by_seed[each.seed], each) for each in after if each.seed in by_seed]
    if not pairs:
        return _fixed(before, after)
    return {path: values for old, new in reversed(pairs) for path, values in _between(old, new).items()}


def _of_searches(before: Sequence[Result], after: Sequence[Result]) -> dict[Path, tuple[Any, Any]]:
    """A search chooses the rate of each probe, and from that its length, unless the user gave one."""
    return {path: values for path, values in _fixed(before, after).items() if path != ("workload", "rate")}


def _fixed(before: Sequence[Result], after: Sequence[Result]) -> dict[Path, tuple[Any, Any]]:
    """The differences in the fields that have one value on each side."""
    if not before or not after:
        return {}
    varying = {path for side in (before, after) for each in side[1:] for path in _between(side[0], each)}
    return {path: values for path, values in _between(before[0], after[0]).items() if path not in varying}


def _between(before: Result, after: Result) -> dict[Path, tuple[Any, Any]]:
    old, new = (msgspec.structs.replace(each.spec.at_distance(0), seed=0) for each in (before, after))
    return dict(_walk((), old, new))


def _walk(path: Path, old: Any, new: Any) -> Iterator[tuple[Path, tuple[Any, Any]]]:
    if old == new:
        return
    if isinstance(old, msgspec.Struct) and type(old) is type(new) and not isinstance(old, Latency | Recording):
        old, new = msgspec.structs.asdict(old), msgspec.structs.asdict(new)
    if isinstance(old, dict) and isinstance(new, dict):
        for name in old | new:
            yield from _walk((*path, str(name)), old.get(name, msgspec.UNSET), new.get(name, msgspec.UNSET))
    elif _stored(old) != _stored(new):
        yield path, (old, new)


def _stored(value: Any) -> bytes:
    """A range is a tuple in a trial that just ran, and a list in one that was read back."""
    return b"" if value is msgspec.UNSET else msgspec.json.encode(value, order="deterministic")


def _text(field: str, value: Any) -> str:
    return textwrap.shorten(_words(field, value), LONGEST_TEXT, placeholder=" ...")


def _words(field: str, value: Any) -> str:
    name = field.rpartition(".")[2]
    if value is msgspec.UNSET:
        return "default"
    if value is None or value in ((), [], ""):
        return "none"
    if isinstance(value, bool):
        return "on" if value else "off"
    if isinstance(value, get_args(Latency)):
        return format_latency(value)
    if isinstance(value, get_args(AnyFault)):
        return format_fault(value)
    if isinstance(value, Recording):
        return str(value)
    if isinstance(value, msgspec.Struct):
        fields = msgspec.structs.asdict(value).items()
        return ", ".join(f"{axis_title(key)} {_words(f'{field}.{key}', each)}" for key, each in fields)
    if field in ("workload.mix", "workload.functions"):
        return ", ".join(f"{share * 100:.3g}% {function}" for function, share in value)
    if isinstance(value, tuple | list) and not field.startswith("params."):
        return ", ".join(_words(field, each) for each in value)
    if isinstance(value, SyncTimes):
        return value.text
    return exact_duration(value) if field in NANOSECONDS else show(name, value)
