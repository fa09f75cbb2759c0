"""What does a sloppy quorum gain, and what does it cost?

Two of five servers are down or cut off for half of the run. A strict quorum refuses a key that has two of its three
replicas there. A sloppy quorum lets other servers stand in for them.
"""

from bench.faults.spec import Crash, Partition
from bench.network.presets import network
from bench.sweep import Findings, Sweep
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload


def trial(sloppy: bool, trouble: str) -> Trial:
    """Five servers, three replicas a key, majorities; for 1.5 of 3 seconds two servers are down or cut off."""
    at, length = nanoseconds(0.75), nanoseconds(1.5)
    down = (Crash(at=at, target="n1", down=length), Crash(at=at, target="n2", down=length))
    cut = (Partition(at=at, shape="halves", target="n1", length=length, clients="random"),)
    return Trial(
        protocol="leaderless",
        nodes=5,
        duration=nanoseconds(3),
        liveness=nanoseconds(20),
        network=network("zones"),
        params={
            "sloppy": sloppy,
            "request_timeout_s": 0.05,
            "retry_s": 0.2,
            "operation_timeout_s": 0.5,
            "anti_entropy_s": 0.5,
        },
        faults={"two servers down": down, "halves": cut}[trouble],
        workload=Workload(clients=10, rate=300.0, keys=30, mix=(("read", 0.5), ("write", 0.5))),
    )


def lead(found: Findings) -> str:
    """Both sides of the trade, under the fault at which they are furthest apart."""
    strict = max(found.every("unserved", sloppy=False))
    sloppy, stale = (
        found.of(each, sloppy=True, trouble=strict.point["trouble"]) for each in ("unserved", "stale_reads")
    )
    return (
        f"With {strict.at('trouble')}, a sloppy quorum leaves {sloppy} of the requests unserved instead of {strict}, "
        f"but {stale} of its reads are stale."
    )


sweep = Sweep(
    name="sloppy_quorum",
    question="What does a sloppy quorum gain, and what does it cost?",
    grid={"sloppy": [False, True], "trouble": ["two servers down", "halves"]},
    trial=trial,
    seeds=5,
    show=["unserved", "stale_reads"],
    lead=lead,
    plots=[{"kind": "bar", "x": "trouble", "y": ["unserved", "stale_reads"], "by": "sloppy"}],
    axes={
        "sloppy": "Whether other servers stand in for replicas that cannot be reached. More operations succeed, but a "
        "read may then miss a completed write.",
        "trouble": "The fault, which lasts half of the run: two of the five servers crash (two servers down), or the "
        "network splits them into two groups (halves).",
    },
    biases=("In the partition, each client falls on a random side, and reaches only the servers of that side.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
