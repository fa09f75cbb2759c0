"""Is it enough for a holder to check its lock's expiry just before it writes?

The set-up of ``lock_servers.py``: three clients update one key, with 200 ms of work under a lock of 1 s. Every two
seconds one of the clients is held up for 1.5 s, in one of three ways; or the lock servers restart.

- pause: its process stops between two events, and its clock goes on. The check comes after the pause.
- stall: it stops after it has computed its next messages, before they leave. The check comes before the stall.
- suspend: its machine stops together with its clock, so the check sees no time pass.
- restart: every second one of the first two servers is killed, in turn, and is back after 1 ms without its locks.
"""

from __future__ import annotations

from bench.faults.notation import parse_fault
from bench.network import Lognormal, Network
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.panels import tables
from bench.trial import Trial
from bench.units import nanoseconds
from bench.workload.spec import Workload

LOCKS = {"one server": ("setnx", False), "Redlock": ("redlock", False), "one server, fenced": ("setnx", True)}
TROUBLES = {
    **{
        kind: [f"{kind} c{turn % 3 + 1} at {1 + 2 * turn}s for 1500ms" for turn in range(12)]
        for kind in ("pause", "stall", "suspend")
    },
    "restart": [f"crash n{turn % 2 + 1} at {turn + 1}s for 1ms" for turn in range(24)],
}


def trial(lock: str, recheck: bool, trouble: str) -> Trial:
    """Half a minute of a closed loop."""
    protocol, fence = LOCKS[lock]
    timing = {"ttl_s": 1.0, "poll_s": 0.05, "work_s": 0.2, "operation_timeout_s": 60.0}
    if trouble == "stall":  # a client that gave up on its late write would hide what that write replaced
        timing["answer_s"] = 2.0
    return Trial(
        protocol=protocol,
        nodes=5,
        params={"recheck": recheck, "fence": fence, **timing},
        workload=Workload(clients=3, keys=1),
        faults=tuple(parse_fault(text) for text in TROUBLES[trouble]),
        network=Network(latency=Lognormal(500_000, 0.2), fifo=True),
        duration=nanoseconds(30),
    )


def conclude(result: SweepResult) -> Conclusion:
    """The faults under which each set-up lost updates."""
    df = result.complete("lock.lost")
    df = df.assign(way=df["lock"] + [", recheck" if each else "" for each in df["recheck"]])
    lost = df.groupby(["way", "trouble"], sort=False)["lock.lost"].mean()
    found = [
        f"{way}: {', '.join(f'{trouble} {share:.1%}' for (_, trouble), share in rows.items() if share) or 'none'}"
        for way, rows in lost.groupby("way", sort=False)
    ]
    panel = tables(
        df, "way", "trouble", {"updates lost [%]": lambda rows: round(100 * rows["lock.lost"].mean(), 1)},
        title="Lost updates with and without a check before the write", x_label="fault", y_label="lock",
    )  # fmt: skip
    details = ["The shares follow from how often faults are injected here. What carries over is which of them are 0."]
    return Conclusion(answer=f"Lost updates with {'; '.join(found)}.", details=details, panels=[panel])


sweep = Sweep(
    name="lock-recheck",
    question="Is it enough for a holder to check its lock's expiry just before it writes?",
    grid={"lock": list(LOCKS), "recheck": [False, True], "trouble": list(TROUBLES)},
    named=("lock", "trouble"),
    trial=trial,
    seeds=3,
    metric="lock.lost",
    conclude=conclude,
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
