"""paxos [accepted-before-durable] fails chosen_stays: n3 voted for another value for slot 1 than was chosen, in ballot 2 of n3

215 faults, 305 operations, 5 clients, 3 nodes, 3.38 s shrunk to 1 fault, 1 operation, 28 steps.

See it with: python accepted-before-durable.py, or bench run accepted-before-durable.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="paxos",
    fails="chosen_stays",
    mutant="accepted-before-durable",
    nodes=3,
    clients=1,
    params={
        "mode": "basic",
        "election_timeout_s": "0.03..0.06",
        "snapshot_slots": "1",
        "snapshot_trailing": "0",
        "window": "1",
    },
    seed=144,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot c1
         5  request c1 cas k0 7->20
         6  timer n1 election
         7  deliver n1>n1 Prepare #6
         8  deliver n1>n3 Prepare #6
         9  sync n1 #7
        10  deliver n1>n1 Promise #9
        11  sync n3 #8
        12  deliver n3>n1 Promise #11
        13  deliver n1>n3 Accept #12
        14  sync n1 #12
        15  deliver n1>n1 Accepted #14
        16  deliver n3>n1 Accepted #13
        17  crash n3
        18  boot n3
        19  timer c1 retry
        20  timer c1 retry
        21  deliver c1>n3 Submit #20
        22  end n3
        23  deliver n3>n3 Prepare #22
        24  sync n3 #23
        25  deliver n3>n3 Promise #24
        26  deliver n3>n2 Prepare #22
        27  sync n2 #26
        28  deliver n2>n3 Promise #27
    """,
)

if __name__ == "__main__":
    scenario.main()
