"""A protocol that is different is not wrong: no check may call a correct edit a violation."""

from __future__ import annotations

import pytest

from bench.hunt.campaign import judge
from protocols.node import MILLISECOND

from .planting import failed, loaded, plant

SEEDS = range(1, 11)

# protocol-what it does: function, present text, edited text
EDITS = {
    "raft-backs up by one entry": (
        "consensus.raft.replication:Replication.append_entries",
        "False, prev, first, term,",
        "False, prev, prev, 0,",
    ),
    "paxos-ignores a lower ballot": (
        "consensus.paxos.acceptor:Acceptor.prepare",
        "ctx.send(source, Rejected(message.ballot, self.promised))",
        "pass",
    ),
    "vr-acknowledges twice": (
        "consensus.vr.normal:NormalOperation.prepare",
        "ctx.send(source, PrepareOk(self.view, self.log.last))",
        "ctx.broadcast(PrepareOk(self.view, self.log.last), [source, source])",
    ),
    "epaxos-uses the replica that answered last": (
        "consensus.epaxos.client:Client.pong",
        "not self.nearest and ",
        "",
    ),
    "abd-writes back although a quorum has the value": (
        "replication.abd.client:Client.newest",
        "holders >= self.write_quorum",
        "holders > self.write_quorum",
    ),
    "gossip-tells twice as many peers": (
        "gossip.server:Server.round",
        "self._partners(ctx)",
        "self._partners(ctx) + self._partners(ctx)",
    ),
    "swim-asks one more member to probe": (
        "membership.swim.server:Server.unanswered",
        "self.config.indirect_checks, self.target",
        "self.config.indirect_checks + 1, self.target",
    ),
    "chain-gives up its lease early": (
        "replication.chain.server:Server.granted",
        "self.config.lease_s * SECOND",
        "0.9 * self.config.lease_s * SECOND",
    ),
    "redlock-waits for every refusal": (
        "locking.redlock.client:Client.busy",
        "len(refused) > len(self.servers) - self.majority",
        "len(refused) == len(self.servers)",
    ),
    "outbox-polls again after any rows": (
        "delivery.outbox.relay:Relay.answered",
        " and len(self.ids) == self.config.batch",
        "",
    ),
    "raft-commits an entry of an earlier term that every server has": (
        "consensus.raft.replication:Replication._advance",
        "index = agreed(",
        """if not self.term_committed and self.log.changed_at <= self.commit:
            everywhere = min(self.matches.get(each, 0) for each in ctx.bootstrap)
            if everywhere > self.commit and self.log.term(everywhere) < self.term:
                self._learn_commit(ctx, everywhere)
        index = agreed(""",
    ),
    "abd-counts the servers that already have the value": (
        "replication.abd.client:Client._enter",
        "phase.heard = {}",
        "phase.heard = {name: had for name, had in phase.heard.items() if had == message.entry.version}",
    ),
    "multileader-writes no tombstone for an absent key": (
        "replication.multileader.server:Server.ask",
        "self.replica.write(",
        "if request.key in self.replica.items or not isinstance(request, Delete): self.replica.write(",
    ),
}

# These change only what is on disk, which a short trial without faults shows.
STORAGE_EDITS = {
    "ring-does not store the first layout": (
        "replication.ring.replica:Replica._enter",
        "ctx.persist(",
        "if layout.epoch: ctx.persist(",
    ),
    "mvcc-stores a later bound": ("clocks.mvcc.owner:Owner._cover", '"clock", bound', '"clock", bound + 1'),
    "swim-reserves incarnations on disk": (
        "membership.swim.server:Server.start",
        '"incarnation", self.incarnation',
        '"incarnation", self.incarnation + 10',
    ),
}


@pytest.mark.parametrize("name", EDITS)
def test_the_edit_still_fits_the_source(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    plant(monkeypatch, *EDITS[name])


@pytest.mark.parametrize("name", STORAGE_EDITS)
def test_a_node_may_store_its_state_differently(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    plant(monkeypatch, *STORAGE_EDITS[name])
    assert not failed(loaded(name.partition("-")[0], duration=300 * MILLISECOND))


@pytest.mark.long
@pytest.mark.parametrize("name", EDITS)
def test_a_correct_edit_passes_the_torture(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    protocol = name.partition("-")[0]
    with monkeypatch.context() as patch:
        plant(patch, *EDITS[name])
        edited = []
        for seed in SEEDS:
            edited.append(outcome := judge(protocol, None, seed))
            assert not outcome.failed, f"seed {seed}: {outcome.failed}: {outcome.reason}"
    assert any(each.counts for each in edited)
    assert any(each != judge(protocol, None, each.seed) for each in edited), "the edit changes no trial"
