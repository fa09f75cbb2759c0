"""raft [expired-command-executed] fails linearizable: key 4: c2's compare-and-set nil to 6 that found 6 (35.0 to 66.0 ms) saw a value that nobody wrote

21 faults, 44 operations, 3 clients, 3 nodes, 0.4 s shrunk to 0 faults, 3 operations, 66 steps.

See it with: python expired-command-executed.24.py, or bench run expired-command-executed.24.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="linearizable",
    mutant="expired-command-executed",
    nodes=3,
    clients=2,
    params={"pre_vote": "false", "election_timeout_s": "0.05..0.06", "max_sessions": "1"},
    seed=24,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot c1
         5  boot c2
         6  timer n1 election
         7  sync n1 #6
         8  deliver n1>n2 RequestVote #7
         9  sync n2 #8
        10  deliver n2>n1 Vote #9
        11  deliver n1>n2 AppendEntries #10
        12  deliver n1>n3 AppendEntries #10
        13  sync n2 #11
        14  sync n3 #12
        15  deliver n3>n1 Appended #14
        16  request c2 write k0 1
        17  deliver c2>n2 OpenSession #16
        18  deliver n2>c2 Refused #17
        19  deliver c2>n1 OpenSession #18
        20  end n1
        21  deliver n1>n3 AppendEntries #20
        22  sync n1 #19
        23  sync n3 #21
        24  deliver n3>n1 Appended #23
        25  deliver n1>c2 Opened #24
        26  deliver c2>n1 ClientRequest #25
        27  end n1
        28  deliver n1>n3 AppendEntries #27
        29  sync n1 #26
        30  deliver n2>n1 Appended #13
        31  deliver n1>n2 AppendEntries #30
        32  sync n3 #28
        33  deliver n3>n1 Appended #32
        34  deliver n1>c2 Done #33
        35  request c2 cas k4 nil->6
        36  deliver c2>n1 ClientRequest #35
        37  end n1
        38  deliver n1>n2 AppendEntries #37
        39  deliver n1>n3 AppendEntries #37
        40  request c1 write k3 10
        41  timer c2 retry
        42  timer c1 retry
        43  timer n3 election
        44  sync n3 #43
        45  deliver n3>n1 RequestVote #44
        46  sync n1 #45
        47  deliver n1>n3 Vote #46
        48  timer c2 retry
        49  deliver n3>n2 AppendEntries #47
        50  timer c1 retry
        51  sync n2 #49
        52  deliver c1>n3 OpenSession #40
        53  deliver c1>n2 OpenSession #50
        54  deliver n2>n3 Appended #51
        55  deliver n2>c1 Refused #53
        56  deliver c1>n3 OpenSession #55
        57  deliver n3>n2 AppendEntries #54
        58  deliver c2>n3 ClientRequest #48
        59  end n3
        60  deliver n3>n2 AppendEntries #59
        61  sync n2 #57
        62  deliver n2>n3 Appended #61
        63  sync n3 #58
        64  sync n2 #60
        65  deliver n2>n3 Appended #64
        66  deliver n3>c2 Done #65
    """,
)

if __name__ == "__main__":
    scenario.main()
