"""The audits (:mod:`protocols.audit`) that the protocols with a retrying client and an audit log share."""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Mapping
from typing import Any

from ..audit import Audit, Servers, persisted
from ..node import Context
from ..tables import keyed, per_incarnation
from .expiring import Expiring
from .retrying import Call, Retrying

KNOBS: dict[str, tuple[Any, ...]] = {"tries": (3, 6, 20), "backoff_s": (0.02,), "jitter": (0.0, 0.9)}
"""The :attr:`protocols.family.Family.knobs` of a retrying client."""


def expiring_on_disk(keys: Expiring) -> dict[str, Any]:
    """What a set of expiring keys stores."""
    return keyed(added={key: at for at, key in keys.by_age})


def keys_last(keys_of: Callable[[Any], tuple[Expiring, float]]) -> Audit:
    """A key stays for its whole lifetime, and is not added again meanwhile. ``keys_of`` gives the set and seconds."""

    def make() -> Audit:
        known: deque[tuple[int, str]] = deque()
        names: set[str] = set()

        def step(ctx: Context, node: Any, servers: Servers) -> str | None:
            keys, lifetime_s = keys_of(node)
            while known and not (keys.by_age and keys.by_age[0] is known[0]):
                at, key = known.popleft()
                names.remove(key)
                if (ctx.wall() - at + 1) / 1e9 < lifetime_s:
                    return f"{ctx.id} forgot {key} after {(ctx.wall() - at) / 1e9:g} of {lifetime_s:g} s"
            while len(known) < len(keys.by_age):
                known.append(entry := keys.by_age[len(known)])
                if entry[1] in names:
                    return f"{ctx.id} took {entry[1]} for new although it remembers it"
                names.add(entry[1])
            return None

        return Audit("keys_last", step)

    return per_incarnation(make)


def _tries() -> Audit:
    """A client gives a request up after exactly ``tries`` tries."""
    known: dict[str, Call] = {}

    def step(ctx: Context, node: Retrying, servers: Servers) -> str | None:
        for request in sorted(known.keys() - node.calls.keys()) if len(known) > len(node.calls) else ():
            call, tries = known.pop(request), node.config.tries
            if call.tried > tries or (call.given_up and call.tried < tries):
                return f"{ctx.id} ended request {request} after {call.tried} tries, with tries={tries}"
        if newest := next(reversed(node.calls.values()), None):  # a turn accepts one request at most
            known[newest.id] = newest
        return None

    return Audit("tries_are_used", step, clients=True)


def audits(
    on_disk: Callable[[Context, Any], Mapping[str, Any]] = lambda ctx, node: {},
    logs: Callable[[Any], Mapping[str, int]] = lambda node: {},
) -> list[Audit]:
    """A fresh set for one run. ``logs`` gives the length that a server's memory implies for each further log."""

    def logged(ctx: Context, node: Any, servers: Servers) -> str | None:
        for name, length in {"audit": node.effects, **logs(node)}.items():
            if (stored := len(ctx.read_log(name))) != length:
                return f"{ctx.id} has {length} entries of the log {name} in memory and {stored} on disk"
        return None

    return [persisted(on_disk), Audit("logs_are_persisted", logged), per_incarnation(_tries)]
