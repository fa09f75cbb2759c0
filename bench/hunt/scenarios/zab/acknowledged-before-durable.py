"""zab [acknowledged-before-durable] fails primary_integrity: n2 leads epoch 4 without number 1, delivered in 2

227 faults, 488 operations, 5 clients, 3 nodes, 4 s shrunk to 2 faults, 1 operation, 45 steps.

See it with: python acknowledged-before-durable.py, or bench run acknowledged-before-durable.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="zab",
    fails="primary_integrity",
    mutant="acknowledged-before-durable",
    nodes=3,
    clients=1,
    seed=99,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot c1
         5  deliver n3>n1 Looking #3
         6  deliver n3>n2 Looking #3
         7  timer n1 look
         8  deliver n1>n3 CEpoch #7
         9  timer n2 look
        10  deliver n2>n3 CEpoch #9
        11  sync n3 #8
        12  deliver n3>n1 NewEpoch #11
        13  deliver n3>n2 NewEpoch #11
        14  sync n2 #13
        15  deliver n2>n3 AckEpoch #14
        16  sync n3 #15
        17  deliver n3>n2 NewLeader #16
        18  sync n1 #12
        19  deliver n1>n3 AckEpoch #18
        20  deliver n3>n1 NewLeader #19
        21  sync n2 #17
        22  deliver n2>n3 Ack #21
        23  request c1 read k3
        24  timer c1 retry
        25  timer c1 retry
        26  deliver c1>n3 Submit #25
        27  end n3
        28  deliver n3>n1 Propose #27
        29  deliver n1>n3 Ack #28
        30  crash n1
        31  crash n2
        32  boot n2
        33  boot n1
        34  sync n3 #26
        35  deliver n2>n1 Looking #32
        36  timer n1 look
        37  deliver n1>n2 CEpoch #36
        38  sync n2 #37
        39  deliver n2>n1 NewEpoch #38
        40  sync n1 #39
        41  deliver n1>n2 AckEpoch #40
        42  sync n2 #41
        43  deliver n2>n1 NewLeader #42
        44  sync n1 #43
        45  deliver n1>n2 Ack #44
    """,
)

if __name__ == "__main__":
    scenario.main()
