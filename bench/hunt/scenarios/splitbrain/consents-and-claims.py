"""splitbrain [consents-and-claims] fails one_acts: n2 acted after n1 had taken the duty

13 faults, 122 operations, 5 clients, 3 nodes, 0.922 s shrunk to 0 faults, 1 operation, 18 steps.

See it with: python consents-and-claims.py, or bench run consents-and-claims.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="splitbrain",
    fails="one_acts",
    mutant="consents-and-claims",
    nodes=3,
    clients=5,
    params={"strategy": "keep-majority"},
    seed=106,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot c5
         5  timer n2 stable clock 500ms
         6  timer n2 tick clock 1.200050806s
         7  deliver n2>n1 Claim #6
         8  deliver n1>n2 Consent #7
         9  request c5 Act ["Act"]
        10  timer n1 stable clock 1.399387593s
        11  timer n1 tick clock 1.449432595s
        12  deliver n1>n3 Claim #11
        13  deliver n3>n1 Consent #12
        14  deliver n1>n2 Claim #11
        15  deliver n2>n3 Claim #6
        16  deliver n3>n2 Consent #15
        17  deliver n2>n1 Consent #14
        18  deliver c5>n2 Do #9
    """,
)

if __name__ == "__main__":
    scenario.main()
