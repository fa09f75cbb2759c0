"""How much load does a Raft cluster carry, and does a queue at its leader explain it?

The sweep measures latency under an open load for two cluster sizes, and searches for the highest rate at which the p99
stays within 5 ms. Two models predict the latency: a leader that handles one operation at a time, and one that batches
all that are waiting. The simulator's service times are known, so neither model has a free parameter.
"""

from __future__ import annotations

from functools import cache
from typing import Any

import numpy as np

from bench.network.presets import network as named
from bench.results.answer import Choice, Comparison, Source, number, words
from bench.sweep import Conclusion, Model, Saturation, Sweep, SweepResult, curve_panel, knees, overlay
from bench.theory.queueing import batches, waits
from bench.theory.quorums import quorum_round_trip
from bench.theory.sampling import draw
from bench.trial import ServiceTimes, Trial
from bench.trial.presets import open_loop
from bench.units import plural

BOUND_S = 0.005
NETWORK = "lan"
SERVICE = ServiceTimes(byte=0.0)  # values of 16 bytes: beside a message, copying them costs nothing
DRAWS = 10_000

Samples = np.ndarray[Any, np.dtype[np.float64]]


def trial(nodes: int, rate: float) -> Trial:
    """Compare-and-sets only: each goes through the log, and both reads and writes, so that it can be judged."""
    return open_loop(
        "raft",
        rate,
        nodes=nodes,
        network=NETWORK,
        load_s=0.3,
        clients=32,
        keys=256,
        mix="cas-only",
        service=SERVICE,
    )


# --- the models -----------------------------------------------------------------------------------------------------

MESSAGE, WAKEUP, SYNC = SERVICE.message / 1e9, SERVICE.wakeup / 1e9, SERVICE.fsync / 1e9


@cache
def outside(nodes: int) -> Samples:
    """What an operation spends elsewhere than in a queue: two ways to the client, a quorum, and whoever is woken up.

    The client wakes to send (a request, a message) and to take the answer; followers wake, handle and answer.
    """
    where = named(NETWORK)
    rng = np.random.default_rng(7)
    client = sum(draw(where.latency, DRAWS, rng) for _ in range(2)) / 1e9 + 2 * WAKEUP + 3 * MESSAGE
    quorum = quorum_round_trip(where, nodes, nodes // 2 + 1, draws=DRAWS, seed=8) + WAKEUP + 2 * MESSAGE
    return rng.permutation(client) + quorum


@cache
def alone(nodes: int, rate: float) -> Samples | None:
    """Seconds an operation takes if the leader works on one at a time: M/D/1. None past its saturation.

    It handles the request and n - 1 answers, and sends n - 1 entries and the result: 2 n messages, in two turns.
    """
    service = np.full(DRAWS, 2 * nodes * MESSAGE + 2 * WAKEUP)
    if rate * service[0] >= 1:
        return None
    return outside(nodes) + waits(rate, service) + service + SYNC


@cache
def together(nodes: int, rate: float) -> Samples | None:
    """The same if whatever waits is taken together, by the leader's CPU and by the disks. None past its saturation.

    An operation is at the leader twice, to be proposed and to be answered, for one message each time; the turn it
    shares costs a wake-up and a message to or from each follower. A sync takes all that came since the last. The answer
    leaves once all that the leader has written by then is durable, later operations included (prefix durability).
    """
    proposed = batches(rate, SYNC, 0.0, DRAWS, 3)
    visits = 2 * rate
    if visits * MESSAGE >= 1:
        return None
    turns = [batches(visits, WAKEUP + (nodes - 1) * MESSAGE, MESSAGE, DRAWS, seed).response_s for seed in (1, 2)]
    rng = np.random.default_rng(9)
    stages = (*turns, batches(rate, SYNC, 0.0, DRAWS, 4).response_s, proposed.pending_s)
    total: Samples = outside(nodes) + sum(rng.permutation(each) for each in stages)
    return total


def median(samples: Samples | None) -> float | None:
    return None if samples is None else float(np.median(samples))


ALONE = Model("One operation at a time (M/D/1)", "p50_s", lambda nodes, rate: median(alone(nodes, rate)))
TOGETHER = Model("Batches at the leader and the disks", "p50_s", lambda nodes, rate: median(together(nodes, rate)))


# --- the report -----------------------------------------------------------------------------------------------------


def conclude(result: SweepResult) -> Conclusion:
    """The knees in words, how far the models are, and the curves."""
    found = knees(result)
    if not found:
        return Conclusion(answer="No trial finished.")
    broken = sum(each.violated for _, each in found)
    lines = [f"{setting['nodes']} servers: {each.sentence('p99')}." for setting, each in found]
    source: Source = "simulated" if any(row.result.runtime == "sim" for row in result.rows) else "measured"
    choices, carried = [], []
    for setting, each in found:
        limit = 1 / (2 * setting["nodes"] * MESSAGE + 2 * WAKEUP)
        ends = [words("none tried") if rate is None else number(rate, "", source) for rate in (each.rate, each.above)]
        choices.append(Choice(str(setting["nodes"]), (*ends, number(limit, "", "computed"))))
        if each.rate is not None:
            carried.append((each.rate, setting["nodes"], limit, "at least " * (each.above is None)))
    bound = f"p99 within {BOUND_S * 1e3:g} ms"
    columns = (f"operations per second with a {bound}", "lowest rate that missed it", "limit without batching")
    head = f"No rate tried kept the {bound}."
    if carried:
        rate, nodes, limit, least = max(carried)
        head = (
            f"Raft carries {least}{rate:,.0f} operations per second on {plural(nodes, 'server')} with a {bound}. That "
            f"is {rate / limit:.1f} times what a leader could do without batching."
        )
    if broken:
        head = f"{plural(broken, 'trial')} broke a property that must hold, so do not trust these numbers."
    grouped, single = overlay(result, TOGETHER), overlay(result, ALONE)
    return Conclusion(
        answer=head,
        table=Comparison(columns, tuple(choices), "servers"),
        details=[*lines, grouped.sentence(), single.sentence()],
        panels=[
            curve_panel(
                result,
                title="Latency by throughput, and where it saturates",
                predict=lambda setting, rate: median(together(setting["nodes"], rate)) or float("inf"),
                label=lambda setting: f"{setting['nodes']} servers",
            ),
            grouped.panel("rate", y_label="median latency [s]", log=True),
        ],
    )


sweep = Sweep(
    name="saturation",
    question="How much load does a Raft cluster carry, and does a queue at its leader explain it?",
    grid={"nodes": [3, 5], "rate": [1000.0, 4000.0, 8000.0, 16000.0, 24000.0]},
    trial=trial,
    seeds=5,
    metric="p99_s",
    saturation=Saturation(at_most=BOUND_S, seeds=5),
    conclude=conclude,
    axes={
        "nodes": "Number of servers in the cluster. Each further one costs the leader two more messages per batch.",
        "rate": "Operations per second, arriving at random. The search for the highest rate with a p99 within 5 ms "
        "starts from these values.",
    },
    biases=(
        "A simulated message costs the leader 15 us and a sync 250 us, on any machine. With --service calibrated "
        "they come from this machine's floor, and the models no longer apply.",
        "The load lasts 0.3 s. A rate just above saturation has little time to build a queue, so the limit found is "
        "a little high.",
        "The models treat the stages as independent, although at the leader they share one CPU.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
