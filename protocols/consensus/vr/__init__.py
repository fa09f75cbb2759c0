"""Viewstamped Replication (Liskov and Cowling, MIT 2012), with the correction of Michael et al. (DISC 2017)."""

from ...family import Family
from ...statemachine import REPLICATED
from ..clients import ClientConfig
from ..transfer import KNOBS
from .audits import audits, lagging
from .client import Client
from .config import ServerConfig
from .core import View, glance, leads
from .invariants import invariants
from .mutants import MUTANTS
from .server import Server

family = Family(
    name="vr",
    summary="a replicated log with a primary whose successor is known in advance; needs no disk",
    paper="Liskov, Cowling: Viewstamped Replication Revisited, MIT-CSAIL-TR-2012-021, 2012",
    server=Server,
    client=Client,
    server_config=ServerConfig,
    client_config=ClientConfig,
    all_to_all=True,
    invariants=invariants,
    mutants=MUTANTS,
    tolerated_crashes=lambda server, client, n: (n - 1) // 2,
    kinds=REPLICATED,
    leader=leads,
    glance=glance,
    applied="commit",
    aliases={"election_timeout_s": "view_timeout_s"},
    timescale=lambda config: config.view_timeout_s[0],
    # Not `durable`: the nemesis crashes majorities, after which a group without disks stands still for ever.
    variants=(
        {},
        {"view_timeout_s": (0.05, 0.06)},
        {"view_timeout_s": (0.02, 0.03)},
        {"view_timeout_s": (0.06, 0.12), "operation_timeout_s": 0.4},
        {"snapshot_entries": 20, "snapshot_trailing": 5, "page_bytes": 1000, "max_sessions": 3},
        {"snapshot_entries": 1, "snapshot_trailing": 0, "page_bytes": 2000, "view_timeout_s": (0.05, 0.06)},
    ),
    audits=audits,
    lagging=lagging,
    knobs={**KNOBS, "offer_entries": (0, 2), "retry_s": (0.6,)},
)

__all__ = ["Client", "ClientConfig", "Server", "ServerConfig", "View", "family"]
