"""A real system as a protocol family, so that trials, sweeps, studies and reports need not tell them apart."""

from __future__ import annotations

from collections.abc import Callable
from typing import Any, ClassVar

import msgspec

from protocols.family import Family, Opinions
from protocols.node import Context, Durable, Node, on, on_request
from protocols.requests import EXECUTABLE, Executable, Inspect, Update
from protocols.requests.effects import Submit
from protocols.requests.log import Consume, Counts, Process, Produce, Transact
from protocols.requests.membership import Act, IsUp

from ..interface import System
from ..members.servers import check_choices


class Nobody(msgspec.Struct, frozen=True, tag=True):
    """A message that is never sent: clients and servers of a real system exchange messages of their own."""


class Server(Node):
    """A stand-in for a server process."""

    messages: ClassVar[Any] = Nobody

    def start(self, ctx: Context, durable: Durable) -> None:
        """Never called: the server is started by its adapter."""
        raise NotImplementedError

    @on(Nobody)
    def message(self, ctx: Context, source: str, message: Nobody) -> None:
        """Never called."""
        raise NotImplementedError


class Client(Server):
    """A stand-in for a connection: it declares which requests the adapter takes."""

    @on_request(*EXECUTABLE, IsUp, Act, Update, Submit)
    def request(self, ctx: Context, operation: int, request: Executable | IsUp | Act | Update | Submit) -> None:
        """Never called: the adapter asks the server."""
        raise NotImplementedError

    @on_request(Produce, Transact, Consume, Process, Counts)
    def log_request(self, ctx: Context, operation: int, request: Any) -> None:
        """Never called."""
        raise NotImplementedError


class InspectingClient(Client):
    """The stand-in of a system that also reads what a lock guards, which adapters need not know of."""

    @on_request(Inspect)
    def inspection(self, ctx: Context, operation: int, request: Inspect) -> None:
        """Never called."""
        raise NotImplementedError


class NoSettings(msgspec.Struct, frozen=True, kw_only=True, forbid_unknown_fields=True):
    """The settings of clients, which have none of their own."""

    def validate(self, nodes: int) -> None:
        """Accept anything: there is nothing to check."""


def settings_type(system: System) -> type[msgspec.Struct]:
    """The settings of a system's servers, with its defaults."""

    def validate(self: Any, nodes: int) -> None:
        if not 1 <= nodes <= MOST:
            raise ValueError(f"nodes {nodes} is out of range: 1 to {MOST} servers on one machine")
        check_choices(system, msgspec.structs.asdict(self))
        if hasattr(system, "check"):
            system.check(nodes, given(system, self))

    fields = [(name, type(value), value) for name, value in system.defaults.items()]
    known, usual = getattr(system, "explains", {}), f"of {system.name}, as its own documentation has it"
    told = "".join(f"        {name}: {known.get(name, usual)}.\n" for name, _, _ in fields)
    document = f"Settings of {system.name}.\n\n    Attributes:\n{told}    "
    return msgspec.defstruct(
        f"{type(system).__name__}Settings",
        fields,
        namespace={"__doc__": document, "validate": validate},
        module=__name__,
        frozen=True,
        kw_only=True,
        forbid_unknown_fields=True,
    )


def given(system: System, settings: msgspec.Struct) -> dict[str, Any]:
    """The settings that differ from the system's defaults, some of which follow from others."""
    return {name: value for name, value in msgspec.structs.asdict(settings).items() if value != system.defaults[name]}


MOST = 9
"""Servers on one machine at most."""


def _kinds(system: System) -> dict[str, Callable[[Any, Any, int], tuple[str, ...]]]:
    """The kinds of workload that it serves, with its promises for each, which may depend on its settings.

    Registers, which all systems serve, are among them only if their promises depend on the settings.
    """
    of = getattr(system, "kinds", None)
    if of is None:
        return {}
    usual = of(settings_type(system)())
    return {kind: lambda settings, client, nodes, kind=kind: of(settings)[kind] for kind in usual}  # type: ignore[misc]


def _client(system: System) -> type[Node]:
    """The stand-in for its clients. A system of transactions may serve only some of their workloads."""
    if getattr(system, "kind", "") != "transactions":
        return InspectingClient if Inspect in getattr(system, "requests", ()) else Client

    class Some(Server):
        @on_request(*getattr(system, "requests", EXECUTABLE))
        def request(self, ctx: Context, operation: int, request: Any) -> None:
            raise NotImplementedError

    return Some


def family_of(system: System) -> Family:
    """The family for which a system stands in trials."""
    kinds, settles = _kinds(system), getattr(system, "settles", None)
    allows = getattr(system, "allows", None)
    return Family(
        name=system.name,
        summary=system.about,
        paper="",
        server=Server,
        client=_client(system),
        server_config=settings_type(system),
        client_config=NoSettings,
        invariants=list,
        model=kinds.pop("register", system.promises),
        beyond=() if system.promises == "none" else (system.promises,),
        functions=("read", "write", "cas"),
        lives_partitioned=lambda config: False,
        kinds=kinds,
        kind=getattr(system, "kind", "register"),
        opinions=None if settles is None else Opinions(down=lambda view: (), settles=settles),
        allows=None if allows is None else lambda settings, client, nodes, kind: allows(settings, kind),
    )
