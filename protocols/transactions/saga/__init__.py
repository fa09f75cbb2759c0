"""Sagas with an orchestrator: a chain of local transactions, each with another that takes it back."""

from ...family import Family
from ..claims import allows
from .audits import audits
from .client import Client
from .config import KNOBS, ClientConfig, ServerConfig
from .invariants import invariants, unsettled
from .mutants import MUTANTS
from .server import Server
from .service import View


def shop(server: ServerConfig, client: ClientConfig, nodes: int) -> tuple[str, ...]:
    """Orders take effect once, wholly or not at all; nothing is promised where updates can be lost."""
    return ("shop",) if server.exact else ()


family = Family(
    name="saga",
    summary="a saga with an orchestrator: steps that are undone in reverse order if a later one is refused",
    paper="Garcia-Molina and Salem: Sagas, SIGMOD 1987",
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
    knobs={
        **KNOBS,
        "patience_s": (0.01, 0.05),
        "recovery": ("backward",),
        "cancel_s": (0.02, 0.1, 2.0),
    },
    variants=(
        {},
        {"work_s": 0.01, "patience_s": 0.05, "max_ended": 4},
        {"work_s": 0.001, "semantic_lock": True, "commutative": False, "max_ended": 2},
        {"work_s": 0.005, "commutative": False, "reread": True, "patience_s": 0.2},
        {"recovery": "backward", "refusals": 0.1, "more": 2, "cancel_s": 0.0},
        {"patience_s": 0.0, "cancel_s": 0.3, "refusals": 0.05},
    ),
    all_to_all=True,
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
