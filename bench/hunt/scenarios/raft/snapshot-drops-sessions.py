"""raft [snapshot-drops-sessions] fails snapshot_safety: n1's snapshot at 10 has other sessions than the 10 committed entries make

1 fault, 18 operations, 3 clients, 3 nodes, 0.27 s shrunk to 0 faults, 10 operations, 69 steps.

See it with: python snapshot-drops-sessions.py, or bench run snapshot-drops-sessions.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="snapshot_safety",
    mutant="snapshot-drops-sessions",
    nodes=3,
    clients=3,
    params={
        "reads": "lease",
        "sticky": "true",
        "pre_vote": "false",
        "membership_change": "single",
        "snapshot_entries": "5",
        "snapshot_trailing": "0",
        "snapshot_chunk": "150",
    },
    seed=11,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot c1 clock 0s
         5  boot c3 clock 0s
         6  timer n3 election clock 425.44102ms
         7  sync n3 #6 clock 430.03642ms
         8  deliver n3>n1 RequestVote #7 clock 440.594949ms
         9  sync n1 #8 clock 442.196651ms
        10  deliver n1>n3 Vote #9 clock 449.38861ms
        11  deliver n3>n2 AppendEntries #10 clock 463.879177ms
        12  deliver n3>n1 AppendEntries #10 clock 464.566436ms
        13  sync n1 #12 clock 537.471266ms
        14  request c3 cas k0 nil->1 clock 576.048765ms
        15  sync n2 #11 clock 588.358198ms
        16  deliver c3>n2 ClientRequest #14 clock 588.598312ms
        17  request c1 read k0 clock 593.752722ms
        18  deliver n2>c3 Refused #16 clock 599.883975ms
        19  deliver c1>n1 ClientRequest #17 clock 603.966522ms
        20  deliver c3>n3 ClientRequest #18 clock 611.2663ms
        21  deliver n1>c1 Refused #19 clock 611.518827ms
        22  request c3 cas k0 nil->2 clock 623.936587ms
        23  request c3 write k0 3 clock 632.186493ms
        24  deliver c3>n3 ClientRequest #22 clock 634.313632ms
        25  request c3 write k0 4 clock 638.294527ms
        26  deliver n2>n3 Appended #15 clock 647.609346ms
        27  deliver c3>n3 ClientRequest #25 clock 650.782818ms
        28  deliver c3>n3 ClientRequest #23 clock 652.26639ms
        29  end n3 clock 652.26639ms
        30  deliver n3>n2 AppendEntries #26 clock 654.079356ms
        31  deliver n3>n2 AppendEntries #29 clock 655.085445ms
        32  request c1 write k0 5 clock 655.499508ms
        33  deliver c1>n3 ClientRequest #32 clock 662.205858ms
        34  sync n2 #30 clock 669.042025ms
        35  timer n3 heartbeat clock 674.388611ms
        36  request c1 cas k1 nil->7 clock 692.086933ms
        37  deliver n2>n3 Appended #34 clock 696.16238ms
        38  sync n2 #31 clock 696.377575ms
        39  request c1 write k1 8 clock 698.098631ms
        40  deliver c1>n3 ClientRequest #36 clock 702.957839ms
        41  sync n3 #33 clock 704.504842ms
        42  deliver n2>n3 Appended #38 clock 705.998524ms
        43  timer n3 snapshot clock 706.537896ms
        44  deliver c1>n3 ClientRequest #39 clock 708.596196ms
        45  request c1 cas k1 nil->9 clock 714.182009ms
        46  deliver n3>n2 AppendEntries #42 clock 721.853237ms
        47  deliver n1>n3 Appended #13 clock 724.671575ms
        48  deliver n2>n3 Appended #46 clock 725.033989ms
        49  deliver c1>n3 ClientRequest #45 clock 725.128177ms
        50  deliver n3>n2 AppendEntries #48 clock 727.899154ms
        51  deliver n3>n1 InstallSnapshot #47 clock 732.919198ms
        52  sync n1 #51 clock 745.465345ms
        53  deliver n1>n3 Appended #52 clock 749.824092ms
        54  sync n2 #50 clock 753.445807ms
        55  deliver n2>n3 Appended #54 clock 757.016524ms
        56  deliver n3>n1 AppendEntries #53 clock 763.691908ms
        57  request c1 cas k0 5->10 clock 768.607206ms
        58  deliver n3>n2 AppendEntries #55 clock 774.098468ms
        59  deliver c1>n3 ClientRequest #57 clock 775.067425ms
        60  end n3 clock 775.067425ms
        61  sync n2 #58 clock 776.952037ms
        62  deliver n3>n2 AppendEntries #60 clock 780.786343ms
        63  sync n3 #59 clock 791.516092ms
        64  deliver n3>n1 AppendEntries #60 clock 805.346387ms
        65  sync n2 #62 clock 810.7444ms
        66  deliver n2>n3 Appended #65 clock 814.393532ms
        67  timer n3 heartbeat clock 824.43361ms
        68  deliver n3>n1 AppendEntries #67 clock 834.461614ms
        69  timer n1 snapshot clock 834.506608ms
    """,
)

if __name__ == "__main__":
    scenario.main()
