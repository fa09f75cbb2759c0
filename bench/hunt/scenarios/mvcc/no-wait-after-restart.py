"""mvcc [no-wait-after-restart] fails linearizable: key 1: c2's read of nil (54.0 to 59.0 ms) is stale: c3's read of 44 (23.0 to 53.0 ms) had seen another value and ended before it began

83 faults, 493 operations, 3 clients, 5 nodes, 4 s shrunk to 1 fault, 7 operations, 59 steps.

See it with: python no-wait-after-restart.py, or bench run no-wait-after-restart.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="mvcc",
    fails="linearizable",
    mutant="no-wait-after-restart",
    nodes=5,
    clients=3,
    params={"max_offset_s": "0.03", "heartbeat_s": "0.2", "think_s": "0", "versions": "2", "clock": "hlc"},
    seed=107,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot n4 clock 0s
         5  boot n5 clock 0s
         6  boot c1 clock 0s
         7  boot c2 clock 0s
         8  boot c3 clock 0s
         9  deliver n5>n1 Ping #5 clock 176.786547ms
        10  deliver n1>n5 Pong #9 clock 176.926992ms
        11  deliver n5>n2 Ping #5 clock 176.944769ms wall -10.8ms
        12  deliver n2>n5 Pong #11 clock 177.327764ms
        13  request c3 write k1 23 clock 396.886213ms
        14  timer c3 retry clock 418.169224ms
        15  request c1 read k1 clock 419.796872ms wall -10.8ms
        16  request c1 read k1 clock 423.134638ms wall -10.8ms
        17  request c3 write k0 30 clock 501.034304ms
        18  request c3 write k1 44 clock 754.574781ms
        19  timer c1 retry clock 783.264279ms wall -10.8ms
        20  deliver n4>n2 Ping #4 clock 1.12893553s wall +5.391323ms
        21  deliver n2>n4 Pong #20 clock 1.12934246s wall -44.847us
        22  timer c1 retry clock 1.246277228s wall +7.186516ms
        23  request c3 read k1 clock 1.271384451s wall +10.8ms
        24  deliver n4>n1 Ping #4 clock 1.285299578s wall -1.891587ms
        25  deliver n1>n4 Pong #24 clock 1.290282813s wall -44.847us
        26  deliver n3>n4 Ping #3 clock 1.292113483s wall -44.847us
        27  deliver n4>n3 Pong #26 clock 1.29268662s wall +10.8ms
        28  deliver n2>n1 Ping #2 clock 1.671508797s wall -10.8ms
        29  deliver n1>n2 Pong #28 clock 1.671557033s wall -6.570802ms
        30  deliver n2>n5 Ping #2 clock 1.671677382s wall +10.8ms
        31  deliver n5>n2 Pong #30 clock 1.672503413s wall -6.570802ms
        32  deliver n3>n2 Ping #3 clock 1.840508289s wall -6.570802ms
        33  deliver n2>n3 Pong #32 clock 1.842619684s wall -10.8ms
        34  timer c3 retry clock 2.463246151s wall -10.8ms
        35  deliver c3>n5 Put #34 clock 2.912892291s wall -1.323877ms
        36  deliver c1>n2 Get #22 clock 2.975594194s wall +10.8ms
        37  deliver n2>n2 Fetch #36 clock 2.975654194s wall +10.8ms
        38  sync n2 #37 clock 2.980699146s wall +10.8ms
        39  crash n2 clock 2.98083s
        40  boot n2 clock 2.986422011s wall +10.8ms
        41  deliver n2>n4 Ping #40 clock 2.986843945s wall +10.8ms
        42  deliver n2>n5 Ping #40 clock 2.987054925s wall -1.323877ms
        43  deliver n5>n2 Pong #42 clock 2.987197113s wall +10.8ms
        44  deliver n4>n2 Pong #41 clock 2.98749944s wall +10.8ms
        45  deliver n5>n2 Apply #35 clock 3.003879305s wall +10.8ms
        46  deliver c3>n4 Get #23 clock 3.013842649s wall +10.8ms
        47  deliver n4>n2 Fetch #46 clock 3.014005251s wall +10.8ms
        48  sync n2 #45 clock 0s wall +10.8ms
        49  deliver n2>n4 Restart #48 clock 3.014434191s wall +10.8ms
        50  deliver n4>n2 Fetch #49 clock 3.015056724s wall +10.8ms
        51  deliver n2>n4 Fetched #50 clock 3.015564517s wall +10.8ms
        52  deliver n4>c3 Done #51 clock 3.016376927s wall +10.8ms
        53  sync c3 #52 clock 3.023811405s wall +10.8ms
        54  request c2 read k1 clock 3.025276861s wall -6.518724ms
        55  deliver c2>n3 Get #54 clock 3.025382558s wall -10.8ms
        56  deliver n3>n2 Fetch #55 clock 3.025516975s wall +10.8ms
        57  deliver n2>n3 Fetched #56 clock 3.026317993s wall -10.8ms
        58  deliver n3>c2 Done #57 clock 3.026649905s wall -6.518724ms
        59  sync c2 #58 clock 3.031694917s wall -6.518724ms
    """,
)

if __name__ == "__main__":
    scenario.main()
