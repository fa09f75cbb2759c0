"""raft [compaction-forgotten-on-disk] fails log_matching: entry 1 of term 1 is Command(session='c1.1ec15a7f18e31641', sequence=1, request=Cas(key='k2', expected=None, value=b'\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x02\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00')) after term 0 at n1, elsewhere Command(session='', sequence=0, request=None) after term 0

4 faults, 13 operations, 3 clients, 3 nodes, 0.25 s shrunk to 1 fault, 6 operations, 42 steps.

See it with: python compaction-forgotten-on-disk.py, or bench run compaction-forgotten-on-disk.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="log_matching",
    mutant="compaction-forgotten-on-disk",
    nodes=3,
    clients=1,
    params={
        "snapshot_entries": "5",
        "snapshot_trailing": "0",
        "max_entries": "4",
        "reads": "lease",
        "snapshot_chunk": "150",
    },
    seed=10,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot c1 clock 0s
         5  timer n2 election clock 171.681126ms
         6  deliver n2>n3 RequestVote #5 clock 181.205473ms
         7  deliver n3>n2 Vote #6 clock 189.978572ms
         8  sync n2 #7 clock 190.273552ms
         9  deliver n2>n1 RequestVote #8 clock 206.338526ms
        10  sync n1 #9 clock 206.633575ms
        11  deliver n1>n2 Vote #10 clock 215.538377ms
        12  sync n2 #11 clock 215.863354ms
        13  deliver n2>n3 AppendEntries #11 clock 217.829363ms
        14  sync n3 #13 clock 218.1244ms
        15  deliver n3>n2 Appended #14 clock 219.121902ms
        16  request c1 read k2 clock 231.281596ms
        17  request c1 write k2 1 clock 237.621657ms
        18  request c1 cas k2 nil->2 clock 265.554526ms
        19  deliver n2>n1 AppendEntries #11 clock 271.317499ms
        20  sync n1 #19 clock 271.612549ms
        21  deliver c1>n2 ClientRequest #16 clock 290.001816ms
        22  request c1 write k1 3 clock 301.852201ms
        23  deliver n2>c1 Done #21 clock 302.526406ms
        24  deliver n1>n2 Appended #20 clock 302.750251ms
        25  deliver c1>n2 ClientRequest #23 clock 303.919903ms
        26  deliver c1>n2 ClientRequest #23.3 clock 312.820182ms
        27  request c1 cas k2 1->4 clock 347.583093ms
        28  deliver c1>n2 ClientRequest #27 clock 350.57461ms
        29  request c1 write k2 5 clock 361.340473ms
        30  deliver c1>n2 ClientRequest #29 clock 382.141254ms
        31  end n2 clock 382.141254ms
        32  sync n2 #30 clock 382.991197ms
        33  deliver n2>n1 AppendEntries #31 clock 384.232691ms
        34  sync n1 #33 clock 384.52774ms
        35  deliver n1>n2 Appended #34 clock 393.982478ms
        36  deliver c1>n2 ClientRequest #23.2 clock 429.896313ms
        37  timer n2 heartbeat clock 440.538378ms
        38  deliver n2>n1 AppendEntries #37 clock 447.119367ms
        39  timer n1 snapshot clock 447.209383ms
        40  sync n1 #39 clock 447.664459ms
        41  crash n1 clock 447.589368ms
        42  boot n1 clock 470.448281ms
    """,
)

if __name__ == "__main__":
    scenario.main()
