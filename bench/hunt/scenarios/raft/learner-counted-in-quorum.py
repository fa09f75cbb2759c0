"""raft [learner-counted-in-quorum] fails leader_completeness: n1 became leader of term 3 without entry 4, which was committed in term 2

6 faults, 23 operations, 6 clients, 3 nodes, 0.216 s shrunk to 2 faults, 0 operations, 27 steps.

See it with: python learner-counted-in-quorum.py, or bench run learner-counted-in-quorum.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="raft",
    fails="leader_completeness",
    mutant="learner-counted-in-quorum",
    nodes=3,
    clients=1,
    params={
        "pre_vote": "false",
        "membership_change": "single",
        "election_timeout_s": "0.02..0.03",
        "snapshot_entries": "50",
    },
    seed=1067,
    steps="""
         1  boot n1
         2  boot n2
         3  timer n1 election
         4  sync n1 #3
         5  deliver n1>n2 RequestVote #4
         6  sync n2 #5
         7  deliver n2>n1 Vote #6
         8  sync n1 #7
         9  deliver n1>n2 AppendEntries #7
        10  sync n2 #9
        11  deliver n2>n1 Appended #10
        12  admin n1 RemoveServer {"type":"RemoveServer","node":"n2"}
        13  end n1
        14  admin n1 RemoveServer {"type":"RemoveServer","node":"n3"}
        15  deliver n1>n2 AppendEntries #13
        16  sync n2 #15
        17  sync n1 #13
        18  deliver n2>n1 Appended #16
        19  deliver n1>n2 AppendEntries #18.2
        20  timer n2 election
        21  sync n2 #20
        22  deliver n2>n1 RequestVote #21
        23  sync n1 #22
        24  deliver n1>n2 Vote #23
        25  sync n2 #24
        26  deliver n2>n1 TimeoutNow #25
        27  sync n1 #26
    """,
)

if __name__ == "__main__":
    scenario.main()
