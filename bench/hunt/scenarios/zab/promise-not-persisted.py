"""zab [promise-not-persisted] fails primary_integrity: n2 leads epoch 7 without number 1, delivered in 2

59 faults, 245 operations, 4 clients, 3 nodes, 3.3 s shrunk to 2 faults, 1 operation, 57 steps.

See it with: python promise-not-persisted.py, or bench run promise-not-persisted.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="zab",
    fails="primary_integrity",
    mutant="promise-not-persisted",
    nodes=3,
    clients=1,
    params={
        "snapshot_entries": "1",
        "snapshot_trailing": "1",
        "page_bytes": "1000",
        "max_sessions": "3",
        "timeout_s": "0.02..0.03",
        "max_early": "1",
    },
    seed=138,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot c1 clock 0s
         5  deliver n3>n2 Looking #3 clock 2.799341503s
         6  timer n2 look clock 2.800584931s
         7  deliver n2>n3 CEpoch #6 clock 2.801763305s
         8  sync n3 #7 clock 2.804973087s
         9  deliver n3>n2 NewEpoch #8 clock 2.808044981s
        10  sync n2 #9 clock 2.824608437s
        11  deliver n2>n3 AckEpoch #10 clock 2.827475004s
        12  sync n3 #11 clock 2.82968139s
        13  deliver n3>n2 NewLeader #12 clock 2.829973919s
        14  sync n2 #13 clock 2.831897224s
        15  deliver n2>n3 Ack #14 clock 2.833560443s
        16  deliver n3>n1 Ping #15 clock 2.837627713s
        17  deliver n1>n3 CEpoch #16 clock 2.842209452s
        18  deliver n3>n1 NewEpoch #17 clock 2.842120258s
        19  sync n1 #18 clock 2.845363414s
        20  deliver n1>n3 AckEpoch #19 clock 2.845684392s
        21  deliver n3>n1 NewLeader #20 clock 2.84602802s
        22  sync n1 #21 clock 2.851383796s
        23  deliver n1>n2 Looking #1 clock 3.157546445s
        24  deliver n2>n1 Looking #23 clock 3.158599652s
        25  timer n1 look clock 3.161560383s
        26  deliver n1>n2 CEpoch #25 clock 3.162166986s
        27  sync n2 #26 clock 3.163928731s
        28  deliver n2>n1 NewEpoch #27 clock 3.165516114s
        29  sync n1 #28 clock 3.167780141s
        30  crash n1 clock 3.167727137s
        31  request c1 cas k0 109->112 clock 3.168399124s
        32  boot n1 clock 3.167980143s
        33  deliver n1>n2 AckEpoch #29 clock 3.171154367s
        34  sync n2 #33 clock 3.172017676s
        35  timer n3 ping clock 3.193344546s
        36  timer c1 retry clock 0s
        37  deliver c1>n3 Submit #36 clock 3.193344546s
        38  end n3 clock 3.193344546s
        39  deliver n3>n1 Ping #35 clock 3.193605449s
        40  deliver n3>n1 Propose #38 clock 3.195498086s
        41  sync n3 #37 clock 3.196812159s
        42  sync n1 #40 clock 3.197702536s
        43  deliver n1>n3 Ack #42 clock 3.19994755s
        44  timer n2 leader clock 3.222166987s
        45  crash n3 clock 3.306411131s
        46  boot n3 clock 3.306969914s
        47  deliver n2>n3 Looking #44 clock 3.30991355s
        48  timer n3 look clock 3.311273482s
        49  deliver n3>n2 CEpoch #48 clock 3.311969898s
        50  sync n2 #49 clock 0s
        51  deliver n2>n3 NewEpoch #50 clock 3.313241957s
        52  sync n3 #51 clock 3.320759327s
        53  deliver n3>n2 AckEpoch #52 clock 3.321954559s
        54  sync n2 #53 clock 0s
        55  deliver n2>n3 NewLeader #54 clock 3.324687633s
        56  sync n3 #55 clock 3.330249633s
        57  deliver n3>n2 Ack #56 clock 3.330040023s
    """,
)

if __name__ == "__main__":
    scenario.main()
