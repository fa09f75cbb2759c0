"""How many servers does it take to tolerate one that lies, or two?

After 0.5 s, the servers that lead first begin to lie or fall silent. Lies attack safety, and silence attacks liveness.
For f faulty servers, PBFT promises both with 3f + 1 servers. Raft tolerates only silence, and needs 2f + 1.
"""

from __future__ import annotations

import itertools
from typing import TYPE_CHECKING

from bench.faults.spec import AnyFault, Byzantine, Crash
from bench.network import Lognormal, Network
from bench.results.answer import Choice, Comparison, number, words
from bench.sweep import Conclusion, Panel, Sweep, SweepResult
from bench.sweep.comparisons import share_of
from bench.sweep.panels import one_world
from bench.trial import Result, Trial
from bench.units import listed, nanoseconds, plural
from bench.workload.spec import Workload

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

    from bench.trial.record import RunRecord

CASES = {
    "lying PBFT": ("pbft", ("equivocate", "forged-result")),
    "silent PBFT": ("pbft", ()),
    "silent Raft": ("raft", ()),
}
"""Lies are told one after the other: first to the other servers, then to clients."""
AT_S, EACH_S, LOAD_S = 0.5, 2.0, 4.5
STOPPED_S = 3.0
"""Two silent primaries in a row take 1.5 s to depose; who serves nobody for longer than this has stopped."""


def trial(case: str, faulty: int, servers: int) -> Trial:
    """So many of the servers are not to be trusted until the load ends."""
    protocol, lies = CASES[case]
    faults: list[AnyFault] = []
    for place in range(1, faulty + 1):
        target = f"n{place}"
        faults += [
            Byzantine(at=nanoseconds(AT_S + i * EACH_S), target=target, behaviour=lie, length=nanoseconds(EACH_S))
            for i, lie in enumerate(lies)
        ] or [Crash(at=nanoseconds(AT_S), target=target, down=None)]
    return Trial(
        protocol=protocol,
        nodes=servers,
        duration=nanoseconds(LOAD_S),
        liveness=nanoseconds(10),
        network=Network(latency=Lognormal(nanoseconds(0.001), 0.3)),
        workload=Workload(clients=4, keys=4, rate=100.0),
        faults=tuple(faults),
    )


# --- what follows ---------------------------------------------------------------------------------------------------


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """``broken``: safety was violated; ``stopped``: it was not, and nobody was served any more; ``failed``: either."""
    broken = result.verdict == "invalid"
    stopped = not broken and (result.unavailable_censored or (result.unavailable_s or 0.0) > STOPPED_S)
    return {"broken": float(broken), "stopped": float(stopped), "failed": float(broken or stopped)}


def kept(case: str, faulty: int, servers: int) -> bool:
    """What the protocol promises."""
    return servers >= (3 if "PBFT" in case else 2) * faulty + 1


def conclude(result: SweepResult) -> Conclusion:
    """Where promises ended, beside where they had to hold."""
    df = result.frame()
    df = one_world(df) if len(df) else df
    if df.empty:
        return Conclusion(answer="No trial was complete.")
    details, against, beyond = [], 0, 0
    for (case, faulty, servers), rows in df.groupby(["case", "faulty", "servers"], sort=False):
        failed = int(rows["failed"].sum())
        promised = kept(str(case), int(faulty), int(servers))
        against += failed if promised else 0
        beyond += 0 if promised else int(rows["broken"].sum())
        if failed:
            details.append(
                f"{case}, {faulty} of {servers} faulty: safety violated in {int(rows['broken'].sum())} of "
                f"{plural(len(rows), 'trial')}, service stopped in {int(rows['stopped'].sum())}."
            )
    pbft = df[df["case"].str.endswith("PBFT")]
    fewest = {faulty: _fewest(rows) for faulty, rows in pbft.groupby("faulty")}
    sizes = [f"{servers} servers for {faulty} faulty" for faulty, servers in fewest.items() if servers]
    never = [str(faulty) for faulty, servers in fewest.items() if not servers]
    told = [f"stayed safe and available with {listed(sizes)}"] * bool(sizes)
    told += [f"failed at every size tried with {listed(never)} faulty"] * bool(never)
    promise = f"{plural(against, 'trial') if against else 'No trial'} with enough servers failed"
    if beyond:
        promise += f", and {plural(beyond, 'trial')} with too few violated a safety property"
    answer = f"PBFT {', but '.join(told)}. " * bool(told) + f"{promise}."
    return Conclusion(answer=answer, table=_table(df), details=details, panels=[panel(df)])


def _fewest(rows: pd.DataFrame) -> int | None:
    """The smallest number of servers with which no trial failed."""
    failed = rows.groupby("servers")["failed"].sum()
    return min(failed.index[failed == 0], default=None)


def _table(df: pd.DataFrame) -> Comparison:
    """Failures on both sides of the number of servers that each protocol asks for."""
    choices = []
    for (case, faulty), rows in df.groupby(["case", "faulty"], sort=False):
        needed = next(servers for servers in itertools.count(1) if kept(str(case), int(faulty), servers))
        fewest, enough = _fewest(rows), rows["servers"] >= needed
        cells = (
            number(needed, "", "computed"),
            words(str(fewest or "none")),
            share_of("failed")(rows[enough]),
            share_of("failed")(rows[~enough]),
        )
        choices.append(Choice(f"{case}, {faulty} faulty", cells))
    columns = ("servers needed", "fewest servers without a failure", "failed trials, enough servers",
               "failed trials, too few servers")  # fmt: skip
    return Comparison(columns, tuple(choices), "case")


def panel(df: pd.DataFrame) -> Panel:
    """A table a case: in how many trials it went wrong."""

    def draw() -> Figure:
        from bench.report.plots import heat

        sizes, counts = sorted(df["servers"].unique()), sorted(df["faulty"].unique())
        cases = [case for case in CASES if case in set(df["case"])]

        def table(case: str) -> list[list[float]]:
            here = df[df["case"] == case]
            return [
                [
                    100 * float(here[(here["faulty"] == faulty) & (here["servers"] == size)]["failed"].mean())
                    for size in sizes
                ]
                for faulty in counts
            ]

        what = {"lying": "lying servers: trials with a violation", "silent": "silent servers: trials without service"}
        figure = heat(
            [(f"{case.split()[1]}, {what[case.split()[0]]} [%]", table(case)) for case in cases],
            x_label="servers in the cluster",
            y_label="faulty servers",
            columns=[str(size) for size in sizes],
            rows_named=[str(count) for count in counts],
            one_scale=True,
            harm=True,
        )
        figure.set_figheight(1.5 * len(cases) + 0.3)
        return figure

    return Panel(
        title="Failed trials by the number of servers, and of those that lie or are silent",
        caption="For f faulty servers, PBFT needs 3f + 1 and Raft 2f + 1.",
        draw=draw,
    )


sweep = Sweep(
    name="liars",
    question="How many servers does it take to tolerate one that lies, or two?",
    grid={"case": list(CASES), "faulty": [1, 2], "servers": [3, 4, 5, 6, 7]},
    trial=trial,
    measure=measure,
    seeds=20,
    metric="failed",
    conclude=conclude,
    axes={
        "case": "The protocol, and what its faulty servers do: lying ones contradict themselves and then forge "
        "results, and silent ones crash for good.",
        "faulty": "Number of faulty servers, f. They are the first ones, which lead first in PBFT.",
        "servers": "Number of servers, the faulty ones included. PBFT needs 3f + 1, and Raft 2f + 1.",
    },
    biases=(
        "Only two of PBFT's lies are told, equivocate and forged-result. The liars do not conspire beyond telling "
        "the same lie at the same time.",
        "The first servers are the faulty ones. In PBFT they lead first, so each costs one view timeout.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
