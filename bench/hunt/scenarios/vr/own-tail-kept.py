"""vr [own-tail-kept] fails one_request_a_viewstamp: request 3 of view 4 is Command(session='c4.8875f1d32ccdea62', sequence=2, request=Balances(accounts=('buyer0', 'buyer1', 'article0', 'article1', 'till0', 'till1', 'post0', 'post1', 'sold0', 'sold1', 'supplier0', 'supplier1'))) after view 3 at n4, elsewhere Command(session='c4.8875f1d32ccdea62', sequence=2, request=Balances(accounts=('buyer0', 'buyer1', 'article0', 'article1', 'till0', 'till1', 'post0', 'post1', 'sold0', 'sold1', 'supplier0', 'supplier1'))) after view 4

5 faults, 225 operations, 4 clients, 5 nodes, 4 s shrunk to 1 fault, 8 operations, 80 steps.

See it with: python own-tail-kept.py, or bench run own-tail-kept.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="vr",
    fails="one_request_a_viewstamp",
    mutant="own-tail-kept",
    nodes=5,
    clients=4,
    params={
        "snapshot_entries": "5",
        "snapshot_trailing": "5",
        "page_bytes": "600",
        "max_sessions": "3",
        "operation_timeout_s": "0.6",
        "offer_entries": "0",
        "retry_s": "0.6",
        "max_early": "1",
    },
    seed=137,
    steps="""
         1  boot n1 clock 0s
         2  boot n2 clock 0s
         3  boot n3 clock 0s
         4  boot n4 clock 0s
         5  boot n5 clock 0s
         6  boot c2 clock 0s
         7  boot c4 clock 0s
         8  sync n1 #1 clock 1.598334875s
         9  sync n5 #5 clock 1.612009543s
        10  request c2 Order ["Order",166,"buyer1","article1",3,true] clock 1.617687065s
        11  sync n3 #3 clock 1.659790889s
        12  request c2 Balances ["Balances",["buyer0","buyer1","article0","article1","till0","till1","post0","post1","sold0","sold1","supplier0","supplier1"]] clock 1.674850097s
        13  deliver c2>n1 Submit #12 clock 1.675634261s
        14  request c4 Order ["Order",186,"buyer0","article1",1,true] clock 1.698772048s
        15  crash n1 keep 1 clock 1.70206s
        16  request c4 Balances ["Balances",["buyer0","buyer1","article0","article1","till0","till1","post0","post1","sold0","sold1","supplier0","supplier1"]] clock 1.753232219s
        17  request c4 Order ["Order",201,"buyer0","article1",3,true] clock 1.909332711s
        18  boot n1 clock 2.690859266s
        19  sync n1 #18 clock 2.707020827s
        20  deliver n1>n2 DoViewChange #19 clock 2.70822989s
        21  deliver n1>n3 StartViewChange #19 clock 2.708377293s
        22  deliver n1>n4 StartViewChange #19 clock 2.708305548s
        23  deliver n3>n4 StartViewChange #21 clock 2.709410445s
        24  sync n4 #23 clock 2.717631981s
        25  deliver n4>n2 DoViewChange #24 clock 2.718570761s
        26  sync n2 #20 clock 2.723120414s
        27  sync n2 #26 clock 2.739157161s
        28  deliver n2>n1 StartViewChange #27 clock 2.74012709s
        29  deliver n2>n4 StartViewChange #27 clock 2.740309115s
        30  deliver n4>n1 StartViewChange #29 clock 2.741231914s
        31  sync n1 #30 clock 2.788523386s
        32  timer n1 view clock 3.311374505s
        33  deliver n1>n2 StartViewChange #32 clock 3.312596427s
        34  deliver n1>n4 StartViewChange #32 clock 3.312699373s
        35  deliver n1>n5 StartViewChange #32 clock 3.312779593s
        36  deliver n5>n1 StartViewChange #35 clock 3.313584151s
        37  deliver n5>n2 StartViewChange #35 clock 3.313701274s
        38  deliver n5>n4 StartViewChange #35 clock 3.31380427s
        39  sync n4 #38 clock 3.362931677s
        40  deliver n4>n1 StartViewChange #39 clock 3.363903104s
        41  sync n1 #40 clock 3.36538777s
        42  deliver n1>n4 DoViewChange #41 clock 3.366626235s
        43  sync n2 #37 clock 3.431082376s
        44  deliver n2>n4 DoViewChange #43 clock 3.432325566s
        45  sync n4 #44 clock 3.441272753s
        46  deliver n4>n3 StartView #45 clock 4.01029288s
        47  sync n3 #46 clock 4.023402203s
        48  request c4 Order ["Order",398,"buyer1","article0",2,true] clock 5.009372326s
        49  deliver c4>n4 Submit #48 clock 5.01069581s
        50  timer n3 view clock 5.17255386s
        51  deliver n3>n1 StartViewChange #50 clock 5.173178087s
        52  deliver n3>n2 StartViewChange #50 clock 5.173334775s
        53  deliver n1>n2 StartViewChange #51 clock 5.174439622s
        54  deliver n2>n1 StartViewChange #52 clock 5.17428291s
        55  sync n1 #54 clock 5.187354316s
        56  deliver n1>n5 DoViewChange #55 clock 5.188839461s
        57  sync n2 #53 clock 0s
        58  deliver n2>n5 DoViewChange #57 clock 5.259450051s
        59  sync n5 #56 clock 0s
        60  sync n5 #59 clock 0s
        61  deliver n5>n2 StartView #60 clock 5.28416469s
        62  deliver n5>n3 StartView #60 clock 5.284496641s
        63  sync n4 #49 clock 5.461363874s
        64  request c4 Order ["Order",403,"buyer0","article1",1,true] clock 5.609417321s
        65  deliver c4>n5 Submit #64 clock 5.641822266s
        66  end n5 clock 5.641822266s
        67  deliver n5>n2 Prepare #66 clock 5.642582396s
        68  deliver n5>n3 Prepare #66 clock 5.642940025s
        69  sync n2 #67 clock 5.653078359s
        70  deliver n2>n5 PrepareOk #69.2 clock 5.654438811s
        71  sync n3 #68 clock 5.679773382s
        72  deliver n3>n5 PrepareOk #71.2 clock 5.680880385s
        73  sync n5 #65 clock 5.693911136s
        74  deliver n5>c4 Done #73 clock 5.694727859s
        75  request c4 Balances ["Balances",["buyer0","buyer1","article0","article1","till0","till1","post0","post1","sold0","sold1","supplier0","supplier1"]] clock 5.694787852s
        76  deliver c4>n5 Submit #75 clock 5.696210977s
        77  sync n5 #76 clock 5.721701416s
        78  deliver n5>n4 Commit #59 clock 5.785414878s
        79  deliver n4>n5 GetState #78 clock 5.786659901s
        80  deliver n5>n4 NewState #79 clock 5.818136133s
    """,
)

if __name__ == "__main__":
    scenario.main()
