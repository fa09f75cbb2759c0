"""abd [acknowledged-before-durable] fails linearizable: key 1: c1's read of nil (10.0 to 12.0 ms) is stale: c1's write of 101 (3.0 to 7.0 ms) had replaced that value and ended before it began

341 faults, 300 operations, 3 clients, 4 nodes, 4 s shrunk to 1 fault, 2 operations, 12 steps.

See it with: python acknowledged-before-durable.py, or bench run acknowledged-before-durable.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="abd",
    fails="linearizable",
    mutant="acknowledged-before-durable",
    nodes=1,
    clients=1,
    params={"fast_reads": "false", "operation_timeout_s": "0.3"},
    seed=95,
    steps="""
         1  boot n1
         2  boot c1
         3  request c1 write k1 101
         4  deliver c1>n1 Query #3
         5  deliver n1>c1 Newest #4
         6  deliver c1>n1 Store #5
         7  deliver n1>c1 Stored #6
         8  crash n1
         9  boot n1
        10  request c1 read k1
        11  deliver c1>n1 Query #10
        12  deliver n1>c1 Newest #11
    """,
)

if __name__ == "__main__":
    scenario.main()
