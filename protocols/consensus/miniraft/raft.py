"""Raft in one file: elections, log replication and persistence, as in figure 2 of the paper.

Ongaro, Ousterhout: In Search of an Understandable Consensus Algorithm, USENIX ATC 2014. Reads go through the log.
There are no snapshots and no changes of membership. Log indexes count from 1, so entry ``i`` is ``log[i - 1]``.
"""

from collections.abc import Mapping
from typing import Any, ClassVar

from protocols.batches import first_batch
from protocols.consensus.clients import Done, Redirect, Submit
from protocols.consensus.raftlike import LogView, raft_like
from protocols.node import SECOND, Context, Durable, Message, Node, on, on_timer
from protocols.parameters import Count, Parameters, Seconds
from protocols.statemachine import Command, KeyValue


class Config(Parameters, frozen=True):
    """Parameters of a server.

    Attributes:
        election_timeout_s: range of seconds without a leader after which a server starts an election.
        heartbeat_s: seconds between a leader's heartbeats. Keep it well below the election timeout.
        max_entries: the most entries in one message.
    """

    election_timeout_s: tuple[Seconds, Seconds] = (0.15, 0.3)
    heartbeat_s: Seconds = 0.05
    max_entries: Count = 64


class Entry(Message, frozen=True):
    """A client's command, and the term in which a leader received it."""

    term: int
    command: Command


class RequestVote(Message, frozen=True):
    """A candidate asks for a vote, and says where its log ends."""

    term: int
    last_index: int
    last_term: int


class Vote(Message, frozen=True):
    """A vote for the candidate of this term. A refusal is not sent."""

    term: int


class Append(Message, frozen=True):
    """The leader's entries that follow ``previous_index``; a heartbeat if there are none."""

    term: int
    previous_index: int
    previous_term: int
    entries: tuple[Entry, ...]
    commit: int


class Appended(Message, frozen=True):
    """With ``success``, the follower's log matches up to ``index``. Otherwise the leader should resend after it."""

    term: int
    success: bool
    index: int


class Server(Node):
    """A follower, candidate or leader."""

    config: Config
    stored: ClassVar[Mapping[str, Any]] = {"term": int, "voted_for": str, "log": Entry}

    def start(self, ctx: Context, durable: Durable) -> None:
        """Boot as a follower. Only the term, the vote and the log survive a crash (figure 2)."""
        self.term: int = durable.get("term", 0)
        self.voted_for: str = durable.get("voted_for", "")
        self.log: list[Entry] = durable.log("log").entries
        self.role, self.leader = "follower", ""
        self.peers = [server for server in ctx.bootstrap if server != ctx.id]
        self.majority = len(ctx.bootstrap) // 2 + 1
        self.votes: set[str] = set()  # of a candidate
        self.sent = dict.fromkeys(self.peers, 0)  # of a leader: the paper's nextIndex - 1
        self.matched = dict.fromkeys(self.peers, 0)  # and its matchIndex
        self.commit = 0
        self.machine = KeyValue()
        self.waiting: dict[Command, tuple[str, int]] = {}  # the client and its operation
        self.reset_election_timer(ctx)

    def inspect(self) -> LogView:
        """What the invariants, the faults and the player see."""
        return LogView(self.role, self.term, self.log, self.commit)

    def term_at(self, index: int) -> int:
        """The term of an entry; 0 before the first."""
        return self.log[index - 1].term if index else 0

    # --- election (section 5.2) --------------------------------------------------------------------------------------

    def set_term(self, ctx: Context, term: int, voted_for: str) -> None:
        """Change the term and the vote. The runtime holds back this turn's messages until both are on disk."""
        self.term, self.voted_for = term, voted_for
        ctx.persist("term", term)
        ctx.persist("voted_for", voted_for)

    def observe(self, ctx: Context, term: int) -> None:
        """A later term makes any server a follower (section 5.1)."""
        if term > self.term:
            self.set_term(ctx, term, "")
            self.role, self.leader = "follower", ""
            self.waiting.clear()

    def reset_election_timer(self, ctx: Context) -> None:
        """Random timeouts make split votes rare."""
        ctx.set_timer("election", ctx.rng.uniform(*self.config.election_timeout_s) * SECOND)

    @on_timer("election")
    def election_timeout(self, ctx: Context, key: None) -> None:
        """Unless leading, stand for the next term. The timer always runs, so that a deposed leader has one."""
        self.reset_election_timer(ctx)
        if self.role != "leader":
            self.set_term(ctx, self.term + 1, ctx.id)
            self.role, self.leader = "candidate", ""
            self.votes = set()
            ctx.broadcast(RequestVote(self.term, len(self.log), self.term_at(len(self.log))))
            self.vote(ctx, ctx.id, Vote(self.term))

    @on(RequestVote)
    def request_vote(self, ctx: Context, source: str, message: RequestVote) -> None:
        """Vote once per term, and only for a log that is at least as up to date as this one (section 5.4.1)."""
        self.observe(ctx, message.term)
        up_to_date = (message.last_term, message.last_index) >= (self.term_at(len(self.log)), len(self.log))
        if message.term == self.term and self.voted_for in ("", source) and up_to_date:
            self.set_term(ctx, self.term, source)
            self.reset_election_timer(ctx)
            ctx.send(source, Vote(self.term))

    @on(Vote)
    def vote(self, ctx: Context, source: str, message: Vote) -> None:
        """Lead once a majority has voted in this term: reset `sent` and `matched`, and send heartbeats."""
        if self.role == "candidate" and message.term == self.term:
            self.votes.add(source)
            if len(self.votes) >= self.majority:
                self.role, self.leader = "leader", ctx.id
                self.sent = dict.fromkeys(self.peers, len(self.log))
                self.matched = dict.fromkeys(self.peers, 0)
                self.heartbeat(ctx, None)

    @on_timer("heartbeat")
    def heartbeat(self, ctx: Context, key: None) -> None:
        """While leading, `replicate` to all peers and set this timer again. That prevents elections."""
        if self.role == "leader":
            ctx.set_timer("heartbeat", self.config.heartbeat_s * SECOND)
            for peer in self.peers:
                self.replicate(ctx, peer)

    @on(Append)
    def append(self, ctx: Context, source: str, message: Append) -> None:
        """Refuse the leader of an earlier term. Follow any other, and `accept` its entries."""
        self.observe(ctx, message.term)
        if message.term < self.term:
            ctx.send(source, Appended(self.term, False, message.previous_index))
            return
        self.role, self.leader = "follower", source
        self.reset_election_timer(ctx)
        self.accept(ctx, source, message)

    # --- replication (section 5.3) -----------------------------------------------------------------------------------

    @on(Submit)
    def submit(self, ctx: Context, source: str, message: Submit) -> None:
        """Append a client's command. A retry is appended again, and the state machine skips it (section 8)."""
        if self.role != "leader":
            ctx.send(source, Redirect(message.operation, self.leader))
            return
        self.waiting[message.command] = (source, message.operation)
        self.store(ctx, len(self.log) + 1, Entry(self.term, message.command))
        for peer in self.peers:
            if self.sent[peer] == len(self.log) - 1:  # one that is behind gets more when it answers
                self.replicate(ctx, peer)
        self.advance_commit(ctx)

    def store(self, ctx: Context, index: int, entry: Entry) -> None:
        """Put an entry at this index, in memory and on disk, and drop all that followed."""
        if index <= len(self.log):
            del self.log[index - 1 :]
            ctx.truncate_suffix("log", index)
        self.log.append(entry)
        ctx.append("log", [entry])

    def replicate(self, ctx: Context, peer: str) -> None:
        """Send the entries that the peer has not been sent yet, without waiting for earlier answers."""
        previous = self.sent[peer]
        entries = first_batch(self.log[previous : previous + self.config.max_entries])
        ctx.send(peer, Append(self.term, previous, self.term_at(previous), entries, self.commit))
        self.sent[peer] += len(entries)

    def accept(self, ctx: Context, source: str, message: Append) -> None:
        """Take the entries if the one before them matches. Only a conflict removes any, since messages can be late."""
        index = message.previous_index
        if index > len(self.log) or self.term_at(index) != message.previous_term:
            ctx.send(source, Appended(self.term, False, self.resend_after(index)))
            return
        for entry in message.entries:
            index += 1
            if index > len(self.log) or self.term_at(index) != entry.term:
                self.store(ctx, index, entry)
        self.apply_up_to(ctx, min(message.commit, index))
        ctx.send(source, Appended(self.term, True, index))

    def resend_after(self, mismatch: int) -> int:
        """Where the logs may still agree: at this log's end, or before the whole conflicting term."""
        if mismatch > len(self.log):
            return len(self.log)
        index = mismatch
        while index and self.term_at(index) == self.term_at(mismatch):
            index -= 1
        return index

    @on(Appended)
    def appended(self, ctx: Context, source: str, message: Appended) -> None:
        """Note how far the follower's log matches, or go back; then send what it still lacks."""
        self.observe(ctx, message.term)
        if self.role != "leader" or message.term != self.term:
            return
        if message.success:
            self.matched[source] = max(self.matched[source], message.index)
            self.advance_commit(ctx)
        else:
            self.sent[source] = min(self.sent[source], max(self.matched[source], message.index))
        if self.sent[source] < len(self.log):
            self.replicate(ctx, source)

    def advance_commit(self, ctx: Context) -> None:
        """Commit what a majority holds, but count replicas only for an entry of this term (section 5.4.2)."""
        index = sorted([len(self.log), *self.matched.values()])[-self.majority]
        if self.term_at(index) == self.term:
            self.apply_up_to(ctx, index)

    def apply_up_to(self, ctx: Context, index: int) -> None:
        """Execute the newly committed entries, and answer the clients that wait for them here."""
        for entry in self.log[self.commit : index]:
            self.commit += 1
            result = self.machine.apply(entry.command)
            if entry.command in self.waiting:
                client, operation = self.waiting.pop(entry.command)
                ctx.send(client, Done(operation, result))


family = raft_like("miniraft", Server)
