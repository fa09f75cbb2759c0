"""Audits of takeovers and view changes find a mistake when it is made. The real code passes."""

from __future__ import annotations

import pytest

from .planting import plant
from .test_answer_audits import Case
from .test_audits import failed

SPLIT = "membership.splitbrain.server.Server"
CHANGING = "membership.views.changing.Changing"
ORDERING = "membership.views.ordering.Ordering"
FAST = {"period_s": 0.005, "timeout_s": 0.02}
DUTY = FAST | {"stable_s": 0.01}
LEASE = DUTY | {"strategy": "lease-majority", "term_s": 0.04}
GROUP = FAST | {"flush_s": 0.01, "rejoin_s": 0.02}
PAUSE = ("pause n1 at 100ms for 100ms",)
CASES = [
    Case("splitbrain", "claims_in_turn", f"{SPLIT}.tick", "name < ctx.id", "name >= ctx.id", DUTY),
    Case("splitbrain", "consent_follows_priority", f"{SPLIT}.claimed", "now < self.busy_until and ", "", LEASE),
    Case("splitbrain", "attempt_has_its_time", f"{SPLIT}._give_up", "self.attempt and ", "", DUTY, PAUSE),
    Case("splitbrain", "fences_are_founded", f"{SPLIT}._check", "asked > self", "asked <= self", DUTY),
    Case("splitbrain", "duty_begins_and_ends", f"{SPLIT}.consented", "if not self.active", "if True", LEASE),
    Case("splitbrain", "holder_sets_members", f"{SPLIT}.reigns", "members != self.members", "True", DUTY),
    Case("splitbrain", "requests_last_a_term", f"{SPLIT}._ask", "now < each", "now >= each", LEASE),
    Case("views", "answers_fit_the_view", f"{CHANGING}.prepare", "source != self.me", "True", GROUP, PAUSE),
    Case("views", "prepares_in_turn", f"{CHANGING}._consider", "name < self.me", "name >= self.me", GROUP, PAUSE),
    Case("views", "proposes_after_flush", f"{CHANGING}._choose", "0 if expected <=", "0 if expected >", GROUP, PAUSE),
    Case("views", "installs_what_is_decided", f"{CHANGING}.accepting", "self.majority", "1", GROUP, PAUSE),
    Case("views", "first_member_orders", f"{ORDERING}._deliver", "if self.orders", "if True", GROUP),
    Case("views", "log_and_sessions_are_bounded", f"{ORDERING}._deliver", "index > self", "index <= self", GROUP),
    Case("views", "hints_are_followed", "membership.views.client.Client.done", "= source", '= ""'),
    Case("views", "retries_in_time", "deadlines.Deadlines.add", "due < self._alarm", "True", GROUP, PAUSE),
    Case("views", "sessions_are_for_writes", "membership.views.client.Client.request", "is not Read", "is not None"),
]  # fmt: skip
DISTINCT = {repr((case.protocol, case.params, case.faults)): case for case in CASES}


@pytest.mark.parametrize("case", list(DISTINCT.values()), ids=lambda case: case.audit)
def test_the_real_code_passes(case: Case) -> None:
    assert not failed(case.trial())


@pytest.mark.parametrize("case", CASES, ids=lambda case: f"{case.protocol}-{case.audit}")
def test_a_mistake_is_found_when_it_is_made(monkeypatch: pytest.MonkeyPatch, case: Case) -> None:
    plant(monkeypatch, case.function, case.old, case.new)
    assert case.audit in failed(case.trial())
