"""zab [gap-acknowledged] fails primary_integrity: n3 leads epoch 2 without number 1, delivered in 1

57 faults, 242 operations, 4 clients, 5 nodes, 2.58 s shrunk to 0 faults, 2 operations, 47 steps.

See it with: python gap-acknowledged.py, or bench run gap-acknowledged.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="zab",
    fails="primary_integrity",
    mutant="gap-acknowledged",
    nodes=3,
    clients=1,
    seed=80,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot c1 clock 0s
         5  deliver n2>n1 Looking #2 clock 623.56813ms
         6  timer n1 look clock 667.188702ms
         7  deliver n1>n2 CEpoch #6 clock 669.972163ms
         8  sync n2 #7 clock 674.016899ms
         9  deliver n2>n1 NewEpoch #8 clock 679.138057ms
        10  request c1 read k1 clock 681.001352ms
        11  sync n1 #9 clock 683.183569ms
        12  deliver n1>n2 AckEpoch #11 clock 688.029983ms
        13  sync n2 #12 clock 692.07472ms
        14  deliver n2>n1 NewLeader #13 clock 695.7289ms
        15  sync n1 #14 clock 699.774412ms
        16  deliver n1>n2 Ack #15 clock 707.03798ms
        17  deliver n2>n3 Ping #16 clock 710.735967ms
        18  deliver n3>n2 CEpoch #17 clock 714.422929ms
        19  deliver n2>n3 NewEpoch #18 clock 721.595297ms
        20  sync n3 #19 clock 725.640155ms
        21  deliver n3>n2 AckEpoch #20 clock 730.907704ms
        22  deliver n2>n3 NewLeader #21 clock 732.957144ms
        23  timer c1 retry clock 0s
        24  timer c1 retry clock 0s
        25  deliver c1>n2 Submit #24 clock 735.197802ms
        26  end n2 clock 735.197802ms
        27  request c1 read k2 clock 841.493346ms
        28  timer c1 retry clock 0s
        29  timer c1 retry clock 0s
        30  deliver c1>n2 Submit #29 clock 852.462839ms
        31  end n2 clock 852.462839ms
        32  deliver n2>n3 Propose #31 clock 854.236736ms
        33  sync n2 #30 clock 856.567572ms
        34  sync n3 #22 clock 858.281595ms
        35  deliver n3>n2 Ack #34.2 clock 860.9834ms
        36  deliver n1>n3 Looking #1 clock 1.510279083s
        37  deliver n3>n1 Looking #36 clock 1.562892605s
        38  timer n1 look clock 1.581670716s
        39  deliver n1>n3 CEpoch #38 clock 1.586187915s
        40  sync n3 #39 clock 1.590232774s
        41  deliver n3>n1 NewEpoch #40 clock 1.593764387s
        42  sync n1 #41 clock 1.597809899s
        43  deliver n1>n3 AckEpoch #42 clock 1.600283654s
        44  sync n3 #43 clock 0s
        45  deliver n3>n1 NewLeader #44 clock 1.643729752s
        46  sync n1 #45 clock 1.647775264s
        47  deliver n1>n3 Ack #46 clock 1.65146959s
    """,
)

if __name__ == "__main__":
    scenario.main()
