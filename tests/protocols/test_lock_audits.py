"""Audits find locks that wait, renew or answer wrongly without breaking a promise. The real code passes."""

from __future__ import annotations

import pytest

from .planting import plant
from .test_answer_audits import Case
from .test_audits import failed

SERVER = "locking.service.server.Service"
CASES = [
    Case("setnx", "resource_answers", "locking.guarded.Guarded.look", "self.config.fence and ", ""),
    Case("setnx", "keys_are_protected", "locking.setnx.server.Locks.count", "self.reserved.get(lock, 0)", "0"),
    Case("setnx", "asks_and_frees", "locking.holder.Holder._end", '!= "taking"', '== "taking"'),
    Case("kubelease", "leads_as_answered", "locking.kubelease.client.Client.replaced", "> task.", "<= task.",
         {"work_s": 0.06}),
    Case("kubelease", "conflicts_change_nothing", "locking.kubelease.server.Server.replace", "if done", "if True"),
    Case("chubby", "fires_when_due", f"{SERVER}.advanced", "stored !=", "stored ==", {"session_s": 0.1}),
    Case("etcdlock", "recipes_follow_replies", "locking.service.runner.Runner.lease_extended", "== self", "!= self",
         {"session_s": 0.1, "work_s": 0.03}),
    Case("zkrecipes", "recipes_follow_replies", "locking.zkrecipes.client.Client._await_turn", '== "pred', '!= "pred'),
]  # fmt: skip


@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.protocol}-{case.audit}")
def test_a_planted_mistake_is_found(monkeypatch: pytest.MonkeyPatch, case: Case) -> None:
    assert not failed(case.trial())
    plant(monkeypatch, case.function, case.old, case.new)
    assert case.audit in failed(case.trial())
