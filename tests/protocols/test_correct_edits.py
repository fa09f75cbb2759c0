"""A protocol that is different is not wrong: no check may call a correct edit a violation."""

from __future__ import annotations

import pytest

from bench.hunt.campaign import judge

from .planting import plant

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
}


@pytest.mark.parametrize("name", EDITS)
def test_the_edit_still_fits_the_source(monkeypatch: pytest.MonkeyPatch, name: str) -> None:
    plant(monkeypatch, *EDITS[name])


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
