"""How large does the state of a CRDT get: with its updates, its replicas, or the replicas that it has ever had?

All replicas update one counter, or one set whose value keeps the same size. Some are replaced halfway.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

from bench.advisor.questions.subjects.tombstones import Step, scripted
from bench.errors import UsageError
from bench.faults.spec import LoseDisk
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import lines
from bench.sweep.subsets import one_world, only
from bench.trial import Trial
from bench.units import listed, nanoseconds

if TYPE_CHECKING:
    import pandas as pd

LIVE = 20
"""Elements in the value of a set."""
BURST_S, REPLACED_S, SECOND_BURST_S = 0.5, 2.5, 4.5
ENTRIES = "replicas.entries"
TYPES: dict[str, dict[str, Any]] = {
    "g-counter": {"counter_type": "g-counter"},
    "pn-counter": {"counter_type": "pn-counter"},
    "pn-counter-unpruned": {"counter_type": "pn-counter", "pruning": False},
    "or-set": {"set_type": "or-set", "tombstones": "keep"},
    "or-set-collected": {"set_type": "or-set", "tombstones": "stable"},
    "orswot": {"set_type": "orswot"},
}
AXES = ("updates", "replicas", "replaced")


def update(datatype: str, number: int, replicas: int) -> tuple[int, str, int]:
    """The replica, function and argument of an update. An element is removed where it was added, so it is found."""
    if "counter_type" in TYPES[datatype]:
        down = datatype != "g-counter" and number // replicas % 2
        return number % replicas, "decrement" if down else "increment", 1
    pair, removes = divmod(number - LIVE, 2)
    element = number if number < LIVE else pair if removes else LIVE + pair
    return element % replicas, "remove" if number >= LIVE and removes else "add", element


def trial(datatype: str, updates: int, replicas: int, replaced: int) -> Trial:
    """A replica is replaced only when the others have all its updates, so none is lost."""
    for name, value, least, most in (
        ("updates", updates, LIVE, 5000),
        ("replicas", replicas, 2, 30),
        ("replaced", replaced, 0, (replicas - 1) // 2),
    ):
        if not least <= value <= most:
            raise UsageError(f"{name} {value} is out of range: from {least} to {most}")
    kind = "counter" if "counter_type" in TYPES[datatype] else "set"
    steps: list[Step] = []
    for number in range(updates):
        burst, share = divmod(2 * number / updates, 1)
        steps.append((0.1 + burst * SECOND_BURST_S + share * BURST_S, *update(datatype, number, replicas)))
    # The first update after a replacement is turned away, and tells the client the replica's new name.
    steps += [(SECOND_BURST_S, each, *update(datatype, 0, replicas)[1:]) for each in range(replaced)]
    faults = tuple(
        LoseDisk(at=nanoseconds(REPLACED_S), target=f"n{each + 1}", down=nanoseconds(0.01), damage="lost")
        for each in range(replaced)
    )
    params = TYPES[datatype] | {"replication": "delta", "delta_buffer": updates, "gossip_interval_s": 0.25}
    # Pruning and collection wait until each replica has gossiped with every other.
    return scripted(kind, steps, replicas, SECOND_BURST_S + 1 + replicas, params, faults=faults)


def along(df: pd.DataFrame, axis: str) -> pd.DataFrame:
    """The trials in which all other axes have their smallest value."""
    for other in AXES:
        df = df if other == axis else df[df[other] == df[other].min()]
    return df


def _answer(df: pd.DataFrame, growing: dict[str, list[str]]) -> str:
    """What updates cost, which is what matters most, and then what replicas cost."""

    def types(axis: str) -> str:
        others = [each for each in df["datatype"].unique() if each not in growing[axis]]
        if len(growing[axis]) > 2 > len(others):
            return " except ".join(["every type", *others])
        return listed(growing[axis]) or "no type"

    largest = df.nlargest(1, ENTRIES).iloc[0]
    size = f"{largest[ENTRIES]:,.0f} entries after {largest['updates']:,} updates"
    first = f"The largest state is that of {largest['datatype']}, with {size}."
    if growing.get("updates") == [largest["datatype"]]:
        first = f"Only {largest['datatype']} grows with the number of updates, to {size}."
    elif "updates" in growing:
        first = f"Updates add entries to {types('updates')}, and the largest state has {size}."
    clauses = {"replicas": "more replicas add entries to", "replaced": "replaced replicas leave entries behind in"}
    second = ", and ".join(f"{text} {types(axis)}" for axis, text in clauses.items() if axis in growing)
    return f"{first} {second[:1].upper()}{second[1:]}." if second else first


def conclude(result: SweepResult) -> Conclusion:
    """Which types grow along which axis."""
    df = result.complete()
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    df = one_world(df)
    base = {axis: df[axis].min() for axis in AXES}
    columns = {", ".join(f"{base[axis]} {axis}" for axis in AXES if base[axis]): only(statistic(ENTRIES), **base)}
    nouns = {"updates": "updates", "replicas": "replicas", "replaced": "replaced replicas"}
    growing, panels = {}, []
    for axis in (each for each in AXES if df[each].nunique() > 1):
        most, rows = df[axis].max(), along(df, axis)
        columns[f"{most} {axis}"] = only(statistic(ENTRIES), **(base | {axis: most}))
        sizes = rows.groupby(["datatype", axis], sort=False, observed=True)[ENTRIES].median()
        grow = [each for each in rows["datatype"].unique() if sizes[each, most] > sizes[each, base[axis]]]
        growing[axis] = grow
        title = f"Entries by the number of {nouns[axis]}"
        panels.append(
            lines(
                rows,
                axis,
                ENTRIES,
                by="datatype",
                title=title,
                x_label=f"number of {nouns[axis]}",
                y_label="entries in one replica",
                log_x=axis == "updates",
                log_y=True,
            )
        )
    answer = _answer(df, growing)
    return Conclusion(answer=answer, table=compared(df, "datatype", columns, heading="entries of"), panels=panels)


sweep = Sweep(
    name="crdt_sizes",
    question="Does the state of a CRDT grow with its updates, its replicas, or the replicas that were replaced?",
    grid={"datatype": list(TYPES), "updates": [100, 300, 600], "replicas": [5, 10], "replaced": [0, 2]},
    trial=trial,
    seeds=1,
    metric=ENTRIES,
    conclude=conclude,
    named=["datatype"],
    axes={
        "datatype": "The type. pn-counter-unpruned keeps the sums of replaced replicas. or-set keeps its tombstones, "
        "or-set-collected drops those that every replica has, and orswot has none.",
        "updates": f"Updates in all. A set gets {LIVE} adds, and then an add and a remove in turn.",
        "replicas": "Number of replicas. All of them make updates.",
        "replaced": "Replicas that lose their disk halfway and continue under a new name. They must be a minority.",
    },
    biases=("Entries are sums, elements, tombstones and counters of one object, without the store's own vector.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
