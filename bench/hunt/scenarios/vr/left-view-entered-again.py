"""vr [left-view-entered-again] fails views_rise: n2 went back from view 4 to 3

3 faults, 46 operations, 4 clients, 5 nodes, 8.03 s shrunk to 0 faults, 0 operations, 33 steps.

See it with: python left-view-entered-again.py, or bench run left-view-entered-again.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="vr",
    fails="views_rise",
    mutant="left-view-entered-again",
    nodes=4,
    clients=1,
    params={
        "snapshot_entries": "1",
        "snapshot_trailing": "0",
        "page_bytes": "600",
        "view_timeout_s": "0.05..0.06",
        "max_early": "1",
        "operation_timeout_s": "0.6",
        "retry_s": "0.6",
    },
    seed=64,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot n4 clock 0s
         5  sync n1 #1 clock 1.114473097s
         6  sync n4 #4 clock 1.138329678s
         7  timer n1 view clock 1.16431905s
         8  sync n1 #7 clock 1.172231801s
         9  timer n1 view clock 7.798577075s
        10  deliver n1>n4 StartViewChange #9 clock 7.802006591s
        11  deliver n1>n3 StartViewChange #9 clock 7.820066288s
        12  deliver n4>n3 StartViewChange #10 clock 7.829108068s
        13  timer n3 view clock 7.849433455s
        14  sync n3 #12 clock 7.853479225s
        15  deliver n3>n2 StartViewChange #14.2 clock 7.869899018s
        16  deliver n3>n1 StartViewChange #14.2 clock 7.87776788s
        17  sync n2 #2 clock 7.88036675s
        18  deliver n2>n3 StartViewChange #17 clock 7.923581283s
        19  deliver n1>n3 StartViewChange #16 clock 7.931965554s
        20  sync n3 #19 clock 7.936011323s
        21  deliver n1>n2 StartViewChange #16 clock 7.934885788s
        22  sync n2 #21 clock 7.938930925s
        23  deliver n3>n4 DoViewChange #20 clock 7.942220577s
        24  sync n4 #23 clock 7.948002211s
        25  deliver n2>n4 DoViewChange #22 clock 7.979465096s
        26  sync n4 #25 clock 7.983570556s
        27  timer n3 view clock 7.988715794s
        28  deliver n3>n2 StartViewChange #27 clock 7.989098076s
        29  deliver n3>n1 StartViewChange #27 clock 7.992792849s
        30  deliver n4>n2 Commit #25 clock 7.9950857s
        31  deliver n1>n2 StartViewChange #29 clock 7.995782875s
        32  deliver n2>n4 GetState #30 clock 8.014835781s
        33  deliver n4>n2 NewState #32 clock 8.03869678s
    """,
)

if __name__ == "__main__":
    scenario.main()
