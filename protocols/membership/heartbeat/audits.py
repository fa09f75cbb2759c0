"""Audits: deadlines follow from the arrivals by the published formulas, and forged heartbeats change nothing."""

from __future__ import annotations

from itertools import pairwise
from math import log, sqrt
from statistics import fmean
from typing import Any

from ...audit import Audit, Turn, each_incarnation
from ...common_audits import Check, keeps_timeout
from ...node import MILLISECOND, SECOND, Context
from ..asking import Answer, Ask
from .config import DetectorConfig
from .invariants import deviations
from .messages import Heartbeat, Ping, Pong, Signed, claim
from .server import Server

FIRST_ARRIVALS = 20
"""How many arrivals of each incarnation are checked. Each check starts from the first, so its cost grows."""
FIRST_SERVERS = 3
"""How many servers are watched, so that the cost in a large cluster stays small."""

Arrivals = list[tuple[int, int]]
"""The number and the time of each heartbeat."""


def _expected(config: DetectorConfig, arrivals: Arrivals) -> float:
    """When the next heartbeat is due (Chen et al., equation 6.3)."""
    return fmean(at + (arrivals[-1][0] + 1 - number) * config.period for number, at in arrivals[-config.window :])


def _bertier_margin(config: DetectorConfig, arrivals: Arrivals) -> float:
    """Only a heartbeat that follows its predecessor was expected, so only it has an error."""
    delay = variation = 0.0
    for place, (number, at) in enumerate(arrivals[1:], 1):
        if number == arrivals[place - 1][0] + 1:
            error = at - _expected(config, arrivals[:place]) - delay
            delay, variation = delay + error / 10, variation + (abs(error) - variation) / 10
    return max(config.floor, delay + 4 * variation)


def _phi_timeout(config: DetectorConfig, gaps: list[float]) -> float:
    recent = gaps[-config.window :]
    mean = fmean(recent)
    if config.detector == "phi-exponential":
        return config.threshold * log(10) * mean
    sigma = max(config.floor, sqrt(fmean([(gap - mean) ** 2 for gap in recent])))
    return mean + config.pause_s * SECOND + deviations(config.detector, config.threshold) * sigma


def _deadline(config: DetectorConfig, arrivals: Arrivals) -> float:
    last = arrivals[-1][1]
    if config.detector == "fixed":
        return last + config.timeout_s * SECOND
    if config.detector == "chen":
        return _expected(config, arrivals) + config.alpha_s * SECOND
    if config.detector == "bertier":
        return _expected(config, arrivals) + _bertier_margin(config, arrivals)
    gaps = [0.75 * config.first_gap, 1.25 * config.first_gap]
    for (_, earlier), (_, later) in pairwise(arrivals):
        gap = later - earlier
        if gap <= config.cap and (config.detector != "phi-akka" or gap < _phi_timeout(config, gaps)):
            gaps.append(gap)
    return last + max(0.0, _phi_timeout(config, gaps))


def _estimates() -> Audit:
    seen: dict[tuple[str, str], tuple[object, Arrivals]] = {}

    def received(ctx: Context, node: Server, source: str, message: Any) -> str | None:
        watched = ctx.bootstrap[:FIRST_SERVERS]
        peer = node.peers.get(source) if ctx.id in watched and source in watched else None
        if peer is None or peer.estimator is None:
            return None
        estimator, arrivals = seen.get((ctx.id, source), (None, []))
        if estimator is not peer.estimator:  # one of the two has restarted
            seen[ctx.id, source] = (peer.estimator, arrivals := [])
        if len(arrivals) >= FIRST_ARRIVALS or (arrivals and arrivals[-1][0] == peer.number):
            return None
        arrivals.append((peer.number, peer.heard))
        wait, due = peer.deadline - peer.heard, _deadline(node.config, arrivals) - peer.heard
        if abs(wait - due) > MILLISECOND / 10 + abs(due) / 1e6:
            return f"{ctx.id} waits {wait / SECOND:g} s for {source}, but the arrivals give {due / SECOND:g} s"
        return None

    return Audit("deadline_follows_arrivals", received=received)


def _is_genuine(ctx: Context, config: DetectorConfig, source: str, message: Signed) -> bool:
    asker = ctx.id if config.style == "pull" else ""
    return ctx.verify(source, claim(source, message.life, message.number, asker), message.signature)


def _forgery_is_ignored(ctx: Context, node: Server, source: str, message: Any) -> str | None:
    if type(message) is not Signed or (peer := node.peers.get(source)) is None or peer.heard != ctx.monotonic():
        return None
    taken = (peer.life, peer.number) == (message.life, message.number)
    if taken and not _is_genuine(ctx, node.config, source, message):
        return f"{ctx.id} took a forged heartbeat for one of {source}"
    return None


def _opinions(ctx: Context, node: Server, turn: Turn) -> str | None:
    """A peer is suspected once its timer has run out, and clients are told what the server thinks."""
    if turn.timer == "expire" and node.peers[turn.key].up:
        return f"{ctx.id} trusts {turn.key} after its deadline"
    if type(asked := turn.message) is Ask:
        up = asked.subject not in node.peers or node.peers[asked.subject].up
        if (turn.source, Answer(asked.operation, up)) not in turn.sends:
            return f"{ctx.id} does not tell {turn.source} that it considers {asked.subject} {'up' if up else 'down'}"
    return None


def _signs_of_life(node: Server) -> Check:
    """Exactly the new and genuine signs of life count, and one estimator takes all those of a peer's incarnation."""
    config, pull = node.config, node.config.style == "pull"
    periodic = Ping if pull else Signed if config.signed else Heartbeat
    latest: dict[str, tuple[int, int, object]] = {}
    suspected: set[str] = set()

    def check(ctx: Context, turn: Turn) -> str | None:
        sign, source = turn.message, turn.source or ""
        if turn.timer == "expire":
            suspected.add(turn.key)
        elif turn.timer == "beat" and [type(sent) for _, sent in turn.sends] != [periodic] * len(node.peers):
            return f"does not send one {periodic.__name__} per period to each peer"
        if type(sign) not in (Heartbeat, Pong, Signed) or (peer := node.peers.get(source)) is None:
            return None
        life, number, estimator = latest.get(source, (0, 0, None))
        new = (sign.life != life or sign.number > number) and not (pull and sign.number > node.round)
        counts = new and (_is_genuine(ctx, config, source, sign) if type(sign) is Signed else not config.signed)
        latest[source] = peer.life, peer.number, peer.estimator
        if (peer.life, peer.number) != ((sign.life, sign.number) if counts else (life, number)):
            return f"{'ignored' if counts else 'counted'} sign of life {sign.number} from {source}"
        if peer.life == life and peer.estimator is not estimator:
            return f"discarded its measurements of {source}, which has not restarted"
        if counts and peer.deadline > ctx.monotonic():
            suspected.discard(source)
        if peer.up == (source in suspected):
            return f"considers {source} {'up' if peer.up else 'down'}, which does not follow from its deadline"
        return None

    return check


def audits() -> list[Audit]:
    """A fresh set for one run."""
    opinions = Audit("opinions_follow_deadlines", _opinions, turns=True)
    signs = each_incarnation("new_signs_of_life_count", _signs_of_life)
    return [_estimates(), Audit("forgery_is_ignored", received=_forgery_is_ignored), opinions, signs, keeps_timeout()]
