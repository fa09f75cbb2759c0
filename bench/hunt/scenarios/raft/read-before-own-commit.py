"""raft [read-before-own-commit] fails linearizable: key 0: c3's read of nil (26.0 to 42.0 ms) is stale: c1's write of 3 (15.0 to 25.0 ms) had replaced that value and ended before it began

5 faults, 29 operations, 3 clients, 4 nodes, 0.4 s shrunk to 0 faults, 2 operations, 42 steps.

See it with: python read-before-own-commit.py, or bench run read-before-own-commit.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="linearizable",
    mutant="read-before-own-commit",
    nodes=4,
    clients=3,
    params={
        "pre_vote": "false",
        "max_entries": "2",
        "election_timeout_s": "0.08..0.16",
        "operation_timeout_s": "0.4",
    },
    seed=113,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot n4
         5  boot c1
         6  boot c3
         7  timer n2 election
         8  sync n2 #7
         9  deliver n2>n4 RequestVote #8
        10  deliver n2>n3 RequestVote #8
        11  sync n3 #10
        12  deliver n3>n2 Vote #11
        13  sync n4 #9
        14  deliver n4>n2 Vote #13
        15  request c1 write k0 3
        16  deliver c1>n2 ClientRequest #15
        17  sync n2 #16
        18  timer n2 heartbeat
        19  deliver n2>n1 AppendEntries #18
        20  deliver n2>n4 AppendEntries #18
        21  sync n1 #19
        22  deliver n1>n2 Appended #21
        23  sync n4 #20
        24  deliver n4>n2 Appended #23
        25  deliver n2>c1 Done #24
        26  request c3 read k0
        27  timer n1 election
        28  sync n1 #27
        29  deliver n1>n4 RequestVote #28
        30  sync n4 #29
        31  deliver n4>n1 Vote #30
        32  deliver n1>n3 RequestVote #28
        33  sync n3 #32
        34  deliver n3>n1 Vote #33
        35  sync n1 #34
        36  deliver c3>n1 ClientRequest #26
        37  end n1
        38  deliver n1>n4 AppendEntries #37
        39  deliver n1>n3 AppendEntries #37
        40  deliver n3>n1 Appended #39
        41  deliver n4>n1 Appended #38
        42  deliver n1>c3 Done #41
    """,
)

if __name__ == "__main__":
    scenario.main()
