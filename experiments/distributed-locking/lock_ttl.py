"""May I use a Redis lock for this, and with which time to live?

A holder renews its lock and pauses now and then, for a garbage collection, a live migration or a slow disk. If a pause
outlasts the lock, another client acquires it, and both believe that they hold it when the first resumes. A longer time
to live makes that rarer, but a dead holder then blocks the others for longer.

``pauses`` are your own: a distribution, or a file such as a GC log (``docs/measurements.md``). A file that says how
long it covers also sets ``pauses_a_day``.
"""

from __future__ import annotations

from collections.abc import Callable
from random import Random
from typing import TYPE_CHECKING

import pandas as pd

from bench.durations import FromFile, names_file, read_durations
from bench.errors import UsageError
from bench.faults.spec import AnyFault, Crash, Pause
from bench.network import Constant, Network
from bench.network.latency import parse_latency, sampler
from bench.results.answer import Comparison, Metric, shown, words
from bench.run import run_trial
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of, statistic
from bench.sweep.lockless import through_a_pause
from bench.sweep.panels import lines
from bench.theory.locks import lost_in_a_pause
from bench.trial import Result, Trial
from bench.units import nanoseconds
from bench.workload.spec import Call, Workload

if TYPE_CHECKING:
    from matplotlib.figure import Figure

HOLDERS = 100
"""Each with a lock of its own, and one pause or crash."""
DRAWN = 200_000
"""Pauses from which the model is computed, so that what is rare is in it."""
RANGES = {
    "ttl_s": (0.1, 3600),
    "renewals": (2, 100),
    "pauses_a_day": (0, 1e9),
    "allowed_a_day": (1e-9, 1e9),
    "holders": (1, 10_000),
}


def lengths(pauses: str, rng: Random) -> Callable[[], float]:
    """A function that draws the length of a pause in seconds."""
    if names_file(pauses):
        told = read_durations(pauses, "pause")
        return lambda: told.quantile(rng.random())
    try:
        draw = sampler(parse_latency(pauses), rng)
    except UsageError as error:
        raise UsageError(f"pauses {pauses!r} is no file, and {str(error).removeprefix('latency ')}") from None
    return lambda: draw() / 1e9


def possible(pauses: str, **numbers: float) -> bool:
    """Whether there are such pauses, and a trial can have these numbers; asked before any work."""
    for name, (least, most) in RANGES.items():
        if not least <= numbers[name] <= most:
            raise UsageError(f"{name} {numbers[name]:g} is out of range: {least:g} to {most:g}")
    lengths(pauses, Random(0))
    return True


def held_up(ttl_s: float, renewal_s: float, holders: int, seed: int, pause: Callable[[], float] | None) -> Result:
    """Every holder pauses once, or dies if there are no pauses; another client then waits for its lock."""
    rng = Random(f"{seed}/{ttl_s}/{renewal_s}")
    calls, faults, ends = [], [], 0.0
    for number in range(holders):
        taken = rng.random() * renewal_s
        at = renewal_s + taken + rng.random() * renewal_s
        calls.append(Call(at=nanoseconds(taken), client=number, function="update", key=number, argument=2 * number + 1))
        free = at + ttl_s - renewal_s  # not before that
        calls.append(Call(at=nanoseconds(free), client=holders, function="update", key=number, argument=2 * number + 2))
        length = pause() if pause is not None else 0.0
        name = f"c{number + 1}"
        fault: AnyFault = (
            Crash(at=nanoseconds(at), target=name, down=None)
            if pause is None
            else Pause(at=nanoseconds(at), target=name, length=max(1, nanoseconds(min(length, 1.5 * ttl_s))))
        )
        faults.append(fault)
        ends = max(ends, at + 2 * ttl_s)
    params = {
        "ttl_s": ttl_s,
        "renew_s": renewal_s,
        "work_s": 86400.0,
        "poll_s": ttl_s / 300,
        "operation_timeout_s": renewal_s + ttl_s / 50,
    }
    trial = Trial(
        protocol="setnx",
        nodes=1,
        seed=seed,
        duration=nanoseconds(ends),
        liveness=1,
        network=Network(latency=Constant(nanoseconds(0.0002))),
        params=params,
        faults=tuple(sorted(faults, key=lambda fault: fault.at)),
        workload=Workload(clients=holders + 1, keys=holders, script=tuple(sorted(calls, key=lambda call: call.at))),
        invariants=False,
    )
    return run_trial(trial)[0]


def measured(
    pauses: str, ttl_s: float, renewals: int, pauses_a_day: float, allowed_a_day: float, holders: int, seed: int
) -> dict[str, float | None]:
    """How often a pause costs the lock, by trial and by the formula, and how long a dead holder keeps it."""
    del allowed_a_day
    renewal_s = ttl_s / renewals
    draw = lengths(pauses, Random(f"{seed}/{pauses}"))
    stopped = held_up(ttl_s, renewal_s, holders, seed, draw).figures
    dead = held_up(ttl_s, renewal_s, holders, seed, None).figures
    if names_file(pauses):  # all of them: draws would miss the one long pause among a million
        counts = read_durations(pauses, "pause").counts
        model = lost_in_a_pause(list(counts), ttl_s, renewal_s, list(counts.values()))
    else:
        model = lost_in_a_pause([draw() for _ in range(DRAWN)], ttl_s, renewal_s)
    return {
        "lost": stopped["mutual-exclusion.together"] / holders,
        "model": model,
        "double_a_day": model * pauses_a_day,
        "free_s": dead.get("mutual-exclusion.orphaned_s"),
        "free_max_s": dead.get("mutual-exclusion.orphaned_max_s"),
    }


def shortest(rows: pd.DataFrame) -> pd.Series | None:
    """The cell with the shortest time to live that has few enough double holds; None: none has."""
    medians = rows.groupby("ttl_s")[["double_a_day", "allowed_a_day", "free_s", "free_max_s"]].median().reset_index()
    good = medians[medians["double_a_day"] < medians["allowed_a_day"]]
    return None if good.empty else good.iloc[0]


COLUMNS = {
    "double holds": statistic("double_a_day", "/day", source="computed"),
    "a dead holder blocks for": statistic("free_s", "s"),
    "at most": statistic("free_max_s", "s", "max"),
}
UNRENEWED = "without renewal, the TTL must exceed the longest job plus the longest pause."


def by_renewals(df: pd.DataFrame) -> Conclusion:
    """What more frequent renewals change, for each sort of pauses and time to live."""
    df = df.assign(setting=df["pauses"] + df["ttl_s"].map(", TTL {:g} s".format))
    if df["pauses_a_day"].nunique() > 1:
        df["setting"] += df["pauses_a_day"].map(", {:g} per day".format)
    cells = df.groupby(["setting", "renewals"])["double_a_day"].mean().unstack()
    fewest, most = cells.columns[0], cells.columns[-1]
    saved = (1 - cells[most] / cells[fewest]).fillna(0.0).max()
    answer = (
        f"Renewing {most} instead of {fewest} times per TTL prevents {'up to ' * (len(cells) > 1)}"
        f"{shown(saved, 'share')} of the double holds. Every row assumes renewal; {UNRENEWED}"
    )
    columns = {"pauses that cost the lock": share_of("losses", "holders"), **COLUMNS}
    table = compared(df.assign(losses=df["lost"] * df["holders"]), ["renewals", "setting"], columns)
    panel = lines(df, "renewals", "lost", by="setting", model="model", scale=100.0, mean=True,
                  y_label="pauses that cost the lock [%]", title="Pauses that cost the holder its lock",
                  x_label="renewals in a time to live")  # fmt: skip
    return Conclusion(answer=answer, table=table, details=[through_a_pause(df["ttl_s"].max())], panels=[panel])


def _choice(df: pd.DataFrame) -> tuple[str, Comparison]:
    """Of one situation, every time to live; of several, the shortest that is long enough in each, or the longest."""
    found = {name: shortest(rows) for name, rows in df.groupby("situation", sort=False)}
    ttls = {name: cell["ttl_s"] for name, cell in found.items() if cell is not None}
    allowed = df["allowed_a_day"].unique()
    goal = f"fewer than {allowed[0]:g} double holds per day" if len(allowed) == 1 else "few enough double holds"
    least, most = min(ttls.values(), default=0), max(ttls.values(), default=0)
    if not ttls:
        sentence = f"None of these TTLs has {goal}."
    else:
        span = f"{least:g} s" if least == most else f"between {least:g} and {most:g} s, as the table shows"
        sentence = (
            f"The shortest TTL tried with {goal} is {span}{'; in some rows none is enough' * (len(ttls) < len(found))}."
        )
    rate, *others = df["pauses_a_day"].unique()
    columns = {
        name + f" at {rate:g} pauses per day" * (name == "double holds" and not others): column
        for name, column in COLUMNS.items()
    }
    if len(found) == 1:
        return sentence, compared(df, "ttl_s", columns, recommended={"ttl_s": least}, heading="TTL")

    def ttl(rows: pd.DataFrame) -> Metric:
        if rows["situation"].iloc[0] in ttls:
            return statistic("ttl_s", "s", source="computed")(rows)
        return words(f"{rows['ttl_s'].iloc[0]:g} s is too short")

    chosen = df[df["ttl_s"] == df["situation"].map(ttls).fillna(df["ttl_s"].max())]
    return sentence, compared(chosen, "situation", {"TTL": ttl, **columns}, heading="pauses")


def _double_holds(df: pd.DataFrame) -> Panel:
    floor = df["allowed_a_day"].min() / 100

    def draw() -> Figure:
        from bench.report.plots import INK, curves, style

        each = [
            (str(name), rows.groupby("ttl_s")["double_a_day"].median().clip(lower=floor))
            for name, rows in df.groupby("situation", sort=False)
        ]
        figure = curves([(name, list(rates.index), list(rates)) for name, rates in each], log_x=True, log_y=True,
                        x_label="time to live [s]", y_label="double holds per day")  # fmt: skip
        with style():
            axes = figure.axes[0]
            for allowed in df["allowed_a_day"].unique():
                axes.axhline(allowed, color=INK, linestyle=":", linewidth=1)
                axes.annotate(f"{allowed:g} allowed", (0, allowed), xycoords=axes.get_yaxis_transform(),
                              xytext=(4, 3), textcoords="offset points")  # fmt: skip
        return figure

    caption = f"Computed by the formula. Rates below {floor:g} per day are drawn at that value."
    return Panel(title="Double holds of a renewed lock", caption=caption, draw=draw)


def conclude(result: SweepResult) -> Conclusion:
    """The time to live for each sort of pauses, and its price."""
    df = result.complete()
    if not len(df):
        return Conclusion(answer="No trial was complete.")
    if df["renewals"].nunique() > 1:
        return by_renewals(df)
    df = df.assign(situation=df["pauses"])
    for axis, text in (("pauses_a_day", ", {:g} per day"), ("allowed_a_day", ", {:g} allowed")):
        if df[axis].nunique() > 1:
            df["situation"] += df[axis].map(text.format)
    sentence, table = _choice(df)
    cells = df.groupby(["pauses", "ttl_s"])[["lost", "model"]].mean()
    apart = (cells["lost"] - cells["model"]).abs().max()
    panels = [
        _double_holds(df),
        lines(df, "ttl_s", "lost", by="pauses", model="model", scale=100.0, log_x=True, mean=True,
              title="Pauses that cost the holder its lock", x_label="time to live [s]",
              y_label="pauses that cost the lock [%]"),
        lines(df, "ttl_s", "free_s", log_x=True, log_y=True, title="How long a dead holder keeps its lock",
              x_label="time to live [s]", y_label="time that a dead holder blocks the lock [s]"),
    ]  # fmt: skip
    return Conclusion(
        answer=f"{sentence} This assumes renewal, {df['renewals'].iloc[0]} times per TTL; {UNRENEWED}",
        table=table,
        details=[
            "No time to live makes this impossible: where a double hold loses data, the resource has to check tokens.",
            f"Trials and formula differ by at most {100 * apart:.1f} points in a cell.",
            through_a_pause(df["ttl_s"].max()),
        ],
        panels=panels,
    )


sweep = Sweep(
    name="lock-ttl",
    question="May I use a Redis lock for this, and with which time to live?",
    grid={
        "pauses": ["exponential(100ms)", "exponential(1s)", "exponential(5s)", "lognormal(200ms, 1.5)"],
        "ttl_s": [1.0, 2.0, 5.0, 10.0, 20.0, 30.0, 60.0],
        "renewals": [3],
        "pauses_a_day": [100.0],
        "allowed_a_day": [0.1],
        "holders": [HOLDERS],
    },
    files={"pauses": FromFile("pause", per_day="pauses_a_day")},
    where=possible,
    compute=measured,
    seeds=5,
    metric="lost",
    axes={
        "pauses": "Lengths of the holder's pauses, as a distribution such as exponential(1s) with its mean, or "
        "lognormal(200ms, 1.5) with its median and sigma. The longest pauses decide the TTL.",
        "ttl_s": "Time to live (TTL) of the lock, counted from its last renewal. A longer TTL tolerates longer "
        "pauses, and a dead holder blocks the others for longer.",
        "renewals": "Number of times per TTL that the holder renews its lock, at least 2. This sweep has no lock "
        "without renewal.",
        "pauses_a_day": "Number of pauses per day while the lock is held. The rate of double holds is proportional to "
        "it.",
        "allowed_a_day": "Number of double holds per day that you accept. The answer is the shortest TTL that stays "
        "below it.",
        "holders": "Number of holders in a trial, each with its own lock and one pause or crash. More holders give "
        "more exact shares.",
    },
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
