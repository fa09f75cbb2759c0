"""zab [old-epoch-led-again] fails primary_order: n5 delivered (4, 1) after (4, 1)

0 faults, 2 operations, 91 steps shrunk to 0 faults, 2 operations, 91 steps.

See it with: python old-epoch-led-again.py, or bench run old-epoch-led-again.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="zab",
    fails="primary_order",
    mutant="old-epoch-led-again",
    nodes=5,
    clients=1,
    params={"timeout_s": "0.05..0.06"},
    seed=61,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot n4 clock 0s
         5  boot n5 clock 0s
         6  boot c1 clock 0s
         7  deliver n5>n4 Looking #5 clock 302.362us
         8  deliver n3>n1 Looking #3 clock 698.041us
         9  deliver n5>n1 Looking #5 clock 743.048us
        10  deliver n5>n2 Looking #5 clock 780.875us
        11  deliver n2>n3 Looking #2 clock 1.488338ms
        12  deliver n5>n3 Looking #5 clock 1.666854ms
        13  deliver n2>n4 Looking #2 clock 2.303338ms
        14  deliver n4>n2 Looking #4 clock 4.680471ms
        15  timer n4 look clock 8.988737ms
        16  deliver n4>n5 CEpoch #15 clock 9.786536ms
        17  timer n3 look clock 9.813419ms
        18  timer n1 look clock 14.355711ms
        19  deliver n1>n5 CEpoch #18 clock 14.608544ms
        20  sync n5 #19 clock 14.659092ms
        21  deliver n3>n5 CEpoch #17 clock 15.480133ms
        22  timer n2 look clock 15.713869ms
        23  deliver n5>n3 NewEpoch #21 clock 15.716348ms
        24  sync n3 #23 clock 15.765469ms
        25  deliver n3>n5 AckEpoch #24 clock 15.807351ms
        26  deliver n2>n5 CEpoch #22 clock 16.681076ms
        27  deliver n5>n4 NewEpoch #20 clock 17.195802ms
        28  sync n4 #27 clock 17.254615ms
        29  deliver n5>n1 NewEpoch #20 clock 17.559373ms
        30  deliver n5>n2 NewEpoch #26 clock 17.630264ms
        31  sync n1 #29 clock 17.64627ms
        32  sync n2 #30 clock 17.737223ms
        33  deliver n1>n5 AckEpoch #31 clock 17.878735ms
        34  deliver n4>n5 AckEpoch #28 clock 17.92373ms
        35  sync n5 #33 clock 17.934936ms
        36  deliver n2>n5 AckEpoch #32 clock 18.013719ms
        37  deliver n5>n3 NewLeader #35 clock 18.424048ms
        38  sync n3 #37 clock 18.503968ms
        39  deliver n5>n2 NewLeader #36 clock 18.755004ms
        40  sync n2 #39 clock 18.821857ms
        41  deliver n2>n5 Ack #40 clock 18.940216ms
        42  deliver n5>n4 NewLeader #35 clock 19.04629ms
        43  sync n4 #42 clock 19.122558ms
        44  deliver n5>n1 NewLeader #35 clock 20.075574ms
        45  sync n1 #44 clock 20.12246ms
        46  deliver n1>n5 Ack #45 clock 669.417756ms
        47  timer n2 leader clock 714.427552ms
        48  request c1 read k0 clock 732.427316ms
        49  deliver n2>n3 Looking #47 clock 758.244555ms
        50  deliver n3>n1 Looking #49 clock 758.649106ms
        51  deliver n2>n4 Looking #47 clock 758.908995ms
        52  deliver n4>n1 Looking #51 clock 759.280893ms
        53  deliver n4>n2 Looking #51 clock 759.386874ms
        54  deliver n1>n2 Looking #50 clock 764.325452ms
        55  timer n2 look clock 769.76022ms
        56  deliver n2>n4 CEpoch #55 clock 769.662369ms
        57  timer n1 look clock 771.655144ms
        58  deliver n1>n4 CEpoch #57 clock 772.805127ms
        59  deliver n5>n3 Ping #46 clock 803.178129ms
        60  sync n4 #58 clock 812.926292ms
        61  timer c1 retry clock 0s
        62  timer c1 retry clock 0s
        63  request c1 read k1 clock 865.803164ms
        64  timer c1 retry clock 0s
        65  deliver c1>n5 Submit #64 clock 867.241332ms
        66  end n5 clock 867.241332ms
        67  deliver n5>n2 Propose #66 clock 867.842078ms
        68  deliver n5>n3 Propose #66 clock 874.114495ms
        69  deliver n5>n1 Propose #66 clock 907.96336ms
        70  timer n4 leader clock 912.53979ms
        71  deliver n5>n4 Ping #46 clock 912.53979ms
        72  deliver n4>n5 CEpoch #71 clock 913.734803ms
        73  deliver n4>n5 Looking #70 clock 915.61548ms
        74  deliver n2>n5 Looking #47 clock 916.527197ms
        75  timer c1 retry clock 0s
        76  timer n5 look clock 925.987616ms
        77  sync n1 #69 clock 949.057725ms
        78  deliver n1>n5 Ack #77 clock 949.166006ms
        79  timer c1 retry clock 0s
        80  timer c1 retry clock 0s
        81  timer c1 retry clock 0s
        82  timer c1 retry clock 950.438008ms
        83  deliver c1>n5 Submit #82 clock 950.439008ms
        84  end n5 clock 950.439008ms
        85  sync n5 #83 clock 950.55108ms
        86  deliver n5>n3 Propose #84 clock 950.991569ms
        87  deliver n5>n2 Propose #84 clock 951.22156ms
        88  sync n3 #86 clock 0s
        89  deliver n3>n5 Ack #88.2 clock 951.632922ms
        90  sync n2 #87 clock 0s
        91  deliver n2>n5 Ack #90.2 clock 952.262994ms
    """,
)

if __name__ == "__main__":
    scenario.main()
