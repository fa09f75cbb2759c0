"""How many siblings arise when two clients write one key in turn?

Each writes with the context of its own last write, so never more than two values are concurrent.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.errors import UsageError
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.findings import comparable
from bench.sweep.panels import lines
from bench.sweep.subsets import only
from bench.trial import Result, Trial
from bench.trial.presets import scripted
from bench.units import listed
from bench.workload.spec import Call

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

WRITERS = 2
TURN = 20_000_000
"""ns between writes."""


def trial(conflict: str, writes: int) -> Trial:
    """A third client reads after each write."""
    if writes < 10:
        raise UsageError(f"writes {writes} is out of range: at least 10")
    script = []
    for number in range(writes):
        script.append(Call(at=number * TURN, client=number % WRITERS, function="write", value=number + 1))
        script.append(Call(at=number * TURN + TURN // 2, client=WRITERS, function="read"))
    # With token routing, one server numbers all writes.
    return scripted("leaderless", script, writes * TURN / 1e9, params={"conflict": conflict, "routing": "token"})


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """The most siblings that a read returned."""
    marks = [mark for mark in record.marks if mark.name == "siblings" and mark.at < result.spec.duration]
    return {"siblings": max((mark.fields["count"] for mark in marks), default=1)}


def conclude(result: SweepResult) -> Conclusion:
    """Siblings after the most writes."""
    df = comparable(result, "siblings")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    names = {"vv": "plain version vectors", "dvv": "dotted version vectors"}
    most = df.groupby("conflict", sort=False)["siblings"].max()
    told = listed([f"{count:.0f} with {names.get(str(name), name)}" for name, count in most.items()])
    df = df.assign(vectors=[names.get(name, name) for name in df["conflict"]])
    columns = {
        f"siblings with {name}": only(statistic("siblings", how="max"), vectors=name) for name in df["vectors"].unique()
    }
    panel = lines(df, "writes", "siblings", by="vectors", title="Siblings of two writers",
                  x_label="writes by two clients in turn", y_label="most siblings that a read returns")  # fmt: skip
    answer = (
        f"After {df['writes'].max()} writes by two clients in turn, the number of siblings is {told}. "
        f"Only {WRITERS} values are ever concurrent, so any further sibling is false."
    )
    return Conclusion(answer=answer, table=compared(df, "writes", columns), panels=[panel])


sweep = Sweep(
    name="sibling-explosion",
    question="How many siblings arise when two clients write one key in turn?",
    grid={"conflict": ["vv", "dvv"], "writes": [10, 30, 100]},
    trial=trial,
    measure=measure,
    seeds=1,
    metric="siblings",
    conclude=conclude,
    axes={
        "conflict": "How the store detects concurrent writes: with a plain version vector (vv), or with a dotted "
        "version vector (dvv), which also identifies each single write.",
        "writes": "Number of writes that the two clients make in turn, at least 10. Without dots, each one adds a "
        "sibling.",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
