"""What does XA over two databases cost, and how long do rows stay locked if the coordinator dies?

Live. Clients transfer money between 128 accounts that are in PostgreSQL, in MariaDB, or spread over both. All use the
same coordinator, so that two-phase commit is the only difference. PostgreSQL without a coordinator is the control. In
further trials the coordinator of 16 clients is killed, and restarted after some seconds.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from bench.faults.spec import Crash
from bench.results.answer import Metric, number, shown, words
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import Column, compared, statistic
from bench.sweep.findings import comparable
from bench.sweep.panels import lines
from bench.sweep.subsets import only
from bench.systems.registry import description_of
from bench.trial import Trial
from bench.units import nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd

PLACES = {"PostgreSQL, asked directly": None, "PostgreSQL": "postgres", "MariaDB": "mariadb", "both": "both"}
"""Where the accounts are -> the setting ``rows``."""
ACCOUNTS = 128
LOOPS = 16
"""Clients, while the coordinator is killed."""
HURT_S, AFTER_S, CURVE_S = 2.0, 2.0, 4.0
PATIENT = {"request_timeout_s": CURVE_S}
"""Who gives up early and asks again makes an overload worse, which is not the question."""
DEATHS = 4
"""In one trial: often nobody is in doubt."""
MIX = (("transfer", 0.99), ("balances", 0.01))
"""Few reads, as each locks all accounts; without any, nothing could be judged."""
LACKING = description_of("xa").missing()


def trial(accounts: str, clients: int, down_s: float) -> Trial:
    """Some seconds of transfers; with ``down_s``, the coordinator is dead for so long, several times."""
    rows = PLACES[accounts]
    deaths = [HURT_S + number * (down_s + AFTER_S) for number in range(DEATHS if down_s else 0)]
    return Trial(
        protocol="postgres" if rows is None else "xa",
        nodes=1 if rows is None else 3,
        params={"isolation": "repeatable read"} if rows is None else {"rows": rows, **({} if deaths else PATIENT)},
        duration=nanoseconds(deaths[-1] + down_s + AFTER_S if deaths else CURVE_S),
        warmup=0 if down_s else nanoseconds(1.0),
        faults=tuple(Crash(at=nanoseconds(at), target="n1", down=nanoseconds(down_s)) for at in deaths),
        workload=Workload(clients=clients, keys=ACCOUNTS, kind="transactions", functions=MIX),
    )


def where(accounts: str, clients: int, down_s: float) -> bool:
    """Deaths under one load, and only where somebody can be left in doubt."""
    return not down_s or (accounts == "both" and clients == LOOPS)


def _peak(rows: pd.DataFrame) -> Metric:
    """The median throughput with the number of clients at which it is highest."""
    medians = rows.groupby("clients")["throughput_ops_s"].median()
    return number(medians.max(), "", "measured") if len(medians) else words("-")


def conclude(result: SweepResult) -> Conclusion:
    """What both databases carry beside one, and how long rows stay locked."""
    frame = comparable(result)
    if frame.empty:
        return Conclusion(answer="No trial was complete.")
    calm, dead = frame[frame["down_s"] == 0], frame[frame["down_s"] > 0]
    said, killed, panels = [], [], []
    columns: dict[str, Column] = {}
    if len(calm):
        most = calm.groupby(["accounts", "clients"])["throughput_ops_s"].median().groupby("accounts").max()
        single = most.reindex(["PostgreSQL", "MariaDB"]).max()
        if "both" in most and single > 0:
            said.append(f"Two databases reach {most['both'] / single:.0%} of the throughput of one.")
        else:
            said.append(f"The highest throughput is {most.max():,.0f} transfers per second.")
        fewest = int(calm["clients"].min())
        columns["most transfers per second"] = only(_peak, down_s=0)
        columns[f"latency, {plural(fewest, 'client')}"] = only(statistic("p50_s", "s"), down_s=0, clients=fewest)
        panels += [
            lines(calm, "clients", "throughput_ops_s", by="accounts", title="Throughput", log_x=True,
                  y_label="transfers per second"),
            lines(calm, "clients", "p50_s", by="accounts", title="Latency", y_label="median latency [ms]", scale=1e3,
                  log_x=True, log_y=True, from_zero=False),
        ]  # fmt: skip
    for down_s, trials in dead.groupby("down_s"):
        left, blocked = trials["branches.in_doubt"].median(), trials["branches.blocked_s"].median()
        killed.append(
            f"A coordinator that dies {DEATHS} times for {down_s:g} s leaves {left:.0f} branches prepared in all; the "
            f"last is free after {blocked:.1f} s."
        )
    if len(dead):
        longest = dead["down_s"].max()
        locked = dead[dead["down_s"] == longest]["branches.blocked_s"].median()
        said.append(f"When the coordinator is down for {longest:g} s, rows stay locked for {shown(locked, 's')}.")
        columns[f"branches in doubt after {DEATHS} kills"] = only(statistic("branches.in_doubt"), down_s=longest)
        columns[f"rows locked, coordinator down {longest:g} s"] = only(
            statistic("branches.blocked_s", "s"), down_s=longest
        )
    valid = int((frame["verdict"] == "valid").sum())
    return Conclusion(
        answer=" ".join(said),
        table=compared(frame, "accounts", columns, heading="accounts in"),
        details=[*killed, f"{valid} of {len(frame)} histories are valid."],
        panels=panels,
    )


sweep = Sweep(
    name="xa-cost",
    question="What does XA over two databases cost, and how long do rows stay locked if the coordinator dies?",
    grid={"accounts": list(PLACES), "clients": [1, LOOPS, 64], "down_s": [0.0, 1.0, 5.0]},
    named=("accounts",),
    where=where,
    trial=trial,
    seeds=0,
    live=2,
    metric="throughput_ops_s",
    conclude=conclude,
    axes={
        "accounts": "Where the accounts are: in PostgreSQL without a coordinator (asked directly), in PostgreSQL or "
        "MariaDB behind the coordinator, or spread over both, which needs two-phase commit.",
        "clients": "Number of clients, each of which starts a transfer as soon as its last one has ended.",
        "down_s": "Time for which the coordinator is down after each of 4 kills, in seconds; 0 means no kill. Kills "
        "are tried only with accounts in both databases and 16 clients.",
    },
    biases=(
        *((f"Nothing can run here: {LACKING}.",) if LACKING else ()),
        "Databases, coordinator and load share one machine and disk. On separate machines, the syncs of two "
        "databases do not wait for each other.",
        "With accounts in both databases, about half of the transfers span both. The others commit in one phase.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
