"""commit [half-seen] fails locks_exclude: n2.1000000003 and n2.1000000001 are both prepared on n3, and both use article33, which is written

6 faults, 84 operations, 4 clients, 5 nodes, 0.804 s shrunk to 1 fault, 3 operations, 18 steps.

See it with: python half-seen.py, or bench run half-seen.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="commit",
    fails="locks_exclude",
    mutant="half-seen",
    nodes=3,
    clients=1,
    params={"cooperative": "true", "retry_s": "0.2"},
    seed=121,
    steps="""
         1  boot n2
         2  boot n3
         3  boot c1
         4  request c1 Balances ["Balances",["buyer0","buyer1","buyer2","buyer3","buyer4","buyer5","buyer6","buyer7","buyer8","buyer9","buyer10","buyer11","buyer12","buyer13","buyer14","buyer15","buyer16","buyer17","buyer18","buyer19","buyer20","buyer21","buyer22","buyer23","buyer24","buyer25","buyer26","buyer27","buyer28","buyer29","buyer30","buyer31","buyer32","buyer33","buyer34","buyer35","buyer36","buyer37","buyer38","buyer39","article0","article1","article2","article3","article4","article5","article6","article7","article8","article9","article10","article11","article12","article13","article14","article15","article16","article17","article18","article19","article20","article21","article22","article23","article24","article25","article26","article27","article28","article29","article30","article31","article32","article33","article34","article35","article36","article37","article38","article39","till0","till1","till2","till3","till4","till5","till6","till7","till8","till9","till10","till11","till12","till13","till14","till15","till16","till17","till18","till19","till20","till21","till22","till23","till24","till25","till26","till27","till28","till29","till30","till31","till32","till33","till34","till35","till36","till37","till38","till39","post0","post1","post2","post3","post4","post5","post6","post7","post8","post9","post10","post11","post12","post13","post14","post15","post16","post17","post18","post19","post20","post21","post22","post23","post24","post25","post26","post27","post28","post29","post30","post31","post32","post33","post34","post35","post36","post37","post38","post39","sold0","sold1","sold2","sold3","sold4","sold5","sold6","sold7","sold8","sold9","sold10","sold11","sold12","sold13","sold14","sold15","sold16","sold17","sold18","sold19","sold20","sold21","sold22","sold23","sold24","sold25","sold26","sold27","sold28","sold29","sold30","sold31","sold32","sold33","sold34","sold35","sold36","sold37","sold38","sold39","supplier0","supplier1","supplier2","supplier3","supplier4","supplier5","supplier6","supplier7","supplier8","supplier9","supplier10","supplier11","supplier12","supplier13","supplier14","supplier15","supplier16","supplier17","supplier18","supplier19","supplier20","supplier21","supplier22","supplier23","supplier24","supplier25","supplier26","supplier27","supplier28","supplier29","supplier30","supplier31","supplier32","supplier33","supplier34","supplier35","supplier36","supplier37","supplier38","supplier39"]]
         5  deliver c1>n2 Ask #4
         6  sync n2 #1
         7  deliver n2>n3 Work #6
         8  request c1 Order ["Order",116,"buyer2","article33",3,true]
         9  sync n3 #7
        10  crash n3
        11  request c1 Order ["Order",133,"buyer19","article35",1,true]
        12  boot n3
        13  sync n3 #12
        14  deliver c1>n2 Ask #11
        15  deliver n2>n3 Work #14
        16  deliver n3>n2 Vote #15
        17  deliver c1>n2 Ask #8
        18  deliver n2>n3 Work #17
    """,
)

if __name__ == "__main__":
    scenario.main()
