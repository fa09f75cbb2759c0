"""What is the shortest election timeout with which Raft's leader survives a pause of 200 ms?

This is a study, so bench tune runs it. It fits a curve to trials from a range, instead of repeating a list of values,
and then measures the best setting again on fresh seeds.
"""

from bench.tune import Study, main

study = Study.of(
    "raft",
    {"election_timeout_s": ("50ms", "800ms")},
    arrival="constant",
    duration="3s",
    latency="2ms",
    fault=["pause leader at 300ms for 200ms", "crash leader at 1s"],
    want="no needless elections, then outage",
)

if __name__ == "__main__":
    raise SystemExit(main(study))
