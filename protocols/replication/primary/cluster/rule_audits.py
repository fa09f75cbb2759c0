"""Audits of the documented rules for settings, replicas, reads, successors and a client's retries."""

from __future__ import annotations

from collections.abc import Mapping

from ....audit import Turn
from ....common_audits import Check
from ....node import Context
from .client import Client
from .election import DEFERRALS
from .messages import (
    STRIDE,
    UNRELATED,
    Ack,
    Beat,
    Behind,
    Copy,
    Done,
    Found,
    Get,
    Hint,
    Locate,
    Nominate,
    Put,
    Ship,
    Status,
)
from .server import Server
from .settings import ns


def _documented_replicas(node: Server) -> int:
    """The replicas that a write waits for, by the product's manual."""
    config, voters, data = node.config, len(node.servers), len(node.data)
    majority = next(count for count in range(1, voters + 1) if 2 * count > voters)
    if config.sync_replicas is not None:
        return config.sync_replicas
    if config.preset == "patroni":
        waits = config.synchronous_mode in ("on", "true", "quorum") and config.synchronous_commit not in (
            "off",
            "local",
        )
        return (config.synchronous_node_count or 1) * waits
    if config.preset == "mysql":
        enabled = config.rpl_semi_sync_source_enabled is not False
        return (config.rpl_semi_sync_source_wait_for_replica_count or 1) * enabled
    if config.preset == "redis":
        return config.wait_replicas or 0
    if config.preset == "mongodb" and isinstance(config.w, int):
        return config.w - 1
    if config.preset == "mongodb" and config.w is None and voters > data and majority >= data:
        return 0
    return majority - 1


def _undocumented(node: Server) -> str | None:
    """How a server that has just booted differs from what the help of its parameters describes."""
    config, settings, preset = node.config, node.settings, node.config.preset
    replicas, local = min(_documented_replicas(node), len(node.data) - 1), config.read_concern == "local"
    advanced = preset in ("mysql", "redis") or (preset == "mongodb" and isinstance(config.w, int))
    late = preset in ("mongodb", "redis") or config.rpl_semi_sync_source_wait_point == "AFTER_COMMIT"
    expected: dict[str, object] = {"sync_replicas": replicas}
    if config.wait_point is None:
        expected["hides"] = not (late and local)
    if local:
        expected["copies"] = replicas
    if (
        config.successor is None
        and settings.on_timeout != "async"
        and (preset != "mongodb" or node.data == node.servers)
    ):
        expected["guarded"] = settings.copies > 0 and not (advanced and local)
    if config.sync_choice is None:
        expected["sync_choice"] = "first" if preset == "patroni" and config.synchronous_mode != "quorum" else "any"
    if config.flush_interval_s is None and preset != "redis" and config.synchronous_commit != "off":
        expected["flush_interval"] = 0
    if settings.failover != "manual":
        expected["operator_delay"] = 0
    elif config.operator_delay_s is not None:
        expected["operator_delay"] = ns(config.operator_delay_s)
    wrong = [name for name, value in expected.items() if getattr(settings, name) != value]
    problem = f"runs with {wrong[0]}={getattr(settings, wrong[0])}, not {expected[wrong[0]]}" if wrong else None
    if node.primary and not settings.resumes and node.primary.epoch > 1 and node.primary.epoch % STRIDE:
        problem = "is the primary after a restart, without the election that its preset requires"
    if node.ballot.leading and settings.resumes and not node.primary and (node.ballot.epoch + 1) % STRIDE:
        problem = "has not resumed its role as the primary after a restart"
    return problem


def _follows(node: Server) -> Check:
    """A replica joins a related history without a snapshot, reports what is new, and keeps its log within bounds."""
    log, store, config, applies = node.log, node.store, node.config, node.settings.ack == "applied"
    position, image, ballot, replica = log.position, log.image, node.ballot, node.replica

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal position, image, ballot, replica
        message, kind = turn.message, type(turn.message)
        end, snapshot, stored, stream = position, image, ballot, replica
        position, image, ballot, replica = log.position, log.image, node.ballot, node.replica
        if config.apply_order == "commit" and store.highest != store.applied:
            return f"shows the entry {store.highest} before an earlier one"
        if image is not snapshot:
            if kind is Copy and position <= end:
                return "installed a snapshot that is no later than its log"
            if kind is not Copy and min(log.last - log.base, log.base - snapshot.index) < config.retained_entries:
                return "compacted its log before it had twice retained_entries"
        if replica is None or replica.epoch != ballot.promised:
            return None
        if kind is Beat and message.epoch == replica.epoch:
            if ballot is not stored and ballot == stored:
                return "wrote its ballot for a heartbeat that changed nothing"
            if stream and stream is not replica and stream.epoch == replica.epoch:
                return "forgot its stream within one epoch"
            if node.has_data and not replica.attached:
                shared = max(min(last, log.ends.get(epoch, UNRELATED)) for epoch, last in message.history)
                if shared >= log.base:
                    return "asks for a snapshot although its retained log shares an entry with the primary's"
        if kind is Ship and position != end and config.read_concern == "local" and store.released < log.last:
            return "holds entries back although the read concern is local"
        if not turn.sends and turn.timer != "apply":
            return None
        acks = [sent for _, sent in turn.sends if type(sent) is Ack]
        if (kind is Ship and acks and position == end) or (turn.timer == "apply" and bool(acks) != applies):
            return "does not acknowledge exactly when it has made progress"
        if acks and not applies and acks[-1].reached < acks[-1].held and not node.hanging.report:
            return "acknowledges less than it holds"
        return None

    return check


def _reads(node: Server, read: Get, turn: Turn) -> str | None:
    """A replica answers at once the reads that it may and can answer, and takes no others."""
    ballot = node.ballot
    answered = any(type(sent) is Found for _, sent in turn.sends)
    if read.primary or read.token is None or node.config.read_concern == "linearizable":
        redirected = any(type(sent) is Behind for _, sent in turn.sends)
        return None if redirected and not answered else "took a read that only a primary may answer"
    able = not ballot.recovering and max(read.token, ballot.needs) <= node.log.position_at(node.store.applied)
    return None if answered == able else f"{'answers' if answered else 'delays'} a read with token {read.token}"


def _unfit(name: str, node: Server, answers: Mapping[str, Status]) -> str | None:
    """Why these answers do not make the server the successor."""
    settings, zones, own = node.settings, node.config.zones, answers[name].position
    previous = max((each.ballot.epoch, each.ballot.primary) for each in answers.values())[1]
    if settings.failover == "none" and not (previous in answers and answers[previous].free):
        return f"failover is none and {previous} has not given up its role"
    zone = {each: zones[number % len(zones)] if zones else "" for number, each in enumerate(node.servers)}
    end, lag = max(each.reported for each in answers.values())[1], settings.max_promotion_lag
    rivals = {each: answers[each] for each in node.data if each in answers}
    missing = len(rivals) < len(node.data)
    eligible = {
        each: status
        for each, status in rivals.items()
        if zone[each] == zone[previous] and (lag is None or end - status.position[1] <= lag)
    }
    if missing and name not in eligible:
        return "it lags too far or is in another zone"
    if (record := max(each.ballot.record for each in answers.values())).epoch:
        members = (record.primary, *record.standbys)
        rivals = {each: at for each, at in rivals.items() if each in members and at.position >= at.ballot.needs}
        if missing and record.primary not in rivals and len(set(record.standbys) - set(rivals)) >= record.count:
            return "the standbys that have not answered may be the only ones with a committed write"
    ahead = [each for each, status in (rivals if settings.guarded else eligible).items() if status.position > own]
    return f"{ahead[0]} is more advanced" if ahead else None


def _succeeds(node: Server) -> Check:
    """Until it stops deferring, only the best eligible server stands and wins. A poll waits for every replica."""
    election = node.election
    answers, primary = election.answers, node.primary

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal answers, primary
        heard, led = answers, primary
        answers, primary = election.answers, node.primary
        if not heard or answers is heard or len(node.servers) == 1:
            return None
        stands = any(type(sent) is Nominate for _, sent in turn.sends)
        if stands and type(turn.message) is Status and sum(name not in heard for name in node.data) > 1:
            return "ended its poll early although a replica has not answered"
        if (stands or (primary and not led)) and election.polls <= DEFERRALS:
            reason = _unfit(ctx.id, node, heard)
            return reason and f"claims the succession although {reason}"
        return None

    return check


def rules(node: Server) -> Check:
    """All of the above, as one audit because each further one costs time in every turn."""
    at_boot, follows, succeeds = _undocumented(node), _follows(node), _succeeds(node)

    def check(ctx: Context, turn: Turn) -> str | None:
        if type(turn.message) is Get and not node.primary and (problem := _reads(node, turn.message, turn)):
            return problem
        return at_boot or follows(ctx, turn) or succeeds(ctx, turn)

    return check


def retries(node: Client) -> Check:
    """Tries of a read go to a replica and the primary in turn, and a chosen replica is kept while it answers."""
    read_from, favourite, located = node.config.read_from, node.favourite, node.located
    tries: dict[int, int] = {}
    at_primary: dict[int, bool] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal favourite, located
        message, kind, before, favourite = turn.message, type(turn.message), favourite, node.favourite
        if before and favourite != before and not turn.timer:
            return f"left {before}, which has not failed to answer"
        if kind is Hint and read_from == "nearest" and turn.source in node.data and not favourite:
            return "does not keep to the server that answered first"
        if kind in (Done, Found) and turn.replies and node.token is None:
            return "has no token after its first answer"
        if kind is Behind:
            redirects = message.number in node.retrier.calls and not at_primary[message.number]
            if bool(turn.sends) != redirects:
                return "does not redirect exactly the reads that a replica has turned down"
        for to, sent in turn.sends:
            if type(sent) is Locate:
                located = ctx.monotonic()
                if message is None and not turn.timer and read_from != "nearest":
                    return "looks for the primary before any request is late"
            elif type(sent) is Get:
                earlier, at_primary[sent.number] = tries.get(sent.number, 0), sent.primary
                tries[sent.number] = earlier + (message is None)
                elsewhere = message is None and read_from != "primary" and sent.token is not None and earlier % 2 == 0
                if sent.primary == elsewhere:
                    return f"sends a read to {to} out of turn"
                if elsewhere and read_from == "sticky" and to != favourite:
                    return f"does not keep to {to} with read_from=sticky"
        retried = turn.timer and any(type(sent) in (Get, Put) for _, sent in turn.sends)
        if retried and ctx.monotonic() >= located + ns(node.config.retry_s):
            return "retries without looking for the primary"
        return None

    return check
