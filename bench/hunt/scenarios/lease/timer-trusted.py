"""lease [timer-trusted] fails one_holder: n2 answered a read under ballot 1, after n1 had begun to serve under 2

3 faults, 92 operations, 3 clients, 3 nodes, 1.06 s shrunk to 0 faults, 2 operations, 36 steps.

See it with: python timer-trusted.py, or bench run timer-trusted.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="lease",
    fails="one_holder",
    mutant="timer-trusted",
    nodes=3,
    clients=1,
    params={"term_s": "0.3", "renew_s": "0.2", "operation_timeout_s": "0.5"},
    seed=94,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot c1 clock 0s
         5  sync n2 #2 clock 295.053us
         6  timer n2 campaign clock 19.294451ms
         7  deliver n2>n3 Acquire #6 clock 20.363185ms
         8  deliver n2>n1 Acquire #6 clock 20.504558ms
         9  sync n3 #7 clock 20.658153ms
        10  sync n1 #8 clock 20.799607ms
        11  deliver n3>n2 Granted #9 clock 21.126239ms
        12  deliver n2>n2 Acquire #11 clock 21.18625ms
        13  sync n2 #12 clock 21.481304ms
        14  deliver n2>n2 Granted #13 clock 21.496306ms
        15  deliver n2>n2 Restore #14 clock 21.586323ms
        16  deliver n2>n2 Restored #15 clock 21.646334ms
        17  deliver n2>n3 Restore #14 clock 23.304984ms
        18  deliver n3>n2 Restored #17 clock 23.686825ms
        19  request c1 write k2 37 clock 649.723885ms
        20  timer c1 retry clock 0s
        21  timer c1 retry clock 0s
        22  deliver c1>n2 Find #21 clock 699.925443ms
        23  deliver n2>c1 Here #22 clock 702.393443ms
        24  request c1 read k3 clock 839.080274ms
        25  timer n1 campaign clock 995.523953ms
        26  deliver n1>n3 Acquire #25 clock 996.351902ms
        27  sync n3 #26 clock 996.64687ms
        28  deliver n3>n1 Granted #27 clock 999.051854ms
        29  deliver n1>n1 Acquire #28 clock 999.111864ms
        30  sync n1 #29 clock 999.406914ms
        31  deliver n1>n1 Granted #30 clock 999.421916ms
        32  deliver n1>n1 Restore #31 clock 999.511931ms
        33  deliver n1>n1 Restored #32 clock 999.821983ms
        34  deliver n1>n3 Restore #31 clock 1.003561375s
        35  deliver n3>n1 Restored #34 clock 1.004603338s
        36  deliver c1>n2 Do #24 clock 1.089817569s
    """,
)

if __name__ == "__main__":
    scenario.main()
