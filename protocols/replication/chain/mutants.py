"""Classic mistakes, each as the smallest edit of the real source that makes it."""

from __future__ import annotations

from ...family import Mutant

MUTANTS: tuple[Mutant, ...] = (
    Mutant(
        name="tail-without-lease",
        why="The tail relies on the paper's fail-stop assumption (3): cut off and replaced, it serves stale reads.",
        file="reads",
        edits=(("return ctx.monotonic() < self.lease_end", "return True"),),
        caught_by=("linearizable",),
        params={"reads": "tail"},
        seed=12,
    ),
    Mutant(
        name="lease-from-arrival",
        why="A lease counts from the arrival of the master's answer, so a late answer outlasts the server's removal.",
        file="server",
        edits=(("message.sent + round(", "ctx.monotonic() + round("),),
        caught_by=("linearizable", "leases_end_before_removal"),
        seed=9,
    ),
    Mutant(
        name="lease-without-drift",
        why="The master waits for the lease on its own clock, and removes a server whose slow clock allows reads.",
        file="master",
        edits=(("silence_s(config.lease_s, config.drift_bound_ppm)", "config.lease_s"),),
        caught_by=("linearizable", "leases_end_before_removal"),
        params={"drift_bound_ppm": 100_000.0},
        extremes=("drift",),
        seed=9,
    ),
    Mutant(
        name="sent-not-resent",
        why="A new successor is assumed to have the Sent list, so the updates that died with a middle server leave a "
        "gap (3).",
        file="propagation",
        edits=(("max(self.received, message.received, self.history.base)", "self.history.last"),),
        caught_by=("liveness", "members_are_complete"),
        seed=7,
    ),
    Mutant(
        name="sent-trimmed-early",
        why="An update leaves the Sent list when the successor has it, although only the tail's word counts (3).",
        file="propagation",
        edits=(("self._commit(ctx, message.committed,", "self._commit(ctx, message.received,"),),
        caught_by=("members_are_complete", "linearizable"),
    ),
    Mutant(
        name="forward-without-epoch",
        why="Updates of an earlier epoch are applied, although the chain has since given their numbers to others.",
        file="propagation",
        edits=(("message.epoch != self.chain.epoch or source != self.predecessor", "not self.predecessor"),),
        caught_by=("update_propagation", "committed_once", "roles_are_kept", "linearizable"),
        seed=11,
    ),
    Mutant(
        name="retry-applied-twice",
        why="The head executes a retried request again, although updates are not idempotent (2).",
        file="propagation",
        edits=(("history.seen.get((source, message.number))", "None"),),
        caught_by=("committed_once", "linearizable"),
    ),
    Mutant(
        name="dirty-version-served",
        why="A member answers with its newest version, and a later read at the tail returns the one before (CRAQ 2.3).",
        file="reads",
        edits=(
            ('elif mode == "any" or message.key not in history.dirty:', "elif self.member:"),
            ("history.clean.get(message.key)", "history.newest(message.key)"),
        ),
        caught_by=("linearizable",),
        params={"reads": "craq"},
        seed=3,
    ),
    Mutant(
        name="clean-version-served",
        why="A member answers with its clean version without asking the tail, which has committed more (CRAQ 2.3).",
        file="reads",
        edits=(('elif mode == "any" or message.key not in history.dirty:', "elif self.member:"),),
        caught_by=("linearizable",),
        params={"reads": "craq"},
        seed=15,
    ),
    Mutant(
        name="version-without-epoch",
        why="A removed head takes a version number of the new chain for one of its own updates, which was lost.",
        file="reads",
        edits=(("message.epoch == self.chain.epoch and ", ""),),
        caught_by=("linearizable", "roles_are_kept"),
        params={"reads": "craq"},
        seed=142,
    ),
    Mutant(
        name="new-tail-stays-dirty",
        why="A new tail does not commit what it holds, so those updates and the reads of their keys wait for the next "
        "write (3).",
        file="propagation",
        edits=(
            ("        self._commit(ctx, 0)  # a new tail cleans its dirty versions\n", ""),
            ("        self._commit(ctx, min(", "        if message.updates:\n            self._commit(ctx, min("),
        ),
        caught_by=("liveness",),
        seed=23,
        extremes=("knobs", "calm", "clients", "slow", "gap"),
    ),
    Mutant(
        name="joiner-reads-early",
        why="A joiner answers reads before it has the chain's state (CRAQ 5.3).",
        file="reads",
        edits=(("else self.member):", "else self.member or ctx.id == self.chain.joiner):"),),
        caught_by=("linearizable", "only_members_read"),
        params={"reads": "craq", "chunk_bytes": 100, "lease_s": 0.15, "heartbeat_s": 0.05},
        extremes=("clients",),
        seed=19,
    ),
    Mutant(
        name="joiner-without-dirty-versions",
        why="A joiner gets only the clean versions, and may replace updates that a removed tail had committed "
        "(CRAQ 5.3).",
        file="history",
        edits=(("self.evicted, self.updates)", "self.evicted, self.between(self.base, self.committed))"),),
        caught_by=("members_are_complete", "linearizable"),
        params={"length": 2, "reads": "tail", "lease_s": 0.15, "heartbeat_s": 0.05},
        seed=30,
    ),
    Mutant(
        name="tail-outruns-joiner",
        why="The tail goes on committing alone after it has reported the joiner as ready, so the new tail lacks "
        "updates (3).",
        file="joining",
        edits=(("        self.ahead = 0\n", ""),),
        caught_by=("members_are_complete", "linearizable"),
        seed=2,
    ),
    Mutant(
        name="lost-disk-keeps-place",
        why="A member that returns with an empty disk keeps its place in the chain.",
        file="propagation",
        edits=(("durable.lost or durable.corrupt > 0 or ", ""),),
        caught_by=("members_are_complete", "linearizable"),
        seed=2,
    ),
)
