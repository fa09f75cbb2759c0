"""paxos [successor-without-promises] fails chosen_stays: n3 voted for another value for slot 2 than was chosen, in ballot 2 of n3

2 faults, 2 operations, 41 steps shrunk to 2 faults, 2 operations, 41 steps.

See it with: python successor-without-promises.py, or bench run successor-without-promises.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="paxos",
    fails="chosen_stays",
    mutant="successor-without-promises",
    nodes=3,
    clients=1,
    params={"phase2_quorum": "2", "window": "4"},
    seed=631,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot c1
         5  request c1 read k0
         6  request c1 read k0
         7  crash n2
         8  boot n2
         9  timer n2 election
        10  deliver n2>n3 Prepare #9
        11  sync n3 #10
        12  deliver n3>n2 Promise #11
        13  deliver n2>n2 Prepare #12
        14  sync n2 #13
        15  deliver n2>n2 Promise #14
        16  deliver n2>n3 Accept #15
        17  admin n2 Drain {"type":"Drain"}
        18  sync n2 #15
        19  deliver n2>n2 Accepted #18
        20  timer c1 retry
        21  timer c1 retry
        22  timer c1 retry
        23  deliver c1>n2 Submit #20
        24  end n2
        25  timer c1 retry
        26  timer c1 retry
        27  timer c1 retry
        28  timer c1 retry
        29  deliver c1>n2 Submit #28
        30  end n2
        31  deliver n2>n1 Accept #24
        32  sync n3 #16
        33  deliver n2>n3 Accept #30
        34  deliver n2>n3 Succeed #17
        35  sync n1 #31
        36  deliver n1>n2 Accepted #35
        37  deliver n3>n2 Accepted #32
        38  sync n2 #24
        39  deliver n2>n2 Accepted #38
        40  sync n3 #34
        41  deliver n3>n3 Promise #40
    """,
)

if __name__ == "__main__":
    scenario.main()
