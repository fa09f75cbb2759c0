"""raft [follower-read-joins-late] fails linearizable: key 0: c3's read of nil (47.0 to 52.0 ms) is stale: c1's write of 16 (26.0 to 46.0 ms) had replaced that value and ended before it began

2 faults, 31 operations, 5 clients, 3 nodes, 0.4 s shrunk to 0 faults, 5 operations, 52 steps.

See it with: python follower-read-joins-late.py, or bench run follower-read-joins-late.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="linearizable",
    mutant="follower-read-joins-late",
    nodes=3,
    clients=3,
    params={
        "pre_vote": "false",
        "election_timeout_s": "0.05..0.06",
        "max_sessions": "2",
        "reads": "follower",
    },
    seed=530,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot c1
         5  boot c3
         6  timer n2 election
         7  sync n2 #6
         8  deliver n2>n3 RequestVote #7
         9  sync n3 #8
        10  deliver n3>n2 Vote #9
        11  sync n2 #10
        12  deliver n2>n1 AppendEntries #10
        13  deliver n2>n3 AppendEntries #10
        14  sync n3 #13
        15  sync n1 #12
        16  request c1 cas k1 nil->3
        17  deliver c1>n3 OpenSession #16
        18  deliver n3>c1 Refused #17
        19  request c3 read k1
        20  deliver c3>n2 ClientRequest #19
        21  end n2
        22  deliver n2>n3 AppendEntries #21
        23  deliver n1>n2 Appended #15
        24  deliver n3>n2 Appended #22
        25  deliver n2>c3 Done #24
        26  request c1 write k0 16
        27  request c3 read k1
        28  deliver c1>n2 OpenSession #26
        29  end n2
        30  sync n2 #28
        31  deliver c3>n3 ClientRequest #27
        32  end n3
        33  deliver n2>n1 AppendEntries #29
        34  deliver n2>n3 AppendEntries #29
        35  sync n3 #34
        36  deliver n3>n2 ReadIndex #32
        37  deliver n3>n2 Appended #35
        38  deliver n2>c1 Opened #37
        39  deliver c1>n2 ClientRequest #38
        40  end n2
        41  deliver n2>n1 AppendEntries #40
        42  sync n1 #41
        43  sync n2 #39
        44  deliver n1>n2 Appended #42
        45  deliver n1>n2 Appended #42.2
        46  deliver n2>c1 Done #45
        47  request c3 read k0
        48  deliver c3>n3 ClientRequest #47
        49  deliver n2>n3 ReadAt #45
        50  deliver n2>n3 AppendEntries #40
        51  sync n3 #50
        52  deliver n3>c3 Done #51.2
    """,
)

if __name__ == "__main__":
    scenario.main()
