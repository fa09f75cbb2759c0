"""A process group: views agreed by consensus, messages delivered in the view in which they were sent."""

from ...family import Family
from .audits import audits
from .client import Client
from .config import ClientConfig, ServerConfig
from .invariants import converged, invariants
from .lies import LIES
from .mutants import MUTANTS
from .server import Server, View

AMONG_MEMBERS = (
    "virtual-synchrony:self-inclusion,view-agreement,view-order,initial-view,same-view-delivery,virtual-synchrony,"
    "sending-view-delivery"
)
"""What members promise each other, whatever they promise their clients.

That views form one chain is an invariant, and not asked of events: who went from one view to the next may crash before
it can say so.
"""

family = Family(
    name="views",
    summary="virtual synchrony: agreed views, flushed before each change, and an order of messages within each",
    paper="Birman, Joseph, SOSP 1987; Guerraoui, Schiper, IEEE TSE 27(1), 2001; Chockler et al., ACM CSUR 33(4), 2001",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    all_to_all=True,
    invariants=invariants,
    mutants=MUTANTS,
    tolerated_crashes=lambda server, client, n: max(0, min((n - 1) // 2, n - server.least)),
    model=lambda server, client, nodes: (*(("register",) if server.delivery == "safe" else ()), AMONG_MEMBERS),
    leader=lambda view: view.orders,
    lives_partitioned=lambda config: False,  # members that do not hear each other throw each other out, again and again
    timescale=lambda config: config.timeout_s - config.period_s,
    converged=converged,
    lies=LIES,
    variants=(
        {},
        {"snapshot_entries": 5, "max_sessions": 2},
        {"timeout_s": 0.15, "period_s": 0.03, "flush_s": 0.03, "rejoin_s": 0.05},
        {"timeout_s": 0.15, "period_s": 0.03, "flush_s": 0.001, "rejoin_s": 0.05, "snapshot_entries": 20},
        {"delivery": "agreed"},
    ),
    knobs={
        "snapshot_entries": (1, 3),
        "max_sessions": (1, 4),
        "resend_entries": (16,),
        "period_s": (0.02,),
        "flush_s": (0.001,),
        "rejoin_s": (0.001,),
        "operation_timeout_s": (0.5, 1.0),
    },
    audits=audits,
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
