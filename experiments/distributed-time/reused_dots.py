"""Does a reused dot lose an acknowledged write?

Two incidents of Riak as a client sees them. A server forgets how far it has numbered a key, with its disk
(``dot-reused``) or with a tombstone (``doomstone``); then an element is added to the cart under that key. No invariant
stops the run, and the checker ``set-full`` says what became of the element.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from bench.checkers.object.jepsen import check_set_full
from bench.errors import unknown_name
from bench.faults.notation import parse_fault
from bench.history.readers.columns import operations_of
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, share_of
from bench.sweep.findings import comparable
from bench.sweep.panels import tables
from bench.sweep.subsets import only
from bench.trial import Result, Trial
from bench.trial.presets import scripted
from bench.units import plural
from bench.workload.script import parse_call

if TYPE_CHECKING:
    from bench.trial.record import RunRecord

INCIDENTS = {
    "dot-reused": ("write k0 2", "lose-disk n1 at 1s for 10ms", "cut n1-n2,n1-n3 at 900ms for 1100ms"),
    "doomstone": ("delete k0", "crash n3 at 50ms for 2s"),
}
"""Mutant -> the call after the first write, and the faults."""
CODES = ("mutant", "real")
ELEMENT = 3
"""The largest of the cart, so that a read returns it if and only if it is there."""


def trial(incident: str, code: str) -> Trial:
    """Clients c1 and c4 write through n1; c2 then reads from all replicas."""
    for name, value, known in (("incident", incident, tuple(INCIDENTS)), ("code", code, CODES)):
        if value not in known:
            raise unknown_name(name, value, known)
    second, *faults = INCIDENTS[incident]
    calls = ["c1 write k0 1 at 0s", f"c1 {second} at 100ms", f"c4 write k0 {ELEMENT} at 1900ms"]
    calls += [f"c2 read k0 at {at}ms" for at in range(2100, 4000, 100)]
    store = {"conflict": "dvv", "cart": True, "deletes": 0.0, "grace_s": 4.0, "anti_entropy_s": 0.0}
    found = scripted(
        "leaderless",
        [parse_call(call) for call in calls],
        4.0,
        params=store | {"routing": "near", "read_level": "ALL", "write_level": "ONE"},
        mutant=incident if code == "mutant" else None,
        faults=tuple(map(parse_fault, faults)),
        invariants=False,
    )
    return replace(found, workload=replace(found.workload, value_bytes=8))


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """1 if the element was lost, 0 if it was seen to stay."""
    of_set = [
        replace(each, result=(ELEMENT,) if each.result == ELEMENT else ())
        if each.function == "read"
        else replace(each, function="add")
        for each in operations_of(record.history)
        if each.invoked < record.load_end and (each.function == "read" or each.argument == ELEMENT)
    ]
    verdict = check_set_full(of_set)
    return {"lost": None if verdict.verdict == "unknown" else verdict.figures["lost"]}


def conclude(result: SweepResult) -> Conclusion:
    """The trials that lost it."""
    df = comparable(result, "lost")
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    names = {"mutant": "code that reuses dots", "real": "the correct code"}
    told = ", and ".join(
        f"in {rows['lost'].sum():.0f} of {plural(int(rows['lost'].count()), 'trial')} with {names[str(code)]}"
        for code, rows in df.groupby("code", sort=False)
    )
    columns = {
        f"trials that lost the write, {names[code]}": only(share_of("lost"), code=code) for code in df["code"].unique()
    }
    shares = {"trials that lost the acknowledged write [%]": lambda rows: 100 * rows["lost"].mean()}
    named = df.assign(code=df["code"].map(names))
    panel = tables(named, "incident", "code", shares, title="Trials that lost the write", harm=True)
    return Conclusion(
        answer=f"The acknowledged write was lost {told}. Every trial stages the incident, so this is not a rate.",
        table=compared(df, "incident", columns),
        details=["The checker set-full decides whether the write was lost."],
        panels=[panel],
    )


sweep = Sweep(
    name="reused-dots",
    question="Does a reused dot lose an acknowledged write?",
    grid={"incident": list(INCIDENTS), "code": list(CODES)},
    trial=trial,
    measure=measure,
    seeds=5,
    metric="lost",
    conclude=conclude,
    axes={
        "incident": "How a server forgets how far it has numbered a key's writes: it loses its disk (dot-reused), or "
        "it drops the key's tombstone (doomstone).",
        "code": "The store that runs: one with the incident's bug (mutant), or the correct one (real).",
    },
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
