"""crdt [lww-tie-without-id] fails values_follow_updates: n4 has '=\\x00\\x00\\x00\\x00\\x00\\x00\\x00l\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00' in lww-register/k1, and the updates that it has make '=\\x00\\x00\\x00\\x00\\x00\\x00\\x00k\\x00\\x00\\x00\\x00\\x00\\x00\\x00\\x00'

35 faults, 313 operations, 3 clients, 5 nodes, 3.87 s shrunk to 0 faults, 3 operations, 31 steps.

See it with: python lww-tie-without-id.py, or bench run lww-tie-without-id.py
"""

from bench.hunt.scenario import Scenario

scenario = Scenario(
    protocol="crdt",
    fails="values_follow_updates",
    mutant="lww-tie-without-id",
    nodes=5,
    clients=2,
    params={"register_type": "lww-register", "delta_buffer": "1"},
    seed=123,
    steps="""
         1  boot n1 clock 0s wall +44.224945ms
         2  boot n2 clock 0s wall -48.337336ms
         3  boot n4 clock 0s wall -43.200609ms
         4  boot n5 clock 0s wall +21.883213ms
         5  boot c1 clock 0s wall +25.543687ms
         6  boot c2 clock 0s wall +39.215528ms
         7  timer n5 gossip clock 2.389980446s wall +663.633213ms
         8  timer n4 gossip clock 2.400855844s wall -43.200609ms
         9  request c1 write k1 68 clock 2.486421023s wall +25.543687ms
        10  deliver c1>n1 Ask #9 clock 2.487906976s wall +460.644945ms
        11  sync n1 #10 clock 2.487979372s wall +460.644945ms
        12  timer n4 gossip clock 2.500855844s wall -43.200609ms
        13  timer n5 gossip clock 2.589980446s wall +663.633213ms
        14  deliver n5>n1 Gossip #7 clock 2.59123149s wall +460.644945ms
        15  deliver n1>n5 Gossip #14 clock 2.592566296s wall +663.633213ms
        16  sync n5 #15 clock 2.59264385s wall +663.633213ms
        17  timer n5 gossip clock 2.689980447s wall +663.633213ms
        18  deliver n5>n2 Gossip #17 clock 3.616374409s wall -1.032857336s
        19  sync n2 #18 clock 3.616675852s wall -1.032857336s
        20  timer n2 gossip clock 3.629177559s wall -1.032857336s
        21  timer n2 gossip clock 3.72917756s wall -3.514187336s
        22  request c1 write k1 107 clock 3.794672621s wall +25.543687ms
        23  deliver c1>n1 Ask #22 clock 3.796382685s wall -1.301855055s
        24  sync n1 #23 clock 3.796525674s wall -1.301855055s
        25  request c2 write k1 108 clock 3.81290523s wall +39.215528ms
        26  deliver c2>n2 Ask #25 clock 3.812820568s wall -3.514187336s
        27  deliver n2>n1 Gossip #21 clock 3.83085775s wall -1.301855055s
        28  deliver n1>n2 Gossip #27 clock 3.831599698s wall -3.514187336s
        29  sync n2 #28 clock 3.831782729s wall -3.514187336s
        30  deliver n4>n2 Gossip #12 clock 3.872765477s wall -3.514187336s
        31  deliver n2>n4 Gossip #30 clock 3.874810694s wall -43.200609ms
    """,
)

if __name__ == "__main__":
    scenario.main()
