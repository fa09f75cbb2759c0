"""views [minority-decides] fails primary_component: view 2 is n1, n3 at n3 and n1, n2 elsewhere

12 faults, 133 operations, 4 clients, 3 nodes, 1.95 s shrunk to 0 faults, 0 operations, 25 steps.

See it with: python minority-decides.py, or bench run minority-decides.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="views",
    fails="primary_component",
    mutant="minority-decides",
    nodes=3,
    clients=1,
    params={
        "timeout_s": "0.15",
        "period_s": "0.03",
        "flush_s": "0.001",
        "rejoin_s": "0.05",
        "snapshot_entries": "20",
    },
    seed=153,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  timer n3 ('detector', 'expire', 'n2') clock 6.264436706s
         5  timer n3 tick clock 6.33001988s
         6  timer n2 ('detector', 'expire', 'n1') clock 6.352438257s
         7  timer n2 tick clock 6.480087632s
         8  timer n3 tick clock 6.480019881s
         9  deliver n2>n2 Prepare #7 clock 6.930192638s
        10  sync n2 #9 clock 6.93027447s
        11  deliver n2>n2 Promise #10 clock 6.93028947s
        12  deliver n3>n3 Prepare #8 clock 6.930109879s
        13  sync n3 #12 clock 6.93058092s
        14  deliver n3>n3 Promise #13 clock 6.930595919s
        15  deliver n2>n1 Prepare #7 clock 6.933685592s
        16  deliver n3>n1 Prepare #8 clock 6.939129234s
        17  sync n1 #16 clock 6.939539601s
        18  deliver n1>n2 Promise #17 clock 6.94054146s
        19  deliver n2>n2 Accept #18 clock 6.940631459s
        20  sync n2 #19 clock 6.94127971s
        21  deliver n2>n2 Accepting #20 clock 6.94129471s
        22  deliver n1>n3 Promise #17 clock 6.94664874s
        23  deliver n3>n3 Accept #22 clock 6.946738734s
        24  sync n3 #23 clock 6.946903483s
        25  deliver n3>n3 Accepting #24 clock 6.946918482s
    """,
)

if __name__ == "__main__":
    scenario.main()
