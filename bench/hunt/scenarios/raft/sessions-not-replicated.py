"""raft [sessions-not-replicated] fails snapshot_safety: n3's snapshot at 2 has other sessions than the 2 committed entries make

0 faults, 4 operations, 6 clients, 5 nodes, 0.0497 s shrunk to 0 faults, 2 operations, 43 steps.

See it with: python sessions-not-replicated.py, or bench run sessions-not-replicated.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="snapshot_safety",
    mutant="sessions-not-replicated",
    nodes=5,
    clients=1,
    params={"snapshot_entries": "1", "snapshot_trailing": "0", "max_entries": "4", "reads": "lease"},
    seed=1,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot n4 clock 0s
         5  boot n5 clock 0s
         6  boot c1 clock 0s
         7  timer n2 election clock 150.167393ms
         8  deliver n2>n3 RequestVote #7 clock 153.639915ms
         9  deliver n3>n2 Vote #8 clock 153.915765ms
        10  deliver n2>n4 RequestVote #7 clock 154.697107ms
        11  deliver n4>n2 Vote #10 clock 155.999806ms
        12  sync n2 #11 clock 160.044743ms
        13  deliver n2>n4 RequestVote #12 clock 161.205362ms
        14  deliver n2>n5 RequestVote #12 clock 164.902001ms
        15  sync n4 #13 clock 165.250306ms
        16  sync n5 #14 clock 168.947092ms
        17  deliver n4>n2 Vote #15 clock 170.024884ms
        18  deliver n5>n2 Vote #16 clock 171.247118ms
        19  deliver n2>n1 AppendEntries #18 clock 171.5212ms
        20  sync n1 #19 clock 175.566956ms
        21  deliver n2>n3 AppendEntries #18 clock 175.8756ms
        22  deliver n2>n5 AppendEntries #18 clock 176.276703ms
        23  sync n3 #21 clock 179.920027ms
        24  sync n5 #22 clock 180.321793ms
        25  deliver n3>n2 Appended #23 clock 181.392437ms
        26  deliver n1>n2 Appended #20 clock 188.178771ms
        27  request c1 write k1 2 clock 193.923322ms
        28  deliver c1>n5 ClientRequest #27 clock 195.813283ms
        29  deliver n5>c1 Refused #28 clock 198.769ms
        30  deliver c1>n2 ClientRequest #29 clock 200.620452ms
        31  end n2 clock 200.620452ms
        32  deliver n2>n3 AppendEntries #31 clock 200.802827ms
        33  deliver n2>n1 AppendEntries #31 clock 201.429667ms
        34  sync n1 #33 clock 205.475422ms
        35  sync n2 #30 clock 206.646414ms
        36  sync n3 #32 clock 208.846687ms
        37  deliver n3>n2 Appended #36 clock 209.296899ms
        38  deliver n1>n2 Appended #34 clock 211.474325ms
        39  request c1 write k1 4 clock 231.904641ms
        40  deliver c1>n2 ClientRequest #39 clock 234.134564ms
        41  end n2 clock 234.134564ms
        42  deliver n2>n3 AppendEntries #41 clock 234.632813ms
        43  timer n3 snapshot clock 234.677807ms
    """,
)

if __name__ == "__main__":
    scenario.main()
