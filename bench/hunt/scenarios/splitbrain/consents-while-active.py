"""splitbrain [consents-while-active] fails one_acts: n2 acted after n1 had taken the duty

1 fault, 15 operations, 4 clients, 5 nodes, 0.407 s shrunk to 0 faults, 1 operation, 17 steps.

See it with: python consents-while-active.py, or bench run consents-while-active.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="splitbrain",
    fails="one_acts",
    mutant="consents-while-active",
    nodes=2,
    clients=1,
    params={"strategy": "keep-majority", "timeout_s": "0.12", "stable_s": "0.02", "drift_bound": "0.3"},
    seed=71,
    steps="""
         1  boot n1
         2  boot n2
         3  boot c1
         4  request c1 Act ["Act"]
         5  timer n2 stable clock 140ms
         6  timer n2 tick clock 150.000002ms
         7  timer n2 tick clock 200.000002ms
         8  timer n2 tick clock 250.000003ms
         9  timer n2 tick clock 300.000004ms
        10  timer n2 tick clock 350.000004ms
        11  deliver n2>n1 Claim #10
        12  deliver n1>n2 Consent #11
        13  timer n1 stable clock 353.106358ms
        14  timer n1 tick clock 400.000002ms
        15  deliver n1>n2 Claim #14
        16  deliver n2>n1 Consent #15
        17  deliver c1>n2 Do #4
    """,
)

if __name__ == "__main__":
    scenario.main()
