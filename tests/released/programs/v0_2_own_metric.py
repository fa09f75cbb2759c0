"""Gates on the script's own metrics, under names that later releases gave to built-in columns."""

import bench
from bench.sweep import Sweep, Threshold, summarize

NAMES = ("throughput_loss", "longest_outage_s", "back_to_normal_s", "during_p50_s", "capacity_ops_s", "mean_s")


def trial(nodes):
    return bench.make_trial("raft", nodes=nodes, rate=100, duration=0.6, fault="crash n2 at 200ms for 200ms")


def measure(result, record):
    return dict.fromkeys(NAMES, 100.0 * result.nodes)


sweep = Sweep(
    name="own",
    question="Whose metric counts?",
    grid={"nodes": [3]},
    trial=trial,
    measure=measure,
    thresholds=[Threshold(name, at_most=250) for name in NAMES],
    seeds=1,
)

if __name__ == "__main__":
    result = bench.run_sweep(__file__, jobs=1, live=0, out="own")
    for threshold in sweep.thresholds:
        assert list(bench.load("own")[threshold.metric]) == [300]
        (broken,) = threshold.unmet_in(summarize(result))
        assert f"median {threshold.metric} 300 is above 250" in broken.text, broken
        assert not Threshold(threshold.metric, at_least=250).unmet_in(summarize(result))
