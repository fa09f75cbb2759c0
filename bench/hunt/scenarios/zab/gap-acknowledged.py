"""zab [gap-acknowledged] fails primary_integrity: n1 leads epoch 3 without number 2, delivered in 2

10 faults, 140 operations, 4 clients, 5 nodes, 1.39 s shrunk to 1 fault, 2 operations, 54 steps.

See it with: python gap-acknowledged.py, or bench run gap-acknowledged.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="zab",
    fails="primary_integrity",
    mutant="gap-acknowledged",
    nodes=3,
    clients=1,
    params={"snapshot_entries": "1", "snapshot_trailing": "5", "page_bytes": "1000", "max_sessions": "3"},
    seed=22,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot c1 clock 0s
         5  request c1 write k3 43 clock 880.644637ms
         6  deliver n3>n1 Looking #3 clock 891.831439ms
         7  deliver n3>n2 Looking #3 clock 891.949432ms
         8  timer n1 look clock 917.854771ms
         9  deliver n1>n3 CEpoch #8 clock 920.974848ms
        10  timer n2 look clock 931.130677ms
        11  deliver n2>n3 CEpoch #10 clock 934.339277ms
        12  sync n3 #9 clock 934.427819ms
        13  deliver n3>n2 NewEpoch #12 clock 936.365698ms
        14  sync n2 #13 clock 936.512721ms
        15  deliver n2>n3 AckEpoch #14 clock 940.375933ms
        16  sync n3 #15 clock 940.582661ms
        17  deliver n3>n1 NewEpoch #12 clock 942.337868ms
        18  sync n1 #17 clock 942.423141ms
        19  timer c1 retry clock 0s
        20  timer c1 retry clock 0s
        21  deliver n1>n3 AckEpoch #18 clock 947.586633ms
        22  deliver n3>n1 NewLeader #21 clock 950.330461ms
        23  sync n1 #22 clock 950.377819ms
        24  deliver n1>n3 Ack #23 clock 952.230882ms
        25  timer c1 retry clock 0s
        26  request c1 write k2 54 clock 1.062486077s
        27  deliver n3>n2 NewLeader #16 clock 1.08767704s
        28  sync n2 #27 clock 1.088665756s
        29  timer c1 retry clock 0s
        30  timer c1 retry clock 0s
        31  timer c1 retry clock 0s
        32  deliver c1>n3 Submit #31 clock 1.128022859s
        33  end n3 clock 1.128022859s
        34  deliver c1>n3 Submit #25 clock 1.141405766s
        35  end n3 clock 1.141405766s
        36  sync n3 #34 clock 1.145831906s
        37  deliver n3>n1 Propose #33 clock 1.192426633s
        38  deliver n3>n2 Propose #35 clock 1.204555965s
        39  deliver n2>n3 Ack #38 clock 1.229405198s
        40  sync n1 #37 clock 1.245192232s
        41  crash n3 clock 1.34463s
        42  boot n3 clock 1.370726229s
        43  deliver n3>n1 Looking #42 clock 1.375940473s
        44  deliver n1>n2 Looking #43 clock 1.381851846s
        45  timer n2 look clock 1.410910131s
        46  deliver n2>n1 CEpoch #45 clock 1.418844547s
        47  sync n1 #46 clock 0s
        48  deliver n1>n2 NewEpoch #47 clock 1.430078509s
        49  sync n2 #48 clock 1.43013734s
        50  deliver n2>n1 AckEpoch #49 clock 1.434563646s
        51  sync n1 #50 clock 1.434678175s
        52  deliver n1>n2 NewLeader #51 clock 1.444184842s
        53  sync n2 #52 clock 1.444271467s
        54  deliver n2>n1 Ack #53 clock 1.449185671s
    """,
)

if __name__ == "__main__":
    scenario.main()
