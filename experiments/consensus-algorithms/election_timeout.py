"""Which election timeout should a Raft cluster use, given the round trip between its servers?

The leader stalls once, as long as leaders do in use, and is killed later, under open-loop load. A short timeout notices
the crash sooner; it also deposes a leader that merely stalls, and on a slow link it splits more votes. The advice is
computed from simulated trials; live ones show whether the simulation can be believed. If there are only live
trials, it is computed from those.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

import numpy as np

from bench.faults.spec import Crash, Pause
from bench.faults.stalls import SOURCE, stall_s
from bench.metrics.recovery import leader_at
from bench.network import Lognormal, Network
from bench.report.model import seconds_text, world
from bench.results import answer
from bench.results.grid import listed, show, spaced
from bench.stats.contest import best_of
from bench.stats.decision import Standard
from bench.stats.intervals import Interval, interval, share
from bench.stats.sample import Sample
from bench.sweep import Conclusion, Counts, Panel, Sweep, SweepResult, observed
from bench.sweep.subsets import one_world
from bench.theory import divergence
from bench.theory.votes import outage
from bench.trial import Result, ServiceTimes, Trial
from bench.trial.presets import open_loop
from bench.trial.record import writes_again
from bench.units import nanoseconds, plural

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

    from bench.trial.record import RunRecord

Timeout = tuple[float, float]

TAIL = 0.9
"""The advice compares the outage that nine crashes in ten do not exceed: split votes live in the tail."""
TOLERATED = 0.02
"""Share of trials, each with a stall, with an election nobody needed, above which a timeout is too short."""
TOLERATED_SILENT = 0.01
"""Share of trials that had not recovered when the load ended, above which a timeout is not advised however fast."""
RATE = 150.0
"""Operations a second, arriving at random."""
JITTER = 0.3
"""Sigma of the logarithm of each one-way delay: the 99.9th percentile is 2.5 times the median."""
STALL_AT_S, REST_S = 0.3, 0.7
"""When the leader stalls, and how long it is left alone before it is killed."""


def trial(nodes: int, rtt_s: float, election_timeout_s: Timeout, seed: int) -> Trial:
    """The leader stalls, comes back, and dies; the load goes on until the slowest timeout has long run out."""
    stalled_s = stall_s(seed)
    crash_s = STALL_AT_S + stalled_s + REST_S
    after_s = max(1.8, 1.3 * election_timeout_s[1] + 0.4)
    return open_loop(
        "raft",
        RATE,
        clients=8,
        warmup_s=0.0,
        load_s=crash_s + after_s,
        nodes=nodes,
        network=Network(latency=Lognormal(nanoseconds(rtt_s / 2), JITTER)),
        params={"election_timeout_s": election_timeout_s, "retry_s": 0.1},
        service=ServiceTimes(byte=0.0),  # values of 16 bytes: beside a message, copying them costs nothing
        faults=(
            Pause(at=nanoseconds(STALL_AT_S), target="leader", length=nanoseconds(stalled_s)),
            Crash(at=nanoseconds(crash_s), target="leader", down=nanoseconds(after_s - 0.4)),
        ),
    )


def measure(_: Result, record: RunRecord) -> dict[str, float | None]:
    """The outage after the crash alone, and whether it hit a leader: the longest one of a trial may be the stall."""
    crash = next((fault for fault in record.faults if fault.kind == "crash"), None)
    if crash is None:
        return {}
    hit = leader_at(record.leaders, crash.start) in crash.targets
    return {"crash_hit": float(hit), "back_s": writes_again(record.history, [crash.start]) if hit else None}


# --- the advice -----------------------------------------------------------------------------------------------------


@dataclass(frozen=True)
class Choice:
    """What to do in one setting.

    Attributes:
        timeout: the advised range in seconds; None where the trials cannot tell the best apart.
        tail: timeout -> the outage in s that nine crashes in ten do not exceed; infinite where more than one in ten had
            not ended when the trial did.
        tied: timeouts not told apart from the best, the best included.
        restless: timeouts ruled out because elections happened that no crash asked for.
        silent: timeouts ruled out because too many trials had not recovered when the load ended.
        counts: timeout -> what became of its trials, of those too of which none can be compared.
        needless: timeout -> the share of stalls that caused a needless election.
    """

    nodes: int
    rtt_s: float
    timeout: Timeout | None
    tail: dict[Timeout, Interval]
    tied: tuple[Timeout, ...]
    restless: tuple[Timeout, ...]
    silent: tuple[Timeout, ...] = ()
    counts: Mapping[Timeout, Counts] = field(default_factory=dict)
    needless: Mapping[Timeout, answer.Metric] = field(default_factory=dict)

    @property
    def ruled_out(self) -> tuple[Timeout, ...]:
        """Timeouts that are not advised, however short their outages."""
        return tuple(t for t in self.counts if t in self.restless or t in self.silent)


@dataclass(frozen=True)
class Advice:
    """The advice in words, and the choices it is made of. The first line is the answer; the others are details."""

    text: str
    choices: tuple[Choice, ...]


def usable(df: pd.DataFrame) -> pd.DataFrame:
    """Complete trials in which the crash hit a leader, and those that had not recovered when the load ended.

    The latter count whomever the crash hit: where a timeout lets nobody become leader, there is none to be hit.
    """
    if "back_s" in df:
        df = df.assign(leader_hit=df["crash_hit"] > 0, unavailable_s=df["back_s"].fillna(df["unavailable_s"]))
    asked = df["leader_hit"] | df["unavailable_censored"].astype(bool)
    return df[(df["trial"] == "complete") & asked & df["unavailable_s"].notna()]


def choose(nodes: int, rtt_s: float, trials: dict[Timeout, pd.DataFrame]) -> Choice:
    """The best timeout of one setting, or which ones cannot be told apart.

    Args:
        nodes, rtt_s: the setting.
        trials: timeout -> all its trials, void ones and those in which the crash hit no leader too: they are counted,
            and only what is :func:`usable` is compared.
    """
    counts = {timeout: Counts.of(rows) for timeout, rows in trials.items()}
    cells = {timeout: rows for timeout, every in trials.items() if len(rows := usable(every))}
    if not cells:
        return Choice(nodes, rtt_s, None, {}, (), (), (), counts)
    outages = {timeout: observed(rows, "unavailable_s") for timeout, rows in cells.items()}
    tail = {timeout: interval(values, TAIL) for timeout, values in outages.items()}
    deposed = {t: share(rows["leader_changes"] > 1) for t, rows in cells.items()}
    # A timeout whose interval crosses the bound gives way to one that stayed within it: a tie goes to the safer one.
    calm = any(each.estimate <= TOLERATED for each in deposed.values())
    restless = tuple(t for t, each in deposed.items() if (each.estimate if calm else each.low) > TOLERATED)
    silent = tuple(t for t, values in outages.items() if share(np.isinf(values)).low > TOLERATED_SILENT)
    candidates = [t for t in cells if t not in restless and t not in silent]
    ranked = sorted(candidates or cells, key=lambda t: tail[t].estimate)
    best = ranked[0]
    ranges = {t: {at: (each, each) for at, each in enumerate(outages[t])} for t in ranked}
    samples = {t: Sample(ranges[t], estimate=(tail[t].estimate, tail[t].estimate), q=TAIL) for t in ranked}
    # No race repeats this test of the tail, but the sweep makes it for several sizes and round trips.
    tied = best_of(samples, Standard(alpha=0.01, repeated=False))
    clear = len(tied) == 1 and tail[best].known and bool(candidates)
    source: answer.Source = "measured" if (cells[best]["runtime"] == "ray").all() else "simulated"
    needless = {t: answer.counted((rows["leader_changes"] > 1).sum(), len(rows), source) for t, rows in cells.items()}
    return Choice(nodes, rtt_s, best if clear else None, tail, tuple(tied), restless, silent, counts, needless)


def advise(df: pd.DataFrame) -> Advice:
    """Which timeout to choose for each round trip, from the simulated trials of ``df``, or else the live ones."""
    choices = []
    for (nodes, rtt), rows in one_world(df).groupby(["nodes", "rtt_s"]):
        trials: dict[Timeout, pd.DataFrame] = dict(iter(rows.groupby("election_timeout_s")))
        choices.append(choose(int(nodes), float(rtt), trials))
    if not any(choice.tail for choice in choices):
        text = "No trial in which a leader was killed is complete: there is nothing to advise."
        return Advice("\n".join([text, *_told(choices)]), ())
    lines = [f"{_headline(choices)} {_assumption(choices)}"]
    for rtt in sorted({choice.rtt_s for choice in choices}):
        alike: dict[tuple[object, ...], list[Choice]] = {}
        for choice in choices:
            if choice.rtt_s == rtt and choice.tail:
                key = (choice.timeout, choice.tied if choice.timeout is None else (), choice.silent, choice.restless)
                alike.setdefault(key, []).append(choice)
        lines += [_line(group, whole=len(alike) == 1) for group in alike.values()]
        lines += _told([choice for choice in choices if choice.rtt_s == rtt])
    return Advice("\n".join(line for line in lines if line), tuple(choices))


def _told(choices: Sequence[Choice]) -> list[str]:
    """One line for each setting on the trials that no figure shows: void ones, and those that had not recovered."""
    lines = []
    for choice in choices:
        told = [f"{_name(timeout)}: {text}" for timeout, found in choice.counts.items() if (text := found.text())]
        told += [
            f"{_name(timeout)}: the crash hit a leader in none of {found.trials} trials"
            for timeout, found in choice.counts.items()
            if timeout not in choice.tail and not found.text()
        ]
        if told:
            lines.append(f"Round trip {spaced(choice.rtt_s)}, {choice.nodes} nodes, {'; '.join(told)}.")
    return lines


def _headline(choices: Sequence[Choice]) -> str:
    """The first sentence: which timeout to choose, and why."""
    chosen = {choice.timeout for choice in choices}
    if all(set(choice.ruled_out) >= set(choice.tail) for choice in choices):
        return "Try longer election timeouts: each of these caused needless elections or outages that did not end."
    if not any(found.known for choice in choices for found in choice.tail.values()):
        seen = [f"{row.metrics[1].text} with {row.setting}" for row in comparison(choices).rows]
        return (
            f"These trials are too few to tell which election timeout is best; the p{100 * TAIL:.0f} outage after a "
            f"crash was {listed(seen)}."
        )
    if chosen == {None}:
        return "These trials cannot tell which election timeout is best."
    best, *others = sorted(timeout for timeout in chosen if timeout is not None)
    if others:
        names = " or ".join(map(_name, (best, *others)))
        return f"The best election timeout depends on the round trip and the cluster size: {names} (see the details)."
    where = [choice for choice in choices if choice.timeout == best]
    some = f" in {len(where)} of {len(choices)} settings (the others are undecided)" * (None in chosen)
    outage_s = max(choice.tail[best].estimate for choice in where)
    deposes = any(timeout < best for choice in where for timeout in choice.restless)
    why = "shorter ones replace leaders that only stall, and" if deposes else "it recovers soonest, and"
    return (
        f"Choose an election timeout of {_name(best)}{some}: {why} {TAIL:.0%} of crashes are over within "
        f"{seconds_text(outage_s)}."
    )


def _assumption(choices: Sequence[Choice]) -> str:
    """The second sentence: what the advice rests on."""
    trips = sorted({choice.rtt_s for choice in choices})
    span = " to ".join(dict.fromkeys(map(spaced, (trips[0], trips[-1]))))
    return (
        f"This assumes round trips of {span}, and leaders that stall as in one etcd cluster with a slow disk "
        "(mostly under 1 s)."
    )


def _name(timeout: Timeout | None) -> str:
    return show("election_timeout_s", timeout)


def _line(group: Sequence[Choice], *, whole: bool) -> str:
    """One line on settings with the same choice; ``whole``: they are all settings of that round trip."""
    first = group[0]
    where = f"Round trip {spaced(first.rtt_s)}"
    if not whole or len(group) == 1:
        where += f", {' and '.join(str(choice.nodes) for choice in group)} nodes"
    if first.timeout is None:
        if first.silent and set(first.silent) >= set(first.tail):
            return f"{where}: with every timeout some trials had not recovered when the load ended: none is advised."
        if set(first.ruled_out) >= set(first.tail):
            return f"{where}: no timeout is advised.{_punished(group)}"
        if not any(found.known for choice in group for found in choice.tail.values()):
            return f"{where}: too few trials to choose; give it more time with --budget, or raise --live."
        worse = [t for t in first.tail if t not in first.tied and t not in first.ruled_out]
        ruled_out = f"; {' and '.join(map(_name, worse))} took longer" if worse else ""
        return f"{where}: {' and '.join(map(_name, first.tied))} cannot be told apart{ruled_out}.{_punished(group)}"
    tails = [(choice.nodes, choice.tail[first.timeout].estimate) for choice in group]
    named = [f"{tail * 1e3:.0f} ms" + (f" ({nodes} nodes)" if len(tails) > 1 else "") for nodes, tail in tails]
    outages = " and ".join(named)
    rivals = [(c, t) for c in group for t in c.tail if t not in c.ruled_out]
    ratios = [c.tail[t].estimate / c.tail[first.timeout].estimate for c, t in rivals]
    slower = [ratio for ratio in ratios if 1 < ratio < np.inf]
    rival = f"; the next best took {min(slower):.1f} times as long" if slower else ""
    over = f"Nine crashes in ten were over within {outages}{rival}."
    return f"{where}: choose {_name(first.timeout)}. {over}{_punished(group)}"


def _punished(group: Sequence[Choice]) -> str:
    """Why timeouts were ruled out, as sentences with a space before each."""
    restless = sorted({timeout for choice in group for timeout in choice.restless})
    silent = sorted({timeout for choice in group for timeout in choice.silent})
    text = f" {' and '.join(map(_name, restless))} held needless elections." if restless else ""
    names = " and ".join(map(_name, silent))
    return text + (f" With {names} too many trials had not recovered when the load ended." if silent else "")


def inside_band(df: pd.DataFrame) -> tuple[int, int]:
    """(live trials inside the middle 90% of their cell's simulated outages, live trials that have such a band)."""
    inside = total = 0
    rows = usable(df)
    for _, group in rows.groupby("cell"):
        simulated = observed(group[group["runtime"] == "sim"], "unavailable_s")
        live = observed(group[group["runtime"] == "ray"], "unavailable_s")
        if len(simulated):
            # a band that ends among trials that had not recovered has no upper end
            low, high = (float(np.quantile(simulated.replace(np.inf, 1e12), share)) for share in (0.05, 0.95))
            inside += int(((live >= low) & ((live <= high) | (high > 1e9))).sum())
            total += len(live)
    return inside, total


# --- the report -----------------------------------------------------------------------------------------------------


def conclude(result: SweepResult) -> Conclusion:
    """The answer, the trade-off behind it as a table and a plot, and the outages at each round trip."""
    df = result.frame()
    advice = advise(df) if len(df) else Advice("No trial finished.", ())
    first, *lines = advice.text.splitlines()
    table = comparison(advice.choices, recommend=not (len(df) and (df["verdict"] == "invalid").any()))
    panels = [_panel(df, rtt) for rtt in sorted(df["rtt_s"].unique())] if len(df) else []
    return Conclusion(
        answer=first,
        table=table if table.rows else None,
        details=[*lines, *_details(df, advice.choices)] if len(df) else [],
        panels=[_trade_off(table), *panels] if table.rows else panels,
        invitation="now break it: bench run raft --runtime sim --mutant vote-not-persisted\n"
        "for your own cluster: bench ask election-timeout network=rtt.csv stalls=gc.log",
    )


def comparison(choices: Sequence[Choice], *, recommend: bool = True) -> answer.Comparison:
    """Each timeout with its needless elections and its outage, in the setting where each is worst.

    The settings are not pooled: the same seed has the same stall in all of them, so they are not independent.
    """
    advised = {choice.timeout for choice in choices} - {None} if recommend else set()
    rows = []
    for timeout in sorted({timeout for choice in choices for timeout in choice.tail}):
        tried = [choice for choice in choices if timeout in choice.tail]
        needless = max((choice.needless[timeout] for choice in tried), key=lambda each: (each.value, each.high))
        tail = max((choice.tail[timeout] for choice in tried), key=lambda each: each.estimate)
        value, low, high = (float(each) if np.isfinite(each) else None for each in (tail.estimate, tail.low, tail.high))
        span = f" ({seconds_text(tail.low)} to {seconds_text(tail.high)})" if tail.known and value else ""
        text = seconds_text(value) + span if value is not None else "longer than the trial"
        down = answer.Metric(text=text, value=value, unit="s", source=needless.source, low=low, high=high)
        rows.append(answer.Choice(_name(timeout), (needless, down), recommended=advised == {timeout}))
    columns = ("stalls that cause an election", f"p{100 * TAIL:.0f} outage after a crash")
    return answer.Comparison(columns, tuple(rows), "election timeout")


def _trade_off(table: answer.Comparison) -> Panel:
    def draw() -> Figure:
        from matplotlib.figure import Figure
        from matplotlib.ticker import PercentFormatter

        from bench.report.plots import HEIGHT, INK, WIDTH, style

        with style() as palette:
            figure = Figure(figsize=(WIDTH, HEIGHT))
            axes = figure.subplots()
            for row in table.rows:
                needless, down = row.metrics
                if down.value is None or needless.value is None:
                    continue
                x, y, colour = down.value, needless.value, palette[2 if row.recommended else 0]
                axes.plot([x, x], [needless.low or 0, needless.high or y], color=colour, linewidth=1.4)
                axes.plot([down.low or x, down.high or x], [y, y], color=colour, linewidth=1.4, clip_on=False)
                axes.plot(x, y, "o", color=colour, markersize=7, clip_on=False, zorder=4)
                label = row.setting + "\nrecommended" * row.recommended
                top = (x, needless.high or y)
                axes.annotate(label, top, xytext=(0, 4), textcoords="offset points", ha="center", va="bottom")
            axes.axhline(TOLERATED, color=INK, linestyle=":", linewidth=1)
            axes.annotate(f"{TOLERATED:.0%} tolerated", (0, TOLERATED), xytext=(4, 3), textcoords="offset points")
            axes.set_xlim(0, 1.12 * axes.get_xlim()[1])
            axes.set_ylim(0, 1.12 * max(axes.get_ylim()[1], 0.1))
            axes.yaxis.set_major_formatter(PercentFormatter(1, decimals=0))
            axes.set_xlabel(f"p{100 * TAIL:.0f} outage after a crash [s]")
            axes.set_ylabel("stalls that cause an election")
            return figure

    return Panel(
        title="Needless elections against the outage after a crash",
        caption="One point per election timeout, with 95% intervals. Like the table, it shows the worst round trip "
        "and cluster size tried. Lower and further left is better; above the dotted line is ruled out.",
        draw=draw,
    )


def _details(df: pd.DataFrame, choices: Sequence[Choice]) -> list[str]:
    used = one_world(df)
    rows, kind = usable(used), world(used["runtime"].iloc[0])
    details = [
        f"The advice compares the outage that nine of ten crashes do not exceed, over {len(rows)} {kind} "
        "crashes. With its 95% interval over trials:"
    ]
    for choice in choices:
        each = ", ".join(f"{_name(timeout)}: {_span(found)}" for timeout, found in sorted(choice.tail.items()))
        details.append(f"{choice.nodes} nodes, round trip {spaced(choice.rtt_s)}: {each or 'no trial to compare'}.")
    extra = rows[rows["leader_changes"] > 1]
    details.append(
        f"In {len(extra)} of {plural(len(rows), f'{kind} trial')} the leader changed without a crash."
        if len(extra)
        else f"In no {kind} trial did the leader change without a crash."
    )
    if kind == "live":
        return details
    inside, total = inside_band(df)
    if total:
        details.append(
            f"{inside} of {plural(total, 'live trial')} ({inside / total:.0%}) lie inside the middle 90% of the "
            "simulated outages of their cell; about 90% would, if the simulation were exact."
        )
    else:
        details.append("No live trial was run, so the simulation was not checked against real processes.")
    return [*details, *_against_model(rows)]


def model(nodes: int, rtt_s: float, timeout: Timeout) -> np.ndarray[Any, np.dtype[np.float64]]:
    """Outages in s without split votes, lost messages, queues and the clients' retries.

    Followers hear from the leader at every operation, and at least every half of the shortest timeout.
    """
    return outage(nodes - 1, timeout, rtt_s, heartbeat_s=min(timeout[0] / 2, 1 / RATE), client_s=rtt_s)


def _against_model(simulated: pd.DataFrame) -> list[str]:
    """How far the simulated medians are from what the timeout, the last message and the round trips make."""
    found = []
    for (nodes, rtt, timeout), rows in simulated.groupby(["nodes", "rtt_s", "election_timeout_s"]):
        seen = observed(rows, "unavailable_s")
        if len(seen):
            where = f"{nodes} nodes, {spaced(rtt)}, {_name(timeout)}"
            found.append((divergence(model(nodes, rtt, timeout), seen), where))
    if not found:
        return []
    found.sort(key=lambda each: abs(each[0].ratio - 1))
    (near, here), (far, there) = found[0], found[-1]
    return [
        "A model of the timeout, the leader's last message and four round trips (PreVote, vote, commit, client), "
        f"without split votes and the clients' retries: the simulated median is closest at {here}, {near}, and "
        f"farthest at {there}, {far}."
    ]


def _span(found: Interval) -> str:
    def ms(value: float) -> str:
        return f"{value * 1e3:.0f}" if np.isfinite(value) else "beyond the trial"

    bounds = f" ({ms(found.low)} to {ms(found.high)})" if found.known else ""
    return f"{ms(found.estimate)}{bounds}{' ms' if np.isfinite(found.estimate) else ''}"


def _panel(df: pd.DataFrame, rtt_s: float) -> Panel:
    def draw() -> Figure:
        from bench.report.plots import Series, distribution

        rows = usable(df[df["rtt_s"] == rtt_s])
        timeouts = sorted(rows["election_timeout_s"].unique())
        series = [
            Series(
                label=f"{nodes} nodes",
                simulated=[_values(rows, "sim", nodes, timeout) for timeout in timeouts],
                live=[_values(rows, "ray", nodes, timeout) for timeout in timeouts],
                model=[float(np.median(model(nodes, rtt_s, timeout))) for timeout in timeouts],
            )
            for nodes in sorted(rows["nodes"].unique())
        ]
        ticks = [show("election_timeout_s", timeout) for timeout in timeouts]
        label = f"election timeout, with a round trip of {spaced(rtt_s)}"
        return distribution(series, ticks, x_label=label, y_label="outage after the crash [s]")

    return Panel(
        title=f"Outage after the leader's crash, round trip {spaced(rtt_s)}",
        caption="Dots: simulated trials. Thin line: their middle 90%; thick line: the middle half; tick: the median. "
        "Diamonds: live trials. Triangles: the median that a model without split votes and retries predicts. A trial "
        "that had not recovered when the load ended stands at what was seen of its outage.",
        draw=draw,
    )


def _values(rows: pd.DataFrame, runtime: str, nodes: int, timeout: Timeout) -> list[float]:
    mask = (rows["runtime"] == runtime) & (rows["nodes"] == nodes) & (rows["election_timeout_s"] == timeout)
    return [float(value) for value in rows[mask]["unavailable_s"]]


sweep = Sweep(
    name="election_timeout",
    question="Which election timeout should a Raft cluster use, given the round trip between its servers?",
    grid={
        "nodes": "@small",
        "rtt_s": [0.001, 0.020],
        "election_timeout_s": [(0.15, 0.3), (0.5, 1.0), (1.0, 2.0)],
    },
    trial=trial,
    seeds=100,
    live=1,
    live_where=lambda nodes, **_: nodes == 3,  # most of the time is for simulation: advice needs many crashes
    budget_s=190.0,
    measure=measure,
    axes={
        "nodes": "Number of servers in the cluster.",
        "rtt_s": "Typical round-trip time between two servers.",
        "election_timeout_s": "Range from which a follower draws how long it waits for its leader before it starts an "
        "election. A longer timeout rides out longer stalls, and makes the outage after a crash longer.",
    },
    conclude=conclude,
    biases=(
        f"Each message is delayed by half the round trip, lognormal with sigma {JITTER}, independently of the others: "
        "real networks also have bursts, which punish short timeouts more.",
        f"Each leader stalls once, for as long as was counted elsewhere: {SOURCE}. That cluster's disk was slow: "
        "`bench measure` finds the stalls of yours, and `bench ask election-timeout` takes them.",
        "PreVote and CheckQuorum are on, as by default; the published figures of Raft are without them.",
        "An outage that outlasts the load is measured to its end if the cluster recovers by itself while a client "
        "waits. Otherwise it is drawn up to the end of the load, and ranked behind all that ended.",
        "Clients ask another server after 100 ms without an answer: an outage shorter than that may be seen as longer.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
