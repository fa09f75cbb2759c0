"""paxos [accepted-before-durable] fails chosen_stays: n2 voted for another value for slot 2 than was chosen, in ballot 2 of n2

14 faults, 235 operations, 4 clients, 4 nodes, 2.17 s shrunk to 2 faults, 2 operations, 48 steps.

See it with: python accepted-before-durable.py, or bench run accepted-before-durable.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="paxos",
    fails="chosen_stays",
    mutant="accepted-before-durable",
    nodes=4,
    clients=1,
    params={"phase2_quorum": "2", "window": "2"},
    seed=65,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot n4
         5  boot c1
         6  request c1 read k0
         7  timer c1 retry
         8  timer n2 election
         9  deliver n2>n4 Prepare #8
        10  deliver n2>n3 Prepare #8
        11  sync n4 #9
        12  deliver n4>n2 Promise #11
        13  sync n3 #10
        14  deliver n3>n2 Promise #13
        15  deliver n2>n2 Prepare #14
        16  sync n2 #15
        17  deliver n2>n2 Promise #16
        18  deliver n2>n3 Accept #17
        19  sync n2 #17
        20  deliver n2>n2 Accepted #19
        21  deliver n3>n2 Accepted #18
        22  request c1 read k1
        23  timer c1 retry
        24  timer c1 retry
        25  timer c1 retry
        26  deliver c1>n2 Submit #25
        27  end n2
        28  deliver n2>n4 Accept #27
        29  deliver c1>n2 Submit #7
        30  end n2
        31  deliver n2>n1 Accept #30
        32  deliver n2>n3 Accept #27
        33  deliver n3>n2 Accepted #32
        34  deliver n4>n2 Accepted #28
        35  crash n2
        36  crash n4
        37  boot n2
        38  boot n4
        39  timer n2 election
        40  deliver n2>n4 Prepare #39
        41  sync n4 #40
        42  deliver n4>n2 Promise #41
        43  deliver n2>n1 Prepare #39
        44  sync n1 #43
        45  deliver n1>n2 Promise #44
        46  deliver n2>n2 Prepare #45
        47  sync n2 #46
        48  deliver n2>n2 Promise #47
    """,
)

if __name__ == "__main__":
    scenario.main()
