"""EPaxos (Moraru, Andersen and Kaminsky, SOSP 2013), with the recovery of Ryabinin, Gotsman and Sutra (OPODIS 2025)."""

from ...family import Family
from ...statemachine import REPLICATED
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig
from .invariants import invariants
from .mutants import MUTANTS
from .server import Server, View, glance

family = Family(
    name="epaxos",
    summary="any replica leads commands of its own; only those that interfere are ordered",
    paper="Moraru, Andersen, Kaminsky: There Is More Consensus in Egalitarian Parliaments, SOSP 2013",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    all_to_all=True,
    invariants=invariants,
    mutants=MUTANTS,
    tolerated_crashes=lambda server, client, n: (n - 1) // 2,
    kinds=REPLICATED,
    glance=glance,
    measures=lambda config: ("paths",),
    timescale=lambda config: config.recovery_s / 4,
    variants=(
        {},
        {"recovery_s": 0.02, "checkpoint_instances": 5, "trailing_instances": 20},
        {"recovery_s": 0.05, "thrifty": True, "checkpoint_instances": 40},
        {"operation_timeout_s": 0.4, "checkpoint_instances": 1, "trailing_instances": 3, "max_sessions": 2},
    ),
    audits=audits,
    knobs={
        "page_bytes": (300, 1000),
        "checkpoint_instances": (1, 6),
        "trailing_instances": (0, 4),
        "thrifty": (True,),
        "max_sessions": (1, 4),
        "retry_s": (0.08,),
        "operation_timeout_s": (0.6,),
    },
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
