"""Races two variants of a protocol until one is chosen, raises a load, and labels a plot."""

import bench
from bench.sweep import summarize

race = bench.run_sweep(
    [],
    variants=["quick: raft election_timeout_s=100ms..200ms", "patient: raft election_timeout_s=600ms..700ms"],
    fault="crash leader at 200ms",
    rate=100,
    duration=1.2,
    want="outage",
    decide=True,
    budget=120,
    runtime="sim",
    jobs=1,
    out="race",
)
summary = summarize(race)
assert summary.form == "decided" and summary.winner.point == {"protocol": "quick"}, summary

(axes,) = bench.plot(race, kind="bar", y="outage", statistic="mean", y_label="no service (s)").axes
assert axes.get_ylabel() == "no service (s)"

surge = bench.run_trial("raft", rate=100, arrival="constant", duration=1, fault="surge by 3x at 500ms for 500ms")
assert 198 <= surge.row()["ok"] <= 202, "50 requests before the surge, and 150 in it"
