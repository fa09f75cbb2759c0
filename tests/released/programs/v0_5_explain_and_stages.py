"""Splits a latency into its parts, and reads the stages of a load that changes."""

import bench

run = bench.run_trial(
    "raft",
    rate=100,
    arrival="constant",
    duration=1,
    latency="1ms",
    write_share=1,
    fault="surge by 3x at 500ms for 500ms",
)

assert [round(each, -1) for each in run.stages()["offered_ops_s"]] == [100, 300]

(writes,) = bench.explain(run).frame().itertuples()
assert writes.hops == 4 and abs(writes.network_s - 0.004) < 1e-6, "to the leader, to a follower, and back"
