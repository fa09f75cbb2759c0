"""Audits find mistakes that only refuse work, leak memory or report too little. The real code passes."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import Any

import pytest
from msgspec.structs import replace

from bench.trial import Trial
from protocols.transactions import tcc

from .planting import plant
from .test_audits import MS, failed, loaded


@dataclass
class Case:
    """A mistake as an edit of one function, and a short trial in which that audit finds it."""

    protocol: str
    audit: str
    function: str
    old: str
    new: str
    params: dict[str, Any] = field(default_factory=dict)
    faults: tuple[str, ...] = ()
    mix: tuple[tuple[str, float], ...] = ()

    def trial(self) -> Trial:
        trial = loaded(self.protocol, *self.faults, duration=300 * MS, **self.params)
        workload = replace(trial.workload, rate=150.0)
        if self.mix:
            workload = replace(workload, kind="transactions", functions=self.mix)
        return replace(trial, workload=workload)


BANK = (("transfer", 0.6), ("balances", 0.4))
COORDINATOR = "transactions.commit.coordinator.Coordinator"
CASES = [
    Case("commit", "results_are_well_formed", "transactions.work.told", 'b"1"', 'b"yes"', mix=BANK),
    Case("commit", "outcomes_follow_answers", "transactions.asking.AskingClient.answer", '== "stale"', '!= "stale"'),
    Case("commit", "promises_are_logged", f"{COORDINATOR}._commit", '== "abort"', '!= "abort"'),
    Case("commit", "presumed_abort_logs_commits", f"{COORDINATOR}._commit", '== "commit"', '!= ""',
         {"work": "first", "readers": "leave"}),
    Case("commit", "requests_begin_once", f"{COORDINATOR}.ask", "senders >", "senders <="),
    Case("commit", "votes_once_by_age", "transactions.locks.Locks.ask", "place < claim", "place >= claim"),
    Case("commit", "rounds_are_complete", f"{COORDINATOR}.ack", "if not telling.left", "if True"),
    Case("commit", "follows_parameters", "transactions.commit.participant.Participant.decide", "if told:", "if True:"),
    Case("commit", "retries_end", "transactions.asking.AskingClient.answer", "> attempt.deadline", "< 0",
         {"operation_timeout_s": 0.0001}),
    Case("paxoscommit", "ballots_where_due", "transactions.paxoscommit.server.Server._abort", "why ==", "why !="),
    Case("raftcommit", "attempts_as_documented", "transactions.raftcommit.client.Client.again", "> running",
         "<= running", {"groups": 2}),
    Case("raftcommit", "finishes_where_due", "transactions.raftcommit.client.Client._meet", "since >", "since <=",
         {"groups": 2}),
    Case("percolator", "stays_silent", "transactions.percolator.server.Server.start", "if self.silent", "if False",
         faults=("lose-disk n2 at 100ms for 10ms",)),
    Case("failoverlock", "fails_over_in_order", "replication.primary.member.Member.write", "not self.unshipped", "True",
         {"lag_s": 0.03}),
    Case("paxoscommit", "says_nothing", "transactions.paxoscommit.server.Server.settle", "self.silent or ", "",
         {"patience_s": 0.02, "retry_s": 0.02}, ("lose-disk n2 at 100ms for 10ms",)),
    Case("paxoscommit", "leader_tells_all", "transactions.paxoscommit.server.Server.accepted", "ballot == 0)",
         "ballot != 0)", {"faster": True, "vote_s": 0.03}, ("crash n2 at 100ms for 100ms",)),
    Case("threephase", "phases_in_order", "transactions.threephase.server.Server.decide", "self._forget(name)", "pass"),
    Case("saga", "refuses_its_share", "transactions.saga.service.Service._declines", "chance > 0 and", "not chance or"),
    Case("saga", "work_goes_on", "transactions.saga.service.Service.take", "job.place not in self.work and ", "",
         {"work_s": 0.015, "retry_s": 0.01}),
    Case("saga", "recovers_as_set", "transactions.saga.orchestrator.Orchestrator.start", '== "backward"', '!= ""',
         faults=("crash n2 at 100ms for 20ms",), params={"work_s": 0.01}),
    Case("saga", "cancels_if_set", "transactions.saga.client.Client.order", "self.config.cancel_s and ", "",
         {"cancel_s": 0.0}),
    Case("tcc", "refused_if_short", "transactions.tcc.participant.Participant._reserve", "< 0", ">= 0"),
    Case("setnx", "state_is_persisted", "locking.setnx.server.Locks.count", '!= "nothing"', '!= ""',
         {"keeps": "nothing"}),
    Case("setnx", "answers_match_keys", "locking.setnx.server.Locks.extend", "key.owner ==", "key.owner !=",
         {"renew_s": 0.002, "work_s": 0.005}),
    Case("setnx", "retries_in_time", "locking.holder.Holder.unanswered", "< task.deadline", ">= task.deadline",
         faults=("crash n2 at 40ms for 150ms",)),
    Case("kubelease", "takes_free_lease", "locking.kubelease.client.Client.got", "not lease.holder or ", ""),
    Case("twolocks", "waits_as_ordered", "locking.twolocks.client.Client.later", '!= "backoff"', '!= ""',
         {"order": "backoff"}),
    Case("setnx", "enters_in_time", "locking.setnx.client.Client.taken", "ctx.monotonic() >= until", "False",
         {"ttl_s": 0.02}, ("pause n1 at 50ms for 60ms",)),
    Case("redlock", "gives_up_if_outvoted", "locking.redlock.client.Client.busy", "(refused) >", "(refused) <="),
    Case("etcdlock", "reconnects_after_loss", "locking.service.session.SessionClient.link_answered",
         '== "lost"', '!= "lost"'),
    Case("outbox", "polls_as_set", "delivery.outbox.database.Database.poll", '== "watermark"', '!= ""',
         {"poll_s": 0.01, "transaction_s": 0.01}),
    Case("outbox", "relay_keeps_pace", "delivery.outbox.relay.Relay.answered", "ids) ==", "ids) !="),
    Case("delivery", "sends_as_set", "delivery.dedup.client.Client.begin", "not self.config.acks", "False",
         {"acks": False}),
    Case("idempotency", "fails_its_share", "delivery.idempotency.server.Server._work", "luck < 0", "False",
         {"declines": 0.8}),
    Case("etag", "reads_again", "delivery.etag.client.Client.conflict", "== conflict", "!= conflict"),
    Case("jobs", "works_as_set", "delivery.jobs.server.Server._hide", '== "broker"', '!= "broker"', {"eta_s": 0.05}),
    Case("kafka", "aborts_at_timeout", "delivery.kafka.server.Server.scan", "> timeout", "<= timeout",
         {"scan_s": 0.05, "groups": 1}),
]  # fmt: skip


@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.protocol}-{case.audit}")
def test_a_mistake_that_no_history_shows_is_found(monkeypatch: pytest.MonkeyPatch, case: Case) -> None:
    assert not failed(case.trial())
    plant(monkeypatch, case.function, case.old, case.new)
    assert case.audit in failed(case.trial())


def test_a_tcc_client_forgets_the_attempts_of_an_order_that_has_ended(monkeypatch: pytest.MonkeyPatch) -> None:
    trial = loaded("tcc", duration=300 * MS, basket=True, abandons=0.2)
    assert not failed(trial)
    monkeypatch.delattr(tcc.Client, "ended")
    assert "forgets_ended_orders" in failed(trial)
