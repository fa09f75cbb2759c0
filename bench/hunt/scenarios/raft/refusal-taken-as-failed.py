"""raft [refusal-taken-as-failed] fails linearizable: key 1: c3's read of 27 (45.0 to 58.0 ms) saw a value that only c3's write of 27 (21.0 to 47.0 ms) could have written, which was told it failed

46 faults, 60 operations, 5 clients, 4 nodes, 1 s shrunk to 1 fault, 2 operations, 58 steps.

See it with: python refusal-taken-as-failed.25.py, or bench run refusal-taken-as-failed.25.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="linearizable",
    mutant="refusal-taken-as-failed",
    nodes=4,
    clients=3,
    params={
        "pre_vote": "false",
        "election_timeout_s": "0.05..0.06",
        "max_sessions": "2",
        "operation_timeout_s": "0.3",
    },
    seed=25,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot n4 clock 0s
         5  boot c3 clock 0s
         6  timer n2 election clock 51.668482ms
         7  sync n2 #6 clock 55.713488ms
         8  deliver n2>n1 RequestVote #7 clock 55.911762ms
         9  deliver n2>n4 RequestVote #7 clock 56.010743ms
        10  sync n1 #8 clock 59.956927ms
        11  sync n4 #9 clock 60.055208ms
        12  deliver n1>n2 Vote #10 clock 60.262524ms
        13  deliver n4>n2 Vote #11 clock 60.441486ms
        14  deliver n2>n3 AppendEntries #13 clock 60.940438ms
        15  sync n3 #14 clock 64.985995ms
        16  deliver n3>n2 Appended #15 clock 86.614753ms
        17  deliver n2>n4 AppendEntries #13 clock 178.926611ms
        18  sync n4 #17 clock 182.971076ms
        19  deliver n4>n2 Appended #18 clock 187.13956ms
        20  disconnect c3 n1 clock 692.457807ms
        21  request c3 write k1 27 clock 718.100876ms
        22  deliver c3>n2 OpenSession #21 clock 718.798137ms
        23  end n2 clock 718.798137ms
        24  deliver n2>n3 AppendEntries #23 clock 719.38994ms
        25  deliver n2>n4 AppendEntries #23 clock 719.254472ms
        26  sync n4 #25 clock 724.252519ms
        27  deliver n4>n2 Appended #26 clock 724.619781ms
        28  sync n3 #24 clock 724.979998ms
        29  deliver n3>n2 Appended #28 clock 725.184034ms
        30  sync n2 #22 clock 729.092985ms
        31  deliver n2>c3 Opened #30 clock 729.225011ms
        32  deliver c3>n2 ClientRequest #31 clock 729.646935ms
        33  end n2 clock 729.646935ms
        34  deliver n2>n4 AppendEntries #33 clock 729.896132ms
        35  deliver n2>n3 AppendEntries #33 clock 730.557514ms
        36  disconnect c3 n2 clock 733.331775ms
        37  sync n3 #35 clock 734.603071ms
        38  sync n4 #34 clock 736.250932ms
        39  timer c3 retry clock 738.597772ms
        40  deliver c3>n3 ClientRequest #39 clock 813.472927ms
        41  disconnect c3 n2 clock 829.267617ms
        42  deliver n3>c3 Refused #40 clock 831.364038ms
        43  disconnect c3 n4 clock 838.045836ms
        44  deliver n3>c3 Refused #40 again clock 867.082813ms
        45  request c3 read k1 clock 1.026100013s
        46  sync n2 #32 clock 1.174054347s
        47  timer c3 retry clock 1.179429787s
        48  timer c3 retry clock 1.181261929s
        49  deliver c3>n4 ClientRequest #48 clock 1.181901686s
        50  deliver n4>c3 Refused #49 clock 1.183181631s
        51  deliver n3>n2 Appended #37 clock 1.183478507s
        52  deliver c3>n2 ClientRequest #50 clock 1.183741604s
        53  end n2 clock 1.183741604s
        54  deliver n2>n1 AppendEntries #53 clock 1.184219051s
        55  deliver n2>n4 AppendEntries #53 clock 1.184159165s
        56  deliver n4>n2 Appended #55 clock 1.184652011s
        57  deliver n1>n2 Appended #54 clock 1.184893729s
        58  deliver n2>c3 Done #57 clock 1.188391877s
    """,
)

if __name__ == "__main__":
    scenario.main()
