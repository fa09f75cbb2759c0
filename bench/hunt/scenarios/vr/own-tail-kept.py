"""vr [own-tail-kept] fails one_request_a_viewstamp: request 2 of view 4 is Command(session='c3.b3f6fde234b149fa', sequence=1, request=Balances(accounts=('buyer0', 'buyer1', 'article0', 'article1', 'till0', 'till1', 'post0', 'post1', 'sold0', 'sold1', 'supplier0', 'supplier1'))) after view 3 at n4, elsewhere Command(session='c3.b3f6fde234b149fa', sequence=1, request=Balances(accounts=('buyer0', 'buyer1', 'article0', 'article1', 'till0', 'till1', 'post0', 'post1', 'sold0', 'sold1', 'supplier0', 'supplier1'))) after view 4

5 faults, 225 operations, 4 clients, 5 nodes, 4 s shrunk to 1 fault, 11 operations, 105 steps.

See it with: python own-tail-kept.py, or bench run own-tail-kept.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="vr",
    fails="one_request_a_viewstamp",
    mutant="own-tail-kept",
    nodes=5,
    clients=3,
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
          7  boot c3 clock 0s
          8  sync n1 #1 clock 2.892855ms
          9  sync n2 #2 clock 5.183009ms
         10  request c3 Order ["Order",1,"buyer0","article1",3,true] clock 12.868892ms
         11  deliver c3>n2 Submit #10 clock 13.929294ms
         12  deliver n2>c3 Redirect #11 clock 14.988507ms
         13  request c2 Balances ["Balances",["buyer0","buyer1","article0","article1","till0","till1","post0","post1","sold0","sold1","supplier0","supplier1"]] clock 15.391906ms
         14  deliver c3>n1 Submit #12 clock 16.048659ms
         15  sync n3 #3 clock 18.097411ms
         16  crash n1 keep 1 clock 1.70206s
         17  boot n1 clock 2.690859266s
         18  sync n1 #17 clock 2.707020827s
         19  deliver n1>n2 DoViewChange #18 clock 2.708199894s
         20  deliver n1>n3 StartViewChange #18 clock 2.708347295s
         21  deliver n1>n4 StartViewChange #18 clock 2.708275551s
         22  deliver n1>n5 StartViewChange #18 clock 2.708341135s
         23  deliver n3>n4 StartViewChange #20 clock 2.709380448s
         24  deliver n3>n5 StartViewChange #20 clock 2.709446058s
         25  sync n4 #23 clock 2.717601984s
         26  deliver n4>n2 DoViewChange #25 clock 2.718540765s
         27  sync n2 #19 clock 2.723090418s
         28  sync n5 #24 clock 2.734051066s
         29  sync n2 #27 clock 2.739127165s
         30  deliver n2>n3 DoViewChange #29 clock 2.740351709s
         31  deliver n2>n1 StartViewChange #29 clock 2.740097095s
         32  deliver n2>n4 StartViewChange #29 clock 2.740279117s
         33  deliver n2>n5 StartViewChange #29 clock 2.740345476s
         34  deliver n1>n4 StartViewChange #31 clock 2.741384014s
         35  deliver n5>n1 StartViewChange #33 clock 2.741246911s
         36  sync n4 #34 clock 2.747688639s
         37  deliver n4>n3 DoViewChange #36 clock 2.748776358s
         38  sync n3 #30 clock 2.755167132s
         39  deliver n3>n5 Commit #38 clock 2.756325784s
         40  deliver n5>n3 GetState #39 clock 2.75743698s
         41  sync n3 #38 clock 2.76374483s
         42  deliver n3>n5 NewState #41 clock 2.764918462s
         43  request c2 Order ["Order",279,"buyer0","article0",2,true] clock 2.901594275s
         44  timer c2 retry clock 0s
         45  timer c2 retry clock 0s
         46  timer n3 view clock 2.940535454s
         47  timer c3 retry clock 0s
         48  request c3 Order ["Order",294,"buyer1","article1",3,true] clock 3.054522529s
         49  request c2 Balances ["Balances",["buyer0","buyer1","article0","article1","till0","till1","post0","post1","sold0","sold1","supplier0","supplier1"]] clock 3.056825958s
         50  timer c2 retry clock 0s
         51  sync n1 #35 clock 3.08649844s
         52  sync n5 #42 clock 3.164542905s
         53  timer n1 view clock 3.311374506s
         54  deliver n1>n2 StartViewChange #53 clock 3.312596428s
         55  deliver n1>n5 StartViewChange #53 clock 3.312779594s
         56  deliver n2>n1 StartViewChange #54 clock 3.313584152s
         57  deliver n2>n5 StartViewChange #54 clock 3.313884518s
         58  deliver n5>n1 StartViewChange #55 clock 3.313629145s
         59  sync n1 #58 clock 3.319588203s
         60  deliver n1>n4 DoViewChange #59 clock 3.320823626s
         61  sync n5 #57 clock 3.414810475s
         62  deliver n5>n4 DoViewChange #61 clock 3.415757688s
         63  sync n4 #60 clock 3.424704875s
         64  sync n4 #63 clock 0s
         65  deliver n4>n5 StartView #64 clock 3.425877732s
         66  sync n5 #65 clock 3.432019101s
         67  request c3 Order ["Order",366,"buyer0","article0",3,true] clock 3.739667314s
         68  request c2 Order ["Order",368,"buyer0","article1",3,false] clock 3.754184524s
         69  timer c2 retry clock 0s
         70  request c2 Order ["Order",381,"buyer0","article0",1,true] clock 3.898320876s
         71  request c3 Order ["Order",383,"buyer1","article1",1,true] clock 3.909585634s
         72  timer c3 retry clock 0s
         73  timer c3 retry clock 0s
         74  timer c3 retry clock 0s
         75  deliver c3>n5 Submit #74 clock 3.911083742s
         76  deliver n5>c3 Redirect #75 clock 3.91170525s
         77  timer c2 retry clock 0s
         78  sync n3 #46 clock 4.074805581s
         79  request c2 Supply ["Supply",395,"article0",20] clock 5.01002277s
         80  request c3 Balances ["Balances",["buyer0","buyer1","article0","article1","till0","till1","post0","post1","sold0","sold1","supplier0","supplier1"]] clock 5.009090817s
         81  deliver c3>n4 Submit #80 clock 5.01069581s
         82  timer n3 view clock 5.155985544s
         83  deliver n3>n1 StartViewChange #82 clock 5.15661131s
         84  deliver n3>n2 StartViewChange #82 clock 5.156767646s
         85  deliver n1>n2 StartViewChange #83 clock 5.157872492s
         86  sync n2 #84 clock 0s
         87  deliver n2>n1 StartViewChange #86 clock 5.157716133s
         88  sync n2 #85 clock 5.16413905s
         89  deliver n2>n5 DoViewChange #88 clock 5.165465584s
         90  sync n1 #87 clock 5.170787538s
         91  deliver n1>n5 DoViewChange #90 clock 5.172271183s
         92  sync n5 #89 clock 0s
         93  sync n4 #81 clock 5.44258017s
         94  deliver c2>n5 Submit #79 clock 5.458904445s
         95  timer c3 retry clock 0s
         96  timer c3 retry clock 0s
         97  timer c3 retry clock 0s
         98  deliver c3>n2 Submit #97 clock 5.473460492s
         99  deliver n2>c3 Redirect #98 clock 5.474239935s
        100  timer c3 retry clock 0s
        101  deliver c3>n5 Submit #100 clock 5.475913407s
        102  sync n5 #101 clock 5.503606701s
        103  deliver n5>n4 Commit #92 clock 5.698238121s
        104  deliver n4>n5 GetState #103 clock 5.699481033s
        105  deliver n5>n4 NewState #104 clock 5.700402918s
    """,
)

if __name__ == "__main__":
    scenario.main()
