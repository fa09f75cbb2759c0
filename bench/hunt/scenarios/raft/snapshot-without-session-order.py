"""raft [snapshot-without-session-order] fails session_agreement: after 5 entries n1 remembers 3 sessions from 2 to 5, n2 3 from 3 to 5

0 faults, 10 operations, 3 clients, 4 nodes, 0.0957 s shrunk to 0 faults, 4 operations, 40 steps.

See it with: python snapshot-without-session-order.py, or bench run snapshot-without-session-order.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="session_agreement",
    mutant="snapshot-without-session-order",
    nodes=3,
    clients=1,
    params={
        "snapshot_entries": "5",
        "snapshot_trailing": "0",
        "max_entries": "4",
        "reads": "lease",
        "max_sessions": "5",
        "snapshot_chunk": "150",
    },
    seed=3,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot c1 clock 0s
         5  timer n2 election clock 175.331151ms
         6  deliver n2>n3 RequestVote #5 clock 175.553763ms
         7  deliver n3>n2 Vote #6 clock 177.224214ms
         8  sync n2 #7 clock 177.519248ms
         9  deliver n2>n3 RequestVote #8 clock 180.499247ms
        10  sync n3 #9 clock 180.794302ms
        11  deliver n3>n2 Vote #10 clock 181.123362ms
        12  deliver n2>n1 AppendEntries #11 clock 181.49584ms
        13  sync n1 #12 clock 181.790887ms
        14  deliver n2>n3 AppendEntries #11 clock 184.122478ms
        15  sync n3 #14 clock 184.417533ms
        16  deliver n3>n2 Appended #15 clock 186.962204ms
        17  request c1 read k1 clock 192.120498ms
        18  deliver c1>n3 ClientRequest #17 clock 192.610066ms
        19  deliver n3>c1 Refused #18 clock 194.113186ms
        20  request c1 cas k1 3->4 clock 276.004576ms
        21  request c1 cas k2 2->5 clock 276.235508ms
        22  deliver c1>n2 OpenSession #21 clock 276.552215ms
        23  deliver c1>n2 OpenSession #20 clock 276.80333ms
        24  end n2 clock 276.80333ms
        25  deliver n2>n3 AppendEntries #24 clock 276.825316ms
        26  sync n3 #25 clock 277.12037ms
        27  sync n2 #23 clock 277.142282ms
        28  deliver n3>n2 Appended #26 clock 277.217284ms
        29  deliver n2>c1 Opened #28 clock 280.752939ms
        30  request c1 write k3 6 clock 282.352264ms
        31  deliver c1>n2 ClientRequest #29 clock 282.912338ms
        32  deliver c1>n2 OpenSession #30 clock 283.490668ms
        33  end n2 clock 283.490668ms
        34  deliver n2>n3 AppendEntries #33 clock 283.671557ms
        35  sync n2 #32 clock 283.830707ms
        36  sync n3 #34 clock 283.966611ms
        37  deliver n3>n2 Appended #36 clock 284.008492ms
        38  timer n2 snapshot clock 285.014366ms
        39  deliver n1>n2 Appended #13 clock 285.688527ms
        40  deliver n2>n1 InstallSnapshot #39 clock 285.74875ms
    """,
)

if __name__ == "__main__":
    scenario.main()
