"""abd [lost-disk-answers] fails linearizable: key 4: c1's read of nil (10.0 to 14.0 ms) is stale: c1's write of 60 (3.0 to 8.0 ms) had replaced that value and ended before it began

155 faults, 262 operations, 6 clients, 3 nodes, 4 s shrunk to 2 faults, 2 operations, 14 steps.

See it with: python lost-disk-answers.py, or bench run lost-disk-answers.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="abd",
    fails="linearizable",
    mutant="lost-disk-answers",
    nodes=1,
    clients=1,
    seed=198,
    steps="""
         1  boot n1
         2  boot c1
         3  request c1 write k4 60
         4  deliver c1>n1 Query #3
         5  deliver n1>c1 Newest #4
         6  deliver c1>n1 Store #5
         7  sync n1 #6
         8  deliver n1>c1 Stored #7
         9  crash n1
        10  request c1 read k4
        11  lose n1 corrupt
        12  boot n1
        13  deliver c1>n1 Query #10
        14  deliver n1>c1 Newest #13
    """,
)

if __name__ == "__main__":
    scenario.main()
