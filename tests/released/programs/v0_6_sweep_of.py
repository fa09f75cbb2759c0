"""Declares a sweep and a study in the words of their commands, and reads the range of an outage."""

import bench
from bench.sweep import Sweep
from bench.tune import Study

load = {"rate": 100, "arrival": "constant", "duration": "1s", "latency": "1ms"}
sweep = Sweep.of("raft", {"nodes": [3, 5]}, fault="pause servers at 300ms for 120ms", show="outage", **load)

table = bench.run_sweep(sweep, runtime="sim", seeds=1, jobs=1, out="paused").frame()
assert sorted(table["nodes"]) == [3, 5]
assert (table["unavailable_least_s"] <= table["unavailable_s"]).all()
assert (table["unavailable_s"] <= table["unavailable_most_s"]).all()
assert table["unavailable_s"].between(0.1, 0.15).all(), "nothing is served while all servers are paused"

study = Study.of("raft", {"election_timeout_s": ("100ms", "800ms")}, want="p99", **load)
found = bench.run_study(study, runtime="sim", candidates=4, confirm=3, jobs=1, out="searched")
assert set(found.frame()["phase"]) == {"search", "confirm"}
