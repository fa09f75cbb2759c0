"""What do the threads of a client gain by sharing a command?

Each closed loop is either a client of its own, or a thread of one of four clients that send simultaneous operations as
one command (``max_batch``). The trials are live, because the saving is in the work of real processes.
"""

from __future__ import annotations

import msgspec

from bench.results.answer import Choice, Comparison
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import statistic
from bench.sweep.panels import lines, one_world
from bench.trial import Trial
from bench.trial.presets import closed_loop

CLIENTS = 4
ALONE, SHARED = "a client each", f"{CLIENTS} clients that share commands"
LOAD_S = 1.5
"""Seconds of load a trial."""


def trial(loops: int, commands: str) -> Trial:
    """So many closed loops, no faults, an idle network."""
    if commands == ALONE:
        return closed_loop("raft", loops, load_s=LOAD_S)
    made = closed_loop("raft", CLIENTS, load_s=LOAD_S, params={"max_batch": 1024})
    return msgspec.structs.replace(
        made, workload=msgspec.structs.replace(made.workload, threads=max(1, loops // CLIENTS))
    )


def conclude(result: SweepResult) -> Conclusion:
    """How many times the operations a second, by the number of closed loops."""
    df = result.frame()
    df = one_world(df) if len(df) else df
    medians = df.groupby(["loops", "commands"])[["throughput_ops_s", "p50_s"]].median() if len(df) else {}
    gains, choices, details = {}, [], []
    for loops in dict.fromkeys(df["loops"]) if len(df) else ():
        if (loops, ALONE) not in medians.index or (loops, SHARED) not in medians.index:
            continue
        alone, shared = medians.loc[loops, ALONE], medians.loc[loops, SHARED]
        gains[loops] = shared["throughput_ops_s"] / alone["throughput_ops_s"]
        both = [df[(df["loops"] == loops) & (df["commands"] == commands)] for commands in (ALONE, SHARED)]
        cells = [column(rows) for column in (statistic("throughput_ops_s"), statistic("p50_s", "s")) for rows in both]
        choices.append(Choice(str(loops), tuple(cells)))
        details.append(
            f"{loops} closed loops: {alone['throughput_ops_s']:,.0f} operations/s and a median latency of "
            f"{alone['p50_s'] * 1e3:.2f} ms with {ALONE}, {shared['throughput_ops_s']:,.0f} and "
            f"{shared['p50_s'] * 1e3:.2f} ms with {SHARED}."
        )
    if not gains:
        return Conclusion(answer="No two complete trials differ in this alone: there is nothing to compare.")
    best = max(gains, key=lambda loops: gains[loops])
    columns = ("operations per second, alone", "operations per second, shared", "latency, alone", "latency, shared")
    return Conclusion(
        answer=f"Sharing commands gives at best {gains[best]:.1f} times the throughput, with {best} closed loops. This "
        f"assumes that the loops are threads of {CLIENTS} clients.",
        table=Comparison(columns, tuple(choices), "closed loops"),
        details=details,
        panels=[
            lines(
                df,
                "loops",
                "throughput_ops_s",
                by="commands",
                title="Throughput by the number of closed loops",
                x_label="closed loops",
                y_label="operations per second",
                log_x=True,
            )
        ],
    )


sweep = Sweep(
    name="shared_commands",
    question="What do the threads of a client gain by sharing a command?",
    grid={"loops": [4, 16, 64, 256], "commands": [ALONE, SHARED]},
    named=("commands",),
    trial=trial,
    seeds=0,
    live=3,
    budget_s=150.0,
    metric="throughput_ops_s",
    conclude=conclude,
    axes={
        "loops": "Number of closed loops, each of which sends its next operation when the last one is answered.",
        "commands": "Whether each loop is a client with commands of its own (a client each), or a thread of one of "
        "four clients that send simultaneous operations as one command (4 clients that share commands).",
    },
    biases=(
        "The servers and the load share one machine's cores, and part of the saving is in the process that runs the "
        "clients.",
        "Threads in a closed loop continue as soon as they are answered, so those that shared one command also share "
        "the next. Independent callers coincide less often.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
