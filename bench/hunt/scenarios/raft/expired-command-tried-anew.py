"""raft [expired-command-tried-anew] fails linearizable: key 0: c3's compare-and-set 5 to 7 that found 3 (26.0 to 51.0 ms) saw a value that nobody wrote

5 faults, 42 operations, 3 clients, 3 nodes, 0.4 s shrunk to 0 faults, 3 operations, 95 steps.

See it with: python expired-command-tried-anew.py, or bench run expired-command-tried-anew.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="linearizable",
    mutant="expired-command-tried-anew",
    nodes=3,
    clients=3,
    params={"pre_vote": "false", "election_timeout_s": "0.05..0.06", "max_sessions": "2"},
    seed=148,
    steps="""
         1  boot n1
         2  boot n2
         3  boot n3
         4  boot c3
         5  timer n2 election clock 53.022274ms
         6  sync n2 #5
         7  deliver n2>n3 RequestVote #6
         8  sync n3 #7
         9  deliver n3>n2 Vote #8
        10  deliver n2>n1 AppendEntries #9
        11  deliver n2>n3 AppendEntries #9
        12  sync n3 #11
        13  deliver n3>n2 Appended #12
        14  sync n1 #10
        15  deliver n1>n2 Appended #14
        16  request c3 cas k0 nil->3
        17  deliver c3>n2 OpenSession #16
        18  end n2
        19  deliver n2>n1 AppendEntries #18
        20  deliver n2>n3 AppendEntries #18
        21  sync n2 #17
        22  sync n1 #19
        23  deliver n1>n2 Appended #22
        24  deliver n2>c3 Opened #23
        25  deliver c3>n2 ClientRequest #24
        26  request c3 cas k0 5->7
        27  deliver c3>n2 OpenSession #26
        28  end n2
        29  deliver n2>n1 AppendEntries #28
        30  deliver n2>n3 AppendEntries #28
        31  sync n1 #29
        32  deliver n1>n2 Appended #31
        33  sync n3 #30
        34  sync n2 #27
        35  deliver n2>c3 Opened #34
        36  deliver c3>n2 ClientRequest #35
        37  end n2
        38  deliver n2>n1 AppendEntries #37
        39  deliver n2>n3 AppendEntries #37
        40  sync n1 #38
        41  deliver n1>n2 Appended #40
        42  sync n3 #39
        43  deliver n3>n2 Appended #42
        44  request c3 cas k1 nil->8
        45  deliver c3>n2 OpenSession #44
        46  end n2
        47  deliver n2>n3 AppendEntries #46
        48  sync n3 #47
        49  deliver n3>n2 Appended #48
        50  sync n2 #36
        51  deliver n2>c3 Done #50
        52  sync n2 #45
        53  deliver n2>c3 Opened #52
        54  deliver c3>n2 ClientRequest #53
        55  end n2
        56  deliver n2>n3 AppendEntries #55
        57  sync n3 #56
        58  sync n2 #54
        59  deliver n3>n2 Appended #57
        60  deliver n2>c3 Done #59
        61  timer c3 retry clock 357.358465ms
        62  timer c3 retry clock 563.153408ms
        63  timer c3 retry clock 578.821753ms
        64  deliver n2>n1 AppendEntries #55
        65  deliver n1>n2 Appended #64
        66  deliver n2>n1 AppendEntries #65
        67  sync n1 #66
        68  deliver n1>n2 Appended #67
        69  timer c3 retry clock 610.361504ms
        70  deliver c3>n2 ClientRequest #63
        71  end n2
        72  deliver n2>n1 AppendEntries #71
        73  sync n2 #70
        74  sync n1 #72
        75  deliver n1>n2 Appended #74
        76  deliver n2>c3 Expired #75
        77  deliver n2>n3 AppendEntries #71
        78  timer c3 retry clock 2.293609403s
        79  timer c3 retry clock 2.309631646s
        80  deliver c3>n2 OpenSession #79
        81  end n2
        82  deliver n2>n3 AppendEntries #81
        83  sync n3 #82
        84  timer n2 heartbeat clock 2.3292424s
        85  sync n2 #80
        86  deliver n2>n3 AppendEntries #84
        87  deliver n3>n2 Appended #86
        88  deliver n2>c3 Opened #87
        89  deliver c3>n2 ClientRequest #88
        90  end n2
        91  deliver n2>n3 AppendEntries #90
        92  sync n3 #91
        93  deliver n3>n2 Appended #92
        94  sync n2 #89
        95  deliver n2>c3 Done #94
    """,
)

if __name__ == "__main__":
    scenario.main()
