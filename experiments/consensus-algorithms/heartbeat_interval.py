"""How often should a Raft leader send heartbeats?

A follower starts an election when it hears nothing for an election timeout. Rare heartbeats save messages, but a few
lost ones then depose a healthy leader. The leader is also killed once, to show the effect on the outage.
"""

from __future__ import annotations

import msgspec

from bench.network.presets import network
from bench.results.grid import show
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared, share_of, statistic
from bench.sweep.panels import by_axis, lines, one_world
from bench.trial import Trial
from bench.trial.presets import leader_crash
from bench.units import nanoseconds, plural

TIMEOUT_S = (0.15, 0.3)
CALM = 0.05
"""The most needless elections per trial, on average, of an interval that is advised."""


def trial(loss: float, heartbeat_s: float) -> Trial:
    """Five servers; timeouts of 150 to 300 ms without PreVote, so that every doubt is an election."""
    return leader_crash(
        "raft",
        100.0,
        nodes=5,
        network=msgspec.structs.replace(network("zones"), loss=loss),
        at_s=5.0,
        down_s=2.0,
        load_s=8.0,
        liveness=nanoseconds(60),
        params={"heartbeat_s": heartbeat_s, "election_timeout_s": TIMEOUT_S, "pre_vote": False, "retry_s": 0.1},
    )


def _at(loss: float, column: Column) -> Column:
    return lambda rows: column(rows[rows["loss"] == loss])


def conclude(result: SweepResult) -> Conclusion:
    """Needless elections by loss; the fewest heartbeats that cause next to none."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = df.assign(
        needless=(df["leader_changes"] - 1).clip(lower=0),
        rate=df["messages_server"] / 8.0,
        # From the crash to the next leader's first commit; clients' own losses would blur a silence of theirs.
        recovered=df["detect_s"] + df["elect_s"] + df["commit_s"],
    )
    world = one_world(df)
    details, best = [], []
    for loss, trials in world.groupby("loss"):
        calm = []
        for heartbeat, rows in trials.groupby("heartbeat_s"):
            details.append(
                f"{loss:.0%} lost, a heartbeat every {show('heartbeat_s', heartbeat)}: {rows['needless'].mean():.2f} "
                f"needless elections in 8 s, {rows['recovered'].median() * 1e3:.0f} ms (median) from the crash to the "
                f"next commit, {rows['rate'].median():,.0f} server messages per second."
            )
            if rows["needless"].mean() <= CALM:
                calm.append(float(heartbeat))
        word = f"{show('heartbeat_s', max(calm))}" if calm else "none of these"
        best.append(f"{word} with {loss:.0%} lost")
    details.append(
        f"The longest interval with at most one needless election in twenty trials of 8 s, for timeouts of "
        f"{show('election_timeout_s', TIMEOUT_S)}: {'; '.join(best)}."
    )
    worst = world.groupby(["heartbeat_s", "loss"])["needless"].mean().groupby("heartbeat_s").max()
    chosen = max(worst.index[worst <= CALM], default=None)
    advice = (
        "No interval tried avoids needless elections."
        if chosen is None
        else f"Send a heartbeat every {show('heartbeat_s', chosen)}: it is the longest interval tried that caused "
        f"hardly any needless elections in {plural(int((world['heartbeat_s'] == chosen).sum()), 'trial')}."
    )
    lost = f"up to {most:.0%} of the messages" if (most := world["loss"].max()) else "no messages"
    columns = {
        f"trials with a needless election, {loss:.0%} loss": _at(loss, share_of("needless"))
        for loss in sorted(world["loss"].unique())[-3:]
    }
    columns["server messages per second"] = _at(world["loss"].min(), statistic("rate"))
    label = df.assign(
        lost=[f"{loss:.0%} loss" for loss in df["loss"]], ms=df["heartbeat_s"] * 1e3, hit=df["needless"] > 0
    )
    return Conclusion(
        answer=f"{advice} This assumes that {lost} are lost, and election timeouts of "
        f"{show('election_timeout_s', TIMEOUT_S)} without PreVote.",
        table=compared(world, "heartbeat_s", columns, recommended={"heartbeat_s": chosen}, heading="heartbeat every"),
        details=details,
        panels=[
            lines(
                label,
                "ms",
                "hit",
                by="lost",
                title="Needless elections",
                x_label="heartbeat interval [ms]",
                y_label="trials with a needless election [%]",
                scale=100.0,
                mean=True,
            ),
            by_axis(
                label,
                "heartbeat_s",
                "recovered",
                by="lost",
                title="From the leader's death to its successor's first commit",
                x_label="heartbeat interval",
                y_label="time to recover [ms]",
                scale=1e3,
            ),
        ],
    )


sweep = Sweep(
    name="heartbeat_interval",
    question="How often should a Raft leader send heartbeats?",
    grid={"loss": [0.0, 0.05, 0.2], "heartbeat_s": [0.015, 0.0375, 0.075, 0.1, 0.14]},
    trial=trial,
    seeds=40,
    metric="unavailable_s",
    conclude=conclude,
    axes={
        "loss": "Share of the messages that the network loses, from 0 to 1. Each is lost independently of the others.",
        "heartbeat_s": "Time between two heartbeats of the leader. A longer interval saves messages, but fewer lost "
        "heartbeats then suffice to start an election.",
    },
    biases=(
        "Messages are lost independently. A burst that drops several heartbeats in a row acts like a pause of the "
        "leader.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
