"""A declared system with the methods of :class:`..interface.System`, for programs that start and load it themselves."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING, Any, ClassVar

import msgspec

from ...errors import UsageError, unknown_name
from .cluster import Cluster
from .description import Surroundings
from .system import Declared

if TYPE_CHECKING:
    from ..processes.machines import Machines
    from ..proxy.links import Links


class Adapter:
    """See :class:`..interface.System` and ``Asked``; :func:`adapter_of` makes the subclass of a system."""

    declared: ClassVar[Declared[Any, Any]]
    name: str
    about: str
    promises: str
    does_more: str
    nodes: int
    kind: str
    requests: tuple[type, ...]
    defaults: Mapping[str, Any]
    choices: Mapping[str, Sequence[str]]
    links: Links | None
    front: Links | None
    machines: Machines | None

    def kinds(self, settings: Any) -> Mapping[str, tuple[str, ...]]:
        """The kinds of workload, with the models that these settings promise."""
        return self.declared.kinds(settings)

    def allows(self, settings: Any, kind: str) -> Mapping[str, str]:
        """Why each harm that these settings allow breaks no promise."""
        return {} if self.declared.allows is None else self.declared.allows(settings, kind)

    def missing(self) -> str | None:
        """What to install; None if it can run here."""
        return self.declared.missing()

    def version(self) -> str:
        """The version of its programs."""
        return self.declared.version()

    def check(self, nodes: int, settings: Mapping[str, Any]) -> None:
        """Raise :class:`UsageError` if the settings or the number of members are invalid."""
        self.declared.layout(self._typed(nodes, settings), nodes)

    async def start(self, nodes: int, settings: Mapping[str, Any]) -> Cluster[Any]:
        """Start members with these settings in place of the defaults."""
        given = {name: value for name, value in vars(self).items() if name in ("links", "front", "machines")}
        return await self.declared.start(self._typed(nodes, settings), nodes, Surroundings(**given))

    def _typed(self, nodes: int, settings: Mapping[str, Any]) -> Any:
        for name, value in settings.items():
            if name not in self.defaults:
                raise unknown_name(f"setting of {self.name}", name, self.defaults)
            if value not in self.choices.get(name, (value,)):
                raise unknown_name(f"{name} of {self.name}", value, self.choices[name])
        try:
            own = {name: value for name, value in settings.items() if name in self.declared.settings.__struct_fields__}
            typed = msgspec.convert(own, self.declared.settings, strict=False)
            typed.validate(nodes)
        except ValueError as error:
            raise UsageError(f"settings of {self.name}: {error}") from None
        return typed


def adapter_of(declared: Declared[Any, Any]) -> type[Adapter]:
    """The class of a declared system's adapters."""
    can = declared.capabilities
    given = {"links": can.member_links, "front": can.client_links, "machines": can.machines}
    namespace = {
        "declared": declared,
        "name": declared.name,
        "about": declared.about,
        "promises": declared.promises,
        "does_more": declared.does_more,
        "nodes": declared.nodes,
        "kind": declared.kind,
        "requests": declared.requests,
        "independent_members": can.independent_members,
        "values": declared.values,
        "defaults": msgspec.structs.asdict(declared.settings()),
        "choices": declared.choices,
        **{name: None for name, capable in given.items() if capable},
        **({"clock_jumps": True} if declared.clock_jumps else {}),
    }
    return type(declared.name.title().replace("-", ""), (Adapter,), namespace)
