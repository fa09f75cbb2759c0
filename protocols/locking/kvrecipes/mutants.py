"""Classic mistakes with compare-and-set and leases."""

from ...family import Mutant

MUTANTS = (
    Mutant(
        name="result-ignored",
        why="A compare-and-set that found another value counts as done, so an acknowledged increment is lost.",
        file="client",
        edits=(('self.config.recipe != "cas" or decoded(event.outcome.value) == task.replaced:', "event.outcome:"),),
        caught_by=("no-lost-updates", "mutual-exclusion"),
        seed=8,
    ),
    Mutant(
        name="timeout-is-failure",
        why="A write without an answer is tried again from the read, although it may have happened, and counts twice.",
        file="client",
        edits=(('self._end(ctx, task, Info("the store did not answer the write"))', "self._retry(ctx, task)"),),
        caught_by=("no-lost-updates",),
        params={"attempt_s": 0.06},
        seed=9,
    ),
    Mutant(
        name="lease-from-answer",
        why="The lease counts from the answer, but rivals count from the write, which may be much earlier.",
        file="client",
        edits=(("until = task.sent + self.term", "until = now + self.term"),),
        caught_by=("mutual-exclusion", "lease_is_shorter"),
        params={"lock": True, "ttl_s": 0.15},
        seed=5,
    ),
    Mutant(
        name="renewals-unseen",
        why="A rival watches the claim and not the whole record, so it takes over from a holder that renews.",
        file="client",
        edits=(("self.watched[key][0] != record:", "self.watched[key][0].claim != record.claim:"),),
        caught_by=("mutual-exclusion",),
        params={"lock": True, "ttl_s": 0.15, "work_s": 0.25},
        seed=8,
    ),
)
