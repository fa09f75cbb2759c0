"""The types of options that hold a part of a trial. Each takes its notation, and the object itself.

What they import inside their methods would delay the help of a command.
"""

import os
import re
import shlex
from abc import abstractmethod
from collections.abc import Mapping
from dataclasses import dataclass
from datetime import timedelta
from pathlib import Path
from typing import Any

from ..errors import UsageError
from ..support.hidden import hide, hide_parameter
from .scalars import Choice, Size, Text, Time, Type, invalid, is_number, plain, with_unit

GENERAL, NONE = "general", "none"
"""The values of ``--nemesis`` for a general mix of faults, and for no random faults."""
SERVICES = Choice("service", ("default", "calibrated"))


def fingerprint(value: Any) -> str:
    """What stands for an object that has no notation, as in ``Network(3fa2c1d0)``. Equal objects have the same."""
    import msgspec
    import xxhash

    return f"{type(value).__name__}({xxhash.xxh32_hexdigest(msgspec.json.encode(value, order='deterministic'))})"


def _checked(given: Any, name: str) -> Any:
    from .objects import checked

    return checked(given, name)


def _is_text(given: Any) -> bool:
    return isinstance(given, str | os.PathLike)


class Delay(Type):
    """A one-way delay: a :data:`bench.network.latency.Latency`, or as text the name of a file of measurements.

    The file is read when the trial is built, because other options say how.
    """

    metavar = "LATENCY"
    takes = "seconds, text such as 'lognormal(2ms, 0.5)', a file, or a distribution"
    unit = "s"

    def read(self, given: Any, name: str) -> Any:
        """See :meth:`.scalars.Type.read`."""
        from ..network.latency import Constant, Latency, parse_latency
        from ..network.measured import file_of

        if isinstance(given, Latency):
            return _checked(given, name)
        if isinstance(given, str):
            return given if file_of(given) else parse_latency(given)
        if isinstance(given, os.PathLike):
            return str(given)
        if is_number(given) or isinstance(given, timedelta):
            return Constant(Time().read(given, name))
        raise invalid(name, given, self.takes)

    def show(self, value: Any) -> str:
        """See :meth:`.scalars.Type.show`."""
        from ..faults.values import format_latency
        from ..network.latency import Empirical

        if isinstance(value, Empirical):
            return f"{value}#{fingerprint(value)[-9:-1]}"
        return value if isinstance(value, str) else format_latency(value)


class ValueSizes(Size):
    """One size, or as text a distribution of sizes; see :mod:`bench.workload.sizes`."""

    takes = "a whole number of bytes, a size such as 1KiB, or a distribution such as 'uniform(100, 2kB)'"

    def read(self, given: Any, name: str) -> Any:
        """See :meth:`.scalars.Type.read`."""
        from ..workload.sizes import parse_sizes

        if not isinstance(given, str) or not re.search(r"[(x]", given):
            return super().read(given, name)
        if not (sizes := parse_sizes(given)).varies:
            return sizes.mean
        return re.sub(r"([,:]|(?<=\d)x)", r"\1 ", "".join(given.split())).replace("x ", " x ")


class NameOrObject(Type):
    """The name of something ready-made or of a file, or the object itself."""

    @abstractmethod
    def _class(self) -> type:
        """The class of the object."""

    def read(self, given: Any, name: str) -> Any:
        """See :meth:`.scalars.Type.read`."""
        if _is_text(given):
            return str(given)
        if not isinstance(given, self._class()):
            raise invalid(name, given, self.takes)
        return _checked(given, name)

    def show(self, value: Any) -> str:
        """See :meth:`.scalars.Type.show`."""
        return value if isinstance(value, str) else fingerprint(value)


class NamedNetwork(NameOrObject):
    """A network's name or file, or a :class:`bench.network.spec.Network`."""

    metavar = "NAME"
    takes = "a name, a file, or a Network"

    def _class(self) -> type:
        from ..network.spec import Network

        return Network


class NamedWorkload(NameOrObject):
    """A workload's name or file, or a :class:`bench.workload.spec.Workload`."""

    metavar = "PRESET|FILE"
    takes = "a name, a file, or a Workload"

    def _class(self) -> type:
        from ..workload.spec import Workload

        return Workload


class Service(NameOrObject):
    """``default``, ``calibrated``, or a :class:`bench.trial.ServiceTimes`."""

    metavar = "default|calibrated"
    takes = "default, calibrated, or a ServiceTimes"

    def _class(self) -> type:
        from ..trial import ServiceTimes

        return ServiceTimes

    def read(self, given: Any, name: str) -> Any:
        """See :meth:`.scalars.Type.read`."""
        return SERVICES.read(given, name) if isinstance(given, str) else super().read(given, name)


class Mix(Type):
    """The share of each function, as pairs. The workload checks the names and the sum."""

    metavar = "F=SHARE,..."
    takes = "text, or a dictionary such as {'read': 0.9, 'write': 0.1}"

    def read(self, given: Any, name: str) -> tuple[tuple[str, float], ...]:
        """See :meth:`.scalars.Type.read`."""
        pairs = [part.partition("=")[::2] for part in given.split(",")] if isinstance(given, str) else given
        pairs = pairs.items() if isinstance(pairs, Mapping) else pairs
        try:
            mix = [(function.strip(), float(share)) for function, share in pairs]
        except (ValueError, TypeError, AttributeError):
            raise UsageError(f"mix {given!r} is malformed: write for example read=0.9,write=0.1") from None
        functions = [function for function, _ in mix]
        for function in functions:
            if functions.count(function) > 1:
                raise UsageError(f"mix {given!r} names {function} twice")
        return tuple(mix)

    def show(self, value: tuple[tuple[str, float], ...]) -> str:
        """See :meth:`.scalars.Type.show`."""
        return ",".join(f"{function}={Type.show(self, share)}" for function, share in value)


@dataclass(frozen=True)
class Places:
    """A list of regions, each with its number of nodes, or with None where the user gave no number."""

    entries: tuple[tuple[str, int | None], ...]

    @property
    def names(self) -> list[str]:
        """The region of each node in turn."""
        return [name for name, count in self.entries for _ in range(count or 1)]

    @property
    def nodes(self) -> int | None:
        """The number of nodes that it lists. A single region without a number stands for any number of them."""
        return None if [count for _, count in self.entries] == [None] else len(self.names)


class Regions(Type):
    """:class:`Places`, from text such as ``VA:2+EU``, a list of names, or a dictionary of counts."""

    takes = "regions as in 'VA+VA+EU', ['VA', 'VA', 'EU'] or {'VA': 2, 'EU': 1}"

    def read(self, given: Any, name: str) -> Places:
        """See :meth:`.scalars.Type.read`."""
        from ..network.placement import region_entries

        if not isinstance(given, str | Mapping | list | tuple) or (not given and not isinstance(given, str)):
            raise invalid(name, given, self.takes)
        return Places(region_entries(given, name))

    def show(self, value: Places) -> str:
        """See :meth:`.scalars.Type.show`."""
        from ..network.placement import written

        return written(value.entries)


class Fault(Type):
    """A fault of :mod:`bench.faults.spec`, or its notation.

    The notation stays text, because it is a template: each cell fills in its placeholders, and ``every`` repeats the
    fault for as long as that cell's load lasts.
    """

    metavar = "FAULT"
    takes = "text such as 'crash leader at 1s', or a fault of bench.faults.spec"

    def read(self, given: Any, name: str) -> Any:
        """See :meth:`.scalars.Type.read`."""
        from ..faults.spec import AnyFault

        if not isinstance(given, str | AnyFault):
            raise invalid(name, given, self.takes)
        return given if isinstance(given, str) else _checked(given, name)

    def show(self, value: Any) -> str:
        """See :meth:`.scalars.Type.show`."""
        from ..faults.notation import format_fault

        return value if isinstance(value, str) else format_fault(value)


class RandomFaults(Type):
    """A :class:`bench.faults.spec.Nemesis`, or False for none. One without kinds asks for a general mix."""

    metavar = "[KINDS]"
    takes = "True, kinds such as ['crash', 'partition'], or a Nemesis"

    def read(self, given: Any, name: str) -> Any:
        """See :meth:`.scalars.Type.read`."""
        from ..faults.spec import Nemesis

        if isinstance(given, Nemesis):
            return _checked(given, name)
        if given is False or given == NONE:
            return False
        if given is True or given == GENERAL:
            return Nemesis()
        kinds = given.split(",") if isinstance(given, str) else given
        if not isinstance(kinds, list | tuple) or not all(isinstance(kind, str) for kind in kinds):
            raise invalid(name, given, self.takes)
        return Nemesis(kinds=tuple(kind.strip() for kind in kinds if kind.strip()))

    def show(self, value: Any) -> str:
        """See :meth:`.scalars.Type.show`."""
        return NONE if value is False else ",".join(value.kinds) or GENERAL


class Extremes(Type):
    """Names of :data:`bench.trial.extremes.EXTREMES`."""

    metavar = "NAMES"
    takes = "text, or a list of names"

    def read(self, given: Any, name: str) -> tuple[str, ...]:
        """See :meth:`.scalars.Type.read`."""
        from ..trial.extremes import extremes_named

        names = given if isinstance(given, list | tuple) else Text().read(given, name).split(",")
        return extremes_named(Text().read(each, name) for each in names)

    def show(self, value: tuple[str, ...]) -> str:
        """See :meth:`.scalars.Type.show`."""
        return ",".join(value) or NONE


class Parameter(Type):
    """A name and a value. Each protocol has its own type for a name, so the value is read when the trial is built."""

    metavar = "NAME=VALUE"
    takes = "a dictionary such as {'pre_vote': False}, or text such as 'pre_vote=false'"

    def read(self, given: Any, name: str) -> tuple[str, Any]:
        """See :meth:`.scalars.Type.read`."""
        if isinstance(given, str):
            key, equals, value = (part.strip() for part in given.partition("="))
            if not equals or not key:
                example = "election_timeout_s=0.15..0.3"
                raise UsageError(f"parameter {given!r} is malformed: write name=value, as in {example}")
        elif isinstance(given, tuple) and len(given) == 2 and isinstance(given[0], str):
            key, value = given[0], plain(given[1])
        else:
            raise invalid(name, given, self.takes)
        if key.strip() == "env":
            return key, self._hidden(value)
        return key, with_unit(tuple(map(plain, value)) if isinstance(value, list | tuple) else value)

    def _hidden(self, variables: Any) -> str:
        """The parameter ``env`` as one text with fingerprints, in whichever form its variables were given."""
        if isinstance(variables, Mapping):
            variables = list(variables.items())
        if isinstance(variables, list | tuple):
            return shlex.join(Variable().read(each, "env") for each in variables)
        return hide_parameter(f"env={variables}").partition("=")[2]

    def show(self, value: tuple[str, Any]) -> str:
        """See :meth:`.scalars.Type.show`."""
        from ..trial.params import format_param

        return f"{value[0]}={format_param(*value)}"


class Variable(Type):
    """An environment variable, as ``NAME=FINGERPRINT``; see :mod:`bench.support.hidden`."""

    metavar = "NAME=VALUE"
    takes = "a dictionary, or text such as 'NAME=VALUE'"

    def read(self, given: Any, name: str) -> str:
        """See :meth:`.scalars.Type.read`."""
        if isinstance(given, tuple) and len(given) == 2:
            value = plain(given[1])
            return hide(f"{given[0]}={str(value).lower() if isinstance(value, bool) else value}")
        if not isinstance(given, str):  # the message must not quote a secret
            raise UsageError(f"{name} is invalid: give {self.takes}")
        return hide(given)


class Folder(Type):
    """The folder of a run, which may be given as a URI."""

    metavar = "FOLDER|URI"

    def read(self, given: Any, name: str) -> Path:
        """See :meth:`.scalars.Type.read`."""
        from ..results.mirror import folder_for

        return folder_for(given if isinstance(given, Path) else Text().read(given, name))


class StoredRun(Type):
    """An earlier run, by its folder or URI, or a part of its name. ``latest`` stays: it depends on the sweep."""

    metavar = "RUN"

    def read(self, given: Any, name: str) -> Path:
        """See :meth:`.scalars.Type.read`."""
        from ..results.single_runs import LATEST, locate

        text = Text().read(given, name)
        return Path(LATEST) if text == LATEST else locate(text)
