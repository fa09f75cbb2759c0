"""raft [snapshot-over-newer-log] fails leader_completeness: n3 became leader of term 2 without entry 2, which was committed in term 1

3 faults, 37 operations, 3 clients, 5 nodes, 0.414 s shrunk to 2 faults, 1 operation, 56 steps.

See it with: python snapshot-over-newer-log.py, or bench run snapshot-over-newer-log.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="leader_completeness",
    mutant="snapshot-over-newer-log",
    nodes=5,
    clients=1,
    params={
        "reads": "follower",
        "snapshot_entries": "1",
        "snapshot_trailing": "0",
        "membership_change": "single",
        "max_sessions": "8",
        "max_entries": "4",
    },
    seed=54,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot n4 clock 0s
         5  boot n5 clock 0s
         6  boot c1 clock 0s
         7  timer n1 election clock 152.988247ms
         8  deliver n1>n3 RequestVote #7 clock 160.662247ms
         9  deliver n1>n2 RequestVote #7 again clock 162.831958ms
        10  deliver n2>n1 Vote #9 clock 174.418356ms
        11  deliver n3>n1 Vote #8 clock 174.553445ms
        12  sync n1 #11 clock 174.68491ms
        13  deliver n1>n4 RequestVote #12 clock 182.876217ms
        14  sync n4 #13 clock 183.009322ms
        15  deliver n1>n3 RequestVote #12 clock 184.657306ms
        16  sync n3 #15 clock 184.957557ms
        17  deliver n3>n1 Vote #16 clock 196.240694ms
        18  deliver n4>n1 Vote #14 clock 201.207484ms
        19  deliver n1>n5 AppendEntries #18 clock 201.224995ms
        20  sync n5 #19 clock 201.546402ms
        21  deliver n1>n3 AppendEntries #18 clock 205.757499ms
        22  sync n3 #21 clock 206.117847ms
        23  deliver n1>n4 AppendEntries #18 clock 279.319169ms
        24  deliver n5>n1 Appended #20 clock 287.3147ms
        25  sync n1 #18 clock 288.563192ms
        26  deliver n3>n1 Appended #22 clock 292.18023ms
        27  sync n4 #23 clock 300.830086ms
        28  request c1 cas k3 nil->3 clock 313.927024ms
        29  deliver c1>n3 OpenSession #28 clock 321.884258ms
        30  timer n1 snapshot clock 333.641404ms
        31  deliver n3>c1 Refused #29 clock 341.374108ms
        32  timer n1 heartbeat clock 346.240696ms
        33  deliver n4>n1 Appended #27 clock 357.011457ms
        34  deliver c1>n1 OpenSession #31 clock 379.643834ms
        35  end n1 clock 379.643834ms
        36  deliver n1>n4 AppendEntries #35 clock 387.365725ms
        37  sync n1 #34 clock 387.604257ms
        38  deliver n1>n5 AppendEntries #35 clock 390.89325ms
        39  sync n5 #38 clock 394.507146ms
        40  sync n4 #36 clock 414.293916ms
        41  deliver n4>n1 Appended #40 clock 415.118207ms
        42  deliver n5>n1 Appended #39 clock 421.345712ms
        43  deliver n1>n4 InstallSnapshot #32 clock 421.942222ms
        44  sync n4 #43 clock 436.792208ms
        45  timer n3 election clock 586.697685ms
        46  deliver n3>n4 RequestVote #45 clock 594.462352ms
        47  deliver n3>n2 RequestVote #45 clock 599.221278ms
        48  deliver n2>n3 Vote #47 again clock 606.554888ms
        49  deliver n4>n3 Vote #46 clock 606.671291ms
        50  sync n3 #49 clock 607.268457ms
        51  deliver n3>n4 RequestVote #50 clock 612.187931ms
        52  sync n4 #51 clock 613.185165ms
        53  deliver n3>n2 RequestVote #50 clock 620.623878ms
        54  deliver n4>n3 Vote #52 clock 620.922522ms
        55  sync n2 #53 clock 621.472075ms
        56  deliver n2>n3 Vote #55 clock 625.956821ms
    """,
)

if __name__ == "__main__":
    scenario.main()
