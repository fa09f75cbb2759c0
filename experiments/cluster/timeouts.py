"""Which election timeout should Raft use?

The leader pauses briefly, and later crashes. A timeout that is shorter than the pause replaces a leader that was still
alive. A longer one waits longer before it replaces a dead leader.
"""

from bench.sweep import Sweep

sweep = Sweep.of(
    "raft",
    {"election_timeout_s": ["50ms..100ms", "250ms..500ms", "500ms..1s"]},
    arrival="constant",
    duration="3s",
    latency="lognormal(5ms,0.5)",
    fault=["pause leader at 300ms for 120ms", "crash leader at 1s"],
    show="needless_elections",
    decide=True,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
