"""Sagas without an orchestrator: services that act on each other's events."""

from ...family import Family
from ..claims import allows
from ..saga.audits import audits
from ..saga.config import KNOBS
from ..saga.invariants import unsettled
from ..saga.service import View
from .client import Client
from .config import ClientConfig, ServerConfig
from .invariants import invariants
from .mutants import MUTANTS
from .server import Server


def shop(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """Orders take effect once, wholly or not at all; nothing is promised where updates can be lost."""
    return ("shop",) if server.exact else ()


family = Family(
    name="choreography",
    summary="a saga of events: each service reacts to the others' events, without an orchestrator",
    paper="Garcia-Molina and Salem: Sagas, SIGMOD 1987; Richardson: Microservices Patterns, 2018, section 4.2",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    invariants=invariants,
    audits=audits,
    mutants=MUTANTS,
    model="none",
    functions=(),
    kind="transactions",
    allows=allows,
    kinds={"transactions": shop},
    tolerates=lambda n: 0,  # one copy of each account
    stops_without_disk=True,
    lives_partitioned=lambda config: False,
    timescale=lambda config: config.retry_s / 2,
    converged=unsettled,
    knobs=KNOBS,
    variants=(
        {},
        {"work_s": 0.01},
        {"work_s": 0.001, "semantic_lock": True, "commutative": False},
        {"refusals": 0.1, "more": 2},
    ),
    all_to_all=True,
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
