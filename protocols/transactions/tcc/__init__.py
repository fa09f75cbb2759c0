"""TCC: Try reserves, Confirm takes, Cancel gives back; and reservations that expire."""

from ...family import Family
from ..claims import allows
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig
from .invariants import invariants, unsettled
from .mutants import MUTANTS
from .server import Server, View

family = Family(
    name="tcc",
    summary="try, confirm or cancel: all services reserve at once, and a reservation expires",
    paper="Helland: Life beyond Distributed Transactions, CIDR 2007; Apache Seata, TCC mode",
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
    kinds={"transactions": ("shop",)},
    tolerates=lambda n: 0,  # one copy of each account
    stops_without_disk=True,
    lives_partitioned=lambda config: False,
    timescale=lambda config: config.retry_s,
    converged=unsettled,
    variants=(
        {},
        {"basket": True, "abandons": 0.1, "think_s": 0.05, "expiry_s": 0.3},
        {"refusals": 0.1, "patience_s": 0.2},
        {"expiry_s": 0.05, "patience_s": 0.1},
    ),
    knobs={
        "basket": (True,),
        "think_s": (0.0, 0.05),
        "refusals": (0.2,),
        "expiry_s": (0.03, 0.3),
        "patience_s": (0.02, 0.1),
        "retry_s": (0.02,),
        "ask_again_s": (0.05,),
        "operation_timeout_s": (1.5,),
    },
    all_to_all=True,
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
