"""Audits of what a member believes, says and probes, computed from the messages of its turns."""

from __future__ import annotations

from ...audit import Audit, Turn, each_incarnation
from ...common_audits import Check
from ...node import Context
from ..asking import Answer, Ask
from .members import INITIAL, Known
from .messages import ALIVE, DEAD, SUSPECT, Ack, Gossip, Nack, Ping, PingReq, Sync, Update
from .server import Server

CARRIERS = (Ping, Ack, PingReq, Gossip)
"""The messages that carry news."""
MOST_EMPTY_DRAWS = 12
"""Among 16 members or fewer, a draw misses a live one with a probability below e^-3. So many in a row: below 1e-15."""


def _overridden(known: Known | None, said: Known) -> Known | None:
    """The precedence of section 4.2. A stranger enters only alive, and the first end of an incarnation is final."""
    if known is None:
        return said if said[1] == ALIVE else None
    return known if known[0] == said[0] and known[1] >= DEAD else max(known, said)


class _Beliefs:
    """A member believes what overrides its records, refutes what is said against it, and passes on only news."""

    def __init__(self, node: Server) -> None:
        self.node = node
        self.records = dict(node.members.changed)
        self.incarnation, self.target, self.size = node.incarnation, "", node.members.size
        self.told: dict[str, int] = {}

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        node, members, message = self.node, self.node.members, turn.message
        problem = None
        if type(message) is Ask:
            up = message.subject not in members.down and members.get(message.subject) is not None
            if (turn.source, Answer(message.operation, up)) not in turn.sends:
                problem = f"does not answer that it considers {message.subject} {'up' if up else 'down'}"
        elif getattr(message, "updates", ()):
            problem = self._heard(ctx, message.updates, type(message) is Sync)
        elif turn.timer == "suspicion":
            self.records[turn.key] = members.changed[turn.key]
        elif turn.timer == "probe" and self.target:
            problem = self._missed(self.target)
        if members.size != self.size and members.size != len({*members.base, *members.changed}):
            problem = f"counts {members.size} members, which is not the number of names that it knows"
        self.incarnation, self.target, self.size = node.incarnation, node.target, members.size
        self.told = dict(node.news.told)
        return problem

    def _known(self, name: str) -> Known | None:
        if name in self.records:
            return self.records[name]
        members = self.node.members
        return None if members.get(name) is None or name in members.joined else INITIAL

    def _missed(self, name: str) -> str | None:
        """A missed probe makes a suspect. Lifeguard wants ``suspicion_mult - 2`` confirmations, if possible."""
        node, known = self.node, self._known(name) or INITIAL
        due = _overridden(known, (known[0], SUSPECT if node.config.suspicion else DEAD))
        self.records[name] = node.members.get(name) or INITIAL
        if self.records[name] != due:
            return f"does not accuse {name} after a probe without an answer"
        if due != known and node.config.suspicion:
            mult, wanted = node.config.suspicion_mult, node.suspicions[name].wanted
            if wanted != (mult - 2 if 2 <= mult <= node.members.alive else 0):
                return f"waits for {wanted} confirmations among {node.members.alive} members"
        return None

    def _heard(self, ctx: Context, updates: tuple[Update, ...], exchange: bool) -> str | None:
        node, incarnation = self.node, self.incarnation
        before = {each.subject: self._known(each.subject) for each in updates if each.subject != ctx.id}
        due, accusers = dict(before), dict[str, tuple[Known, str]]()
        for update in updates:
            name, said = update.subject, (update.incarnation, update.status)
            if exchange and update.status == DEAD:
                said = update.incarnation, SUSPECT
            if name != ctx.id:
                due[name] = _overridden(due[name], said)
                if said[1] == SUSPECT and due[name] == said:
                    accusers[name] = said, update.origin
            elif said[0] > incarnation or (said > (incarnation, ALIVE) and not node.leaving):
                incarnation = said[0] + 1
        if node.incarnation != incarnation:
            return f"is at incarnation {node.incarnation}, but what it has heard of itself calls for {incarnation}"
        for name, record in due.items():
            if node.members.get(name) != record:
                return f"records {node.members.get(name)} for {name}, but the updates give {record}"
            if record is not None:
                self.records[name] = record
            renewed = name in node.news.told and (name not in self.told or node.news.told[name] < self.told[name])
            if renewed and record == before[name] and name not in accusers:
                return f"passes on an update about {name} that is no news"
        for name, (said, origin) in accusers.items():
            if said != due[name]:
                continue
            suspicion = node.suspicions[name]
            if not node.config.lifeguard_suspicion:
                if len(suspicion.accusers) > 1:
                    return "counts confirmations although lifeguard_suspicion is off"
            elif origin not in suspicion.accusers and len(suspicion.accusers) <= suspicion.wanted:
                return f"does not count that {origin} suspects {name}"
        return None


def _retransmissions(node: Server) -> Check:
    """Each update is passed on ``retransmit_mult`` times per decimal digit of the group's size, also by gossip."""
    before = dict(node.news.told), node.members.size, node.gossiping

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal before
        told, config = node.news.told, node.config
        (earlier, size, gossiping), before = before, (dict(told), node.members.size, node.gossiping)
        for name in earlier.keys() - told.keys():
            carried = [each.subject for _, sent in turn.sends if type(sent) in CARRIERS for each in sent.updates]
            if earlier[name] + carried.count(name) < config.retransmit_mult * len(str(size)):
                return f"dropped the update about {name} before it had passed it on often enough"
        if told and max(told.values()) >= config.retransmit_mult * len(str(node.members.size)):
            return "keeps news that it has passed on often enough"
        if (told or node.gossiping) and node.gossiping != bool(config.gossip_nodes):
            return f"{'gossips' if node.gossiping else 'does not gossip'}, and gossip_nodes is {config.gossip_nodes}"
        idle = not gossiping or (node.gossiping and not earlier)
        if turn.timer == "gossip" and (idle or not all(sent.updates for _, sent in turn.sends)):
            return "gossips without news"
        return None

    return check


class _Probes:
    """Only an answer to the current probe ends it, and local health follows the outcomes (Lifeguard, IV-A)."""

    def __init__(self, node: Server) -> None:
        self.node, self.health, self.incarnation = node, node.health, node.incarnation
        self.open: int | None = None
        self.helpers = self.nacks = 0
        self.target = ""
        self.subjects: set[str] = set()

    def __call__(self, ctx: Context, turn: Turn) -> str | None:
        node, message, change, problem = self.node, turn.message, 0, None
        if turn.timer == "probe":
            if self.open is not None:
                change = max(0, self.helpers - self.nacks) if self.helpers else 1
            self.open, self.helpers, self.nacks = None, 0, 0
            for to, ping in turn.sends:
                self.open, problem = ping.number, self._buddy(to, ping)
        elif turn.timer == "unanswered":
            self.helpers = len(turn.sends)
        elif type(message) is Nack and message.number == self.open:
            self.nacks += 1
        elif type(message) is Ack and message.number == self.open:
            self.open, change = None, -1
        due = max(0, min(self.health + change, node.config.awareness_max - 1))
        if bool(node.target) != (self.open is not None):
            problem = "has ended a probe without an answer to it, or goes on after one"
        elif node.target and node.nacks != self.nacks:
            problem = f"counts {node.nacks} nacks, but has received {self.nacks} for this probe"
        elif node.incarnation == self.incarnation and node.health != due:  # a refutation changes it too
            problem = f"has a local health of {node.health}, but its probes give {due}"
        self.health, self.incarnation, self.target = node.health, node.incarnation, node.target
        if not node.config.lifeguard_buddy:
            self.subjects = set(node.news.told)
        return problem

    def _buddy(self, to: str, ping: Ping) -> str | None:
        """With ``lifeguard_buddy`` every ping tells a suspect so (IV-C). Without it, only news do."""
        told = any(update.subject == to for update in ping.updates)
        if self.node.config.lifeguard_buddy:
            return f"does not tell {to} that it is suspected" if to in self.node.suspicions and not told else None
        news = to in self.subjects or to == self.target
        return f"tells {to} old news about itself, although lifeguard_buddy is off" if told and not news else None


def _relays(node: Server) -> Check:
    """A helper passes on the answers to its last ``max_relays`` pings. Nacks need ``lifeguard_probe``."""
    waiting: dict[int, tuple[str | None, int]] = {}

    def check(ctx: Context, turn: Turn) -> str | None:
        message = turn.message
        if type(message) is PingReq:
            waiting.update((ping.number, (turn.source, message.number)) for _, ping in turn.sends)
            if len(waiting) > node.config.max_relays:
                del waiting[min(waiting)]
        elif type(message) is Ack and (asker := waiting.pop(message.number, None)):
            if [(to, sent.number) for to, sent in turn.sends] != [asker]:
                return f"does not pass on the answer of {turn.source} to {asker[0]}"
        elif turn.timer == "nack" and not node.config.lifeguard_probe:
            return "sends nacks although lifeguard_probe is off"
        return None

    return check


def _contacts(node: Server) -> Check:
    """Periodic messages go to other members that are not down, and an exchange carries all records."""
    empty, had_news = 0, False

    def check(ctx: Context, turn: Turn) -> str | None:
        nonlocal empty, had_news
        members, timer = node.members, turn.timer
        draws, had_news = timer == "push_pull" or (timer == "gossip" and had_news), bool(node.news.told)
        if timer in ("push_pull", "reconnect") and not getattr(node.config, f"{timer}_s"):
            return f"runs the timer {timer} although {timer}_s is 0"
        if draws and members.alive > 1 and members.size <= 16:
            empty = 0 if turn.sends else empty + 1
            if empty >= MOST_EMPTY_DRAWS:
                return f"has found no live member to contact in {empty} attempts"
        for to, sent in turn.sends:
            if timer in ("probe", "unanswered", "gossip", "push_pull") and (to == ctx.id or to in members.down):
                return f"sent a {type(sent).__name__} to {to}, which is itself or is down"
            if type(sent) is Sync and {each.subject for each in sent.updates} != {ctx.id, *members.changed}:
                return f"left records out of its exchange with {to}"
        return None

    return check


def _announces() -> Audit:
    """A member announces itself at boot unless all know it: it is a seed, in its first incarnation, with its disk."""
    booted: dict[str, Server] = {}

    def step(ctx: Context, node: Server, turn: Turn) -> str | None:
        if booted.get(ctx.id) is node:
            return None
        first, booted[ctx.id] = ctx.id not in booted, node
        if first and node.amnesiac:
            return f"{ctx.id} claims at its first boot that it has lost its disk"
        known = ctx.id in ctx.bootstrap[: node.config.seeds or None] and not node.incarnation and not node.amnesiac
        if known == (ctx.id in node.news.told):
            return f"{ctx.id} {'announces itself needlessly' if known else 'does not announce itself'} at boot"
        return None

    return Audit("boot_is_announced", step, turns=True)


def turn_audits() -> list[Audit]:
    """A fresh set for one run."""
    return [
        each_incarnation("beliefs_follow_updates", _Beliefs),
        each_incarnation("updates_are_retransmitted", _retransmissions),
        each_incarnation("health_follows_probes", _Probes),
        each_incarnation("answers_are_relayed", _relays),
        each_incarnation("contacts_are_live", _contacts),
        _announces(),
    ]
