"""threephase fails one_decision_if_synchronous: n2 aborted n1.1000000001, which n1 committed

Nobody crashes: what tells n2 that all have voted yes is late. No shorter way leads there.

See it with: python one-late-message.py, or bench run one-late-message.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="threephase",
    fails="one_decision_if_synchronous",
    nodes=2,
    clients=1,
    params={"synchronous": "true", "coordinator": "n1"},
    seed=None,
    steps="""
         1  boot n1
         2  boot n2
         3  boot c1
         4  request c1 Transaction ["Transaction",[["append","k0",1],["append","k1",1]]]
         5  deliver c1>n1 Ask #4
         6  sync n1 #5
         7  deliver n1>n1 Work #6
         8  deliver n1>n2 Work #6
         9  sync n1 #7
        10  deliver n1>n1 Vote #9
        11  sync n2 #8
        12  deliver n2>n1 Vote #11
        13  timer n1 ('', 'vote', 'n1.1000000001')
        14  timer n2 ('', 'doubt', 'n1.1000000001')
    """,
)

if __name__ == "__main__":
    scenario.main()
