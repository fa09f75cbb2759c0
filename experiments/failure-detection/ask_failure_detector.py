"""Which setting of Cassandra's or Akka's phi accrual failure detector tolerates the pauses of the nodes?

A threshold of phi is another way to write a timeout: 2.3 heartbeats per unit in Cassandra's exponential variant, and in
Akka's the acceptable pause plus a few standard deviations. So the pauses decide, and in Akka only the acceptable pause
is changed: the other keys move the same timeout by less, or cost messages.
"""

from __future__ import annotations

from dataclasses import dataclass, replace
from functools import cached_property
from typing import Any

import msgspec

from bench.questions import Configuration, Decision, Distribution, Links, Question, Trials, inputs, shown
from bench.questions.subjects import flapping, membership
from bench.questions.subjects.flapping import Pausing, Setting
from bench.theory.mistakes import Link, link_of
from bench.theory.silences import Heartbeats, gossip_lag
from protocols.membership.heartbeat.config import DetectorConfig

NAMES = {"cassandra": "Cassandra", "akka": "Akka"}
# Cassandra: DatabaseDescriptor refuses a threshold outside 5 to 16. Gossip runs once per second, and FailureDetector
# starts from a gap of 2 s and leaves longer ones out of its mean.
LEAST_PHI, ADVISED_PHI, MOST_PHI = 5, 12, 16
CASSANDRA: dict[str, Any] = {"detector": "phi-exponential", "period_s": 1.0, "cap_s": 2.0, "first_gap_s": 2.0}
# Akka: the defaults are those of akka.cluster.failure-detector in reference.conf. A heartbeat answers a request.
MONITORED_BY = 9
PAUSES_S = (1, 2, 3, 4, 5, 6, 8, 10, 12, 15, 20, 25, 30, 40, 50, 60, 90, 120, 180, 300)
LONGEST_PAUSE, LONGEST_FLOOR = 60, 2
"""Of a trial, in heartbeats. Longer ones only shift the timeout, and the results are shifted by as much instead."""


@dataclass(frozen=True)
class Situation:
    """A cluster, the pauses of its nodes, and its present setting."""

    system: str = inputs.choice("cassandra", "Whose keys the answer uses.", tuple(NAMES))
    nodes: int = inputs.count("6", "Nodes in the cluster. The flaps of all add up.", 2, 5000, also=("members",))
    pauses: Distribution = inputs.durations(
        "p50:100ms,p99:1s",
        "How long a node is silent because of garbage collection, a frozen virtual machine or a network outage.",
        "pause",
        3600,
        also=("pause", "gc", "stalls"),
    )
    pause_rate: float | None = flapping.rate_input("pause", "each node", ("rate", "pauses_per_day", "pauses_a_day"))
    network: Links = inputs.network("1ms", "Round trips between the nodes.")
    allowed: float = inputs.frequency(
        "1/month", "How often a living node may be marked down, in the whole cluster.", "month", 0, 1e6, also=("flaps",)
    )
    detection: float = inputs.duration(
        {"cassandra": "35s", "akka": "30s"},
        "The longest acceptable time from a crash until all observers have marked the node down.",
        0.1,
        3600,
        also=("detect_within",),
    )
    phi_convict_threshold: float = inputs.factor(
        {"cassandra": "8"},
        "The present value of phi at which a node is marked down.",
        LEAST_PHI,
        MOST_PHI,
        also=("phi",),
    )
    threshold: float = inputs.factor({"akka": "8"}, "The present value of phi at which a node is unreachable.", 1, 100)
    acceptable_heartbeat_pause: float = inputs.duration(
        {"akka": "3s"}, "The present silence that is tolerated before phi begins to rise.", 0, 300
    )
    min_std_deviation: float = inputs.duration(
        {"akka": "100ms"}, "The present lower limit of the deviation of the gaps between heartbeats.", 0.001, 10
    )
    heartbeat_interval: float = inputs.duration({"akka": "1s"}, "The present time between two heartbeats.", 0.1, 60)

    def __post_init__(self) -> None:
        """Refuse inputs that contradict each other."""
        self.pausing.check()

    @property
    def pausing(self) -> Pausing:
        """The pauses of the whole cluster."""
        return Pausing("pause", self.pauses, self.pause_rate, self.nodes, self.allowed, self.detection)

    @cached_property
    def link(self) -> Link:
        """One direction between two nodes."""
        return link_of(self.network.network)


def setting(given: Situation, params: dict[str, Any], label: str, change: str, lines: tuple[str, ...]) -> Setting:
    """A detector with these parameters, in the user's cluster and in a trial, whose heartbeats come directly."""
    few = min(given.nodes - 1, MONITORED_BY)
    watchers = few if given.system == "akka" else given.nodes - 1
    model = Heartbeats.of(DetectorConfig(**params), given.link, given.nodes, watchers)
    limits = {"pause_s": LONGEST_PAUSE * model.period_s, "floor_s": LONGEST_FLOOR * model.period_s}
    params = params | {name: min(params[name], most) for name, most in limits.items() if name in params}
    simulated = replace(Heartbeats.of(DetectorConfig(**params), given.link, given.nodes, watchers), lag_s=0.0)
    cell = {"params": tuple(params.items()), "watchers": few, "network": given.network.text}
    return Setting(label, change, lines, model, simulated, cell)


def of_cassandra(given: Situation, phi: float) -> Setting:
    """Cassandra with this threshold."""
    lines = (f"phi_convict_threshold: {phi:g}",)
    return setting(given, CASSANDRA | {"threshold": phi}, f"{phi:g}", f"set phi_convict_threshold to {phi:g}", lines)


def of_akka(given: Situation, pause_s: float) -> Setting:
    """Akka with this acceptable pause, and the other keys as they are."""
    times = {
        "heartbeat-interval": given.heartbeat_interval,
        "min-std-deviation": given.min_std_deviation,
        "acceptable-heartbeat-pause": pause_s,
    }
    keys = {"threshold": f"{given.threshold:g}"}
    keys |= {key: f"{each:g} s" if each % 1 == 0 else f"{each * 1000:g} ms" for key, each in times.items()}
    lines = tuple(f"akka.cluster.failure-detector.{key} = {value}" for key, value in keys.items())
    params = {"detector": "phi-akka", "style": "pull", "threshold": given.threshold, "pause_s": float(pause_s)}
    params |= {"period_s": given.heartbeat_interval, "floor_s": given.min_std_deviation}
    label = keys["acceptable-heartbeat-pause"]
    return setting(given, params, label, f"set acceptable-heartbeat-pause to {label}", lines)


def settings(given: Situation) -> tuple[Setting, list[Setting]]:
    """The present setting, and the others from the quickest to the most patient."""
    if given.system == "akka":
        return of_akka(given, given.acceptable_heartbeat_pause), [of_akka(given, each) for each in PAUSES_S]
    others = [of_cassandra(given, float(each)) for each in range(LEAST_PHI, MOST_PHI + 1)]
    return of_cassandra(given, given.phi_convict_threshold), others


def decide(given: Situation, trials: Trials) -> Decision:
    """Choose among the settings, and say what the choice rests on."""
    pausing, akka = given.pausing, given.system == "akka"
    outcome = flapping.choose(pausing, *settings(given), trials, membership.heartbeats, seeds=20)
    trials.on_server(given.system, [], trial=membership.heartbeats)  # records that there is no adapter for either
    if akka:
        flap, where, heading = "marked unreachable", "application.conf", "acceptable pause"
        model = (
            f"Up to {min(MONITORED_BY, given.nodes - 1)} nodes watch each node, and one is enough to mark it. "
            "Akka checks phi only once per second, and frequent pauses widen its deviation; both add to the times here."
        )
        beyond = (
            "Downing: the split brain resolver removes an unreachable node only after stable-after (20 s by default). "
            "Remote death watch and other data centers have detectors of their own."
        )
    else:
        flap, where, heading = "marked down", "cassandra.yaml", "threshold"
        model = (
            "Heartbeats arrive once per second on average; a real cluster may be a fifth slower, and so more patient. "
            "They come directly in the trials, and gossip is taken to delay them by up to "
            f"{shown(round(gossip_lag(given.nodes), 1), 's')}."
        )
        beyond = (
            "Requests to a paused node time out although it counts as up, so long pauses need fixing in any case. "
            "No threshold helps against a backlog in the gossip stage (see nodetool tpstats)."
        )
        if outcome.chosen and float(outcome.chosen.setting.label) > ADVISED_PHI:
            beyond += f" DataStax advises against a threshold above {ADVISED_PHI}."
    return Decision(
        recommendation=outcome.recommendation(f"a living node is {flap}", "shorten the pauses (heap, collector, swap)"),
        table=msgspec.structs.replace(outcome.table(), heading=heading),
        plot=outcome.plot(),
        system=NAMES[given.system],
        configuration=[Configuration(f"{where} of every node", outcome.chosen.setting.lines)] if outcome.chosen else [],
        assumes=[
            f"Each node pauses {shown(pausing.per_day)} times per day, and a lost heartbeat is not sent again.",
            model,
            *outcome.margin(),
        ],
        not_covered=[beyond, *pausing.limit()],
        rests_on=outcome.rests_on("pauses with a p99 of 1 s"),
    )


question = Question(
    name="failure-detector",
    title="Which phi accrual setting stops paused nodes from being marked down?",
    systems=tuple(NAMES.values()),
    symptoms=(
        "nodes flap between UP and DOWN",
        "nodes are marked unreachable during GC pauses",
        "a crash is noticed late",
    ),
    situation=Situation,
    decide=decide,
    sweeps=("phi_threshold", "heartbeat_timeout"),
    examples=(
        "system=akka nodes=12 pauses=p50:200ms,p99:3s pause-rate=20/day",
        "system=cassandra nodes=12 pauses=2s..20s pause-rate=2/day",
    ),
    keywords=("phi_convict_threshold", "acceptable-heartbeat-pause", "heartbeat", "Pekko", "garbage collection"),
)
