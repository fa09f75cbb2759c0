"""raft [snapshots-mixed] fails no_handler_crash: n2: UnicodeDecodeError: 'utf-8' codec can't decode byte 0xb3 in position 14: invalid start byte (in restore:100)

17 faults, 414 operations, 3 clients, 3 nodes, 4 s shrunk to 1 fault, 13 operations, 2 clients, 3 nodes, 2.86 s.

See it with: python snapshots-mixed.py, or bench run snapshots-mixed.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="no_handler_crash",
    mutant="snapshots-mixed",
    nodes=3,
    clients=2,
    seed=9,
    duration="2.857472511s",
    faults=[
        "crash n2 at 5ms for 183ms",
    ],
    operations=[
        "c2 cas k1 9->16 at 10ms",
        "c2 write k0 18 at 25ms",
        "c2 cas k0 8->19 at 35ms",
        "c2 write k0 21 at 40ms",
        "c2 read k0 at 179ms",
        "c2 read k1 at 180ms",
        "c1 cas k1 11->35 at 180ms",
        "c2 read k1 at 263ms",
        "c1 cas k1 38->76 at 270ms",
        "c1 cas k1 38->77 at 275ms",
        "c1 cas k1 38->78 at 289ms",
        "c2 cas k1 38->82 at 294ms",
        "c1 cas k1 38->83 at 299ms",
    ],
    more={
        "liveness": 30000000000,
        "split": True,
        "workload": {"keys": 2},
        "network": {"latency": "12.5ms", "loss": 0.02},
    },
)

if __name__ == "__main__":
    scenario.main()
