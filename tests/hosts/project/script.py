"""A user's sweep. A majority of two nodes is both, so nothing can be served while n2 is down."""

from helper import measure

from bench import make_trial
from bench.sweep import Sweep
from bench.trial import Trial


def trial(nodes: int) -> Trial:
    crash = "crash n2 at 600ms for 300ms"
    return make_trial("mine.py", nodes=nodes, clients=4, duration=1.5, latency="1ms", fault=crash)


sweep = Sweep(name="own", question="What does a crash cost?", grid={"nodes": [2]}, trial=trial, measure=measure)
