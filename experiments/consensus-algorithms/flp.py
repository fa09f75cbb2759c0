"""Can a scheduler keep Raft from electing a leader without losing a message?

Fischer, Lynch and Paterson (1985) showed that no deterministic protocol always decides in an asynchronous system in
which one process may crash. Randomized timeouts do not refute that. An adaptive scheduler reads the messages and delays
each granted vote until its election is over, although every message arrives and no server crashes. An oblivious
scheduler applies the same delays to random messages, and soon fails to prevent a leader.
"""

from __future__ import annotations

from collections.abc import Sequence
from heapq import heappush
from typing import Any

import msgspec

from bench.errors import UsageError
from bench.network.presets import network
from bench.results.answer import shown
from bench.runtime.sim.link import Link
from bench.runtime.sim.machine import DELIVER
from bench.runtime.sim.run import Simulation
from bench.runtime.sim.world import World
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import by_axis, unfolded
from bench.trial import Trial
from bench.trial.mutation import load_family
from bench.trial.params import build_configs
from bench.units import plural
from protocols.consensus.raft.core import CANDIDATE
from protocols.consensus.raft.messages import Vote

MS = 1_000_000
LOOK = MS
"""ns between two looks at whether an election is over."""
HORIZON_S = 60.0
"""After which an oblivious run is given up, in s."""


class Scheduler(World):
    """Delivers everything, when it likes.

    Attributes:
        delays: ns that each message was held back beyond what its link takes.
        held: messages that it still holds.
    """

    def __init__(self, *args: Any, **named: Any) -> None:
        super().__init__(*args, **named)
        self.watching = True
        self.delays: list[int] = []
        self.held = 0

    def deliver(self, link: Link, source: str, message: Any, at: int) -> None:
        """The message arrives at that time."""
        heappush(self._heap, (at, next(self._sequence), DELIVER, link.target, source, message))


class Adaptive(Scheduler):
    """Looks into messages: until ``wish`` (ns) a granted vote arrives when its election is over, not before."""

    wish = 0

    def send_with_care(self, link: Link, source: str, message: Any, leave: int) -> None:
        """All but granted votes go through as fast as the link lets them."""
        (at,) = link.arrivals(leave, 0)
        if type(message) is Vote and message.granted and not message.pre:
            self.held += 1
            self.at(at, lambda: self._hold(link, source, message, at))
        else:
            self.delays.append(0)
            self.deliver(link, source, message, at)

    def _hold(self, link: Link, source: str, message: Vote, due: int) -> None:
        candidate: Any = None if link.target.engine is None else link.target.engine.node
        open_election = candidate is not None and candidate.role == CANDIDATE and candidate.term == message.term
        if open_election and self.now < self.wish:
            self.at(self.now + LOOK, lambda: self._hold(link, source, message, due))
            return
        self.held -= 1
        self.delays.append(self.now - due)
        self.deliver(link, source, message, self.now)


class Oblivious(Scheduler):
    """Holds messages back as often and as long as another scheduler did, whatever is in them."""

    dealt: Sequence[int] = (0,)

    def send_with_care(self, link: Link, source: str, message: Any, leave: int) -> None:
        """A delay by lot."""
        (at,) = link.arrivals(leave, 0)
        delay = link.rng.choice(self.dealt)
        self.delays.append(delay)
        self.deliver(link, source, message, at + delay)


def world(kind: type[Scheduler], seed: int, *, pre_vote: bool) -> Scheduler:
    """Five servers without load, about to boot, on a network that keeps order."""
    family = load_family("raft")
    # Heartbeats and elections only; one client, as a trial needs one.
    trial = Trial(
        protocol="raft",
        nodes=5,
        seed=seed,
        network=msgspec.structs.replace(network("zones"), fifo=True),
        params={"pre_vote": pre_vote},
    )
    made = Simulation(trial, family, *build_configs(family, trial.params, 5), make_world=kind).world
    assert isinstance(made, kind)
    return made


def first_leader_s(run: Scheduler, until_s: float) -> float | None:
    """Virtual seconds until a leader is elected; None if there is none by then."""
    for machine in list(run.machines.values()):
        run.boot(machine)
    while run.now < until_s * 1e9:
        run.run(run.now + 5 * MS)
        for mark in run.marks:
            if mark.name == "elected":
                return mark.at / 1e9
    return None


def adaptive(seed: int, wish_s: float, *, pre_vote: bool) -> tuple[float | None, Scheduler]:
    """When a leader emerges against a scheduler that wants none before ``wish_s``, and that scheduler."""
    run = world(Adaptive, seed, pre_vote=pre_vote)
    assert isinstance(run, Adaptive)
    run.wish = round(wish_s * 1e9)
    return first_leader_s(run, wish_s + HORIZON_S), run


def oblivious(seed: int, dealt: Sequence[int], *, pre_vote: bool) -> float | None:
    """The same against one that deals out these delays."""
    run = world(Oblivious, seed, pre_vote=pre_vote)
    assert isinstance(run, Oblivious)
    run.dealt = dealt
    return first_leader_s(run, HORIZON_S)


def measured(pre_vote: bool, wish_s: float, seed: int) -> dict[str, float | None]:
    """When each scheduler has a leader; the oblivious one deals out what the other one held messages back for."""
    found, run = adaptive(seed, wish_s, pre_vote=pre_vote)
    return {
        "adaptive_s": found,
        "oblivious_s": oblivious(seed, run.delays, pre_vote=pre_vote),
        "held_s": max(run.delays) / 1e9,
        "undelivered": run.held,
    }


def conclude(result: SweepResult) -> Conclusion:
    """Whether the adaptive scheduler ever lost before its time, and how soon the oblivious one does."""
    df = result.complete("adaptive_s", "oblivious_s")
    df = df.assign(setting=[f"{wish:g} s{', PreVote' * pre}" for wish, pre in zip(df.wish_s, df.pre_vote, strict=True)])
    kept = int((df["adaptive_s"] >= df["wish_s"]).sum())
    lost = int(df["undelivered"].sum())
    details = []
    for setting, rows in df.groupby("setting", sort=False):
        others = rows["oblivious_s"]
        never = f", {others.isna().sum()} without one after {HORIZON_S:g} s" if others.isna().any() else ""
        details.append(
            f"Target {setting}: the adaptive scheduler allowed no leader before {rows['adaptive_s'].min():.2f} s, and "
            f"delayed no vote by more than {rows['held_s'].max():.2f} s. With the same delays applied at random, a "
            f"leader was elected after {others.median():.2f} s (median; {others.max():.2f} s at most{never})."
        )
    schedulers = {"adaptive_s": "targeted delays", "oblivious_s": "random delays"}
    named = df.rename(columns={column: f"leader_s.{name}" for column, name in schedulers.items()})
    both = unfolded(named, ["leader_s"], "scheduler", list(schedulers.values()))
    middle = df["oblivious_s"].fillna(float("inf")).median()
    blind = f"after {shown(middle, 's')} (median)" if middle < float("inf") else "in at most half of the trials"
    columns = {
        "shortest election, targeted delays": statistic("adaptive_s", "s", "min"),
        "longest delay of a vote": statistic("held_s", "s", "max"),
        "median election, random delays": statistic("oblivious_s", "s"),
        "longest election, random delays": statistic("oblivious_s", "s", "max"),
    }
    return Conclusion(
        answer=f"A scheduler that reads messages prevented a leader for as long as it tried in {kept} of "
        f"{plural(len(df), 'trial')}, and lost {plural(lost, 'message') if lost else 'no message'}. With the same "
        f"delays applied at random, a leader was elected {blind}.",
        table=compared(df, "setting", columns, heading="scheduler tries for"),
        details=details,
        panels=[
            by_axis(
                both, "setting", "leader_s", by="scheduler", title="Time to the first leader",
                x_label="how long the scheduler tries to prevent a leader", y_label="time to the first leader [s]",
            )
        ],
    )  # fmt: skip


def known(pre_vote: bool, wish_s: float) -> bool:
    """Always true; an invalid value is refused before any trial runs."""
    if wish_s < 0:
        raise UsageError(f"wish {wish_s:g} is out of range: seconds, at least 0")
    return True


sweep = Sweep(
    name="flp",
    question="Can a scheduler keep Raft from electing a leader without losing a message?",
    grid={"pre_vote": [False, True], "wish_s": [2.0, 10.0]},
    where=known,
    compute=measured,
    seeds=200,
    metric="held_s",
    conclude=conclude,
    axes={
        "pre_vote": "Whether a server first asks if it could win an election before it starts one (Raft's PreVote).",
        "wish_s": "How long the adaptive scheduler tries to prevent a leader, by delaying each granted vote until "
        "its election is over.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
