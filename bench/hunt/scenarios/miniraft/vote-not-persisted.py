"""miniraft [vote-not-persisted] fails election_safety: n3 and n1 were both leader in term 1

147 faults, 383 operations, 6 clients, 5 nodes, 3.6 s shrunk to 1 fault, 0 operations, 15 steps.

See it with: python vote-not-persisted.py, or bench run vote-not-persisted.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="miniraft",
    fails="election_safety",
    mutant="vote-not-persisted",
    nodes=3,
    clients=1,
    seed=60,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  timer n3 election
         5  sync n3 #4
         6  timer n1 election
         7  sync n1 #6
         8  deliver n1>n2 RequestVote #7
         9  sync n2 #8
        10  crash n2
        11  boot n2
        12  deliver n3>n2 RequestVote #5
        13  sync n2 #12
        14  deliver n2>n3 Vote #13
        15  deliver n2>n1 Vote #9
    """,
)

if __name__ == "__main__":
    scenario.main()
