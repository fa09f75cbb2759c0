"""Do the advised settings spare real etcd needless elections, and what do they cost after a crash?

The leader stalls six times and is then killed. An etcd member draws its timeout once per term, so all stalls of a trial
meet the same draws. A trial is therefore one observation, and many are needed.
"""

from __future__ import annotations

from pathlib import Path
from typing import TYPE_CHECKING

from bench.durations import FromFile
from bench.errors import UsageError
from bench.results.answer import Metric, number, words
from bench.sweep import Conclusion, Panel, Sweep, SweepResult, comparisons
from bench.sweep.panels import tables
from bench.sweep.scripts import module_of
from bench.trial import Result, Trial
from bench.trial.record import RunRecord
from bench.units import plural

if TYPE_CHECKING:
    import pandas as pd
    from matplotlib.figure import Figure

ELECTION = module_of(Path(__file__).with_name("tune_election.py"), "study")
CASE = ["network", "stall_s"]
LEVEL = 0.05


def trial(setting: str, network: str, stall_s: float) -> Trial:
    """The trial that the study gives its finalists on real etcd."""
    try:
        candidate = ELECTION.of_etcd(setting)
    except ValueError as error:
        raise UsageError(f"setting {setting!r}: {error}") from error
    return ELECTION.etcd_trial(network, nodes=3, rtt_s=0.01, jitter=0.3, stall_s=stall_s, **candidate)


def measure(result: Result, record: RunRecord) -> dict[str, float | None]:
    """Elections before the crash, and the time from it to the next write."""
    return {"needless": ELECTION.needless(result), "outage_s": ELECTION.measure(result, record)["back_s"]}


def conclude(result: SweepResult) -> Conclusion:
    """Whether each setting can be told from the first, and the figures of all."""
    frame = result.complete()
    if frame.empty or "outage_s" not in frame:
        return Conclusion(answer="No trial was complete and wrote again after the crash.")
    frame = frame.assign(hit=frame["needless"] > 0, waited_s=frame["outage_s"].fillna(float("inf")))
    details, panels = [], []
    for (network, stall_s), case in frame.groupby(CASE, sort=False):
        title = f"Stalls of {stall_s:g} s on {network}"
        settings = list(case.groupby("setting", sort=False))
        details += [
            f"{title}, {setting}: needless elections in {_hit(trials)}, a median outage of "
            f"{trials['waited_s'].median():.2f} s."
            for setting, trials in settings
        ]
        (first, before), *others = settings
        details += [f"{title}, {setting} against {first}: {compared(trials, before)}." for setting, trials in others]
        panels.append(outages_of(title, case))
    share = {"trials with a needless election [%]": lambda trials: 100 * trials["hit"].mean()}
    title = "Needless elections by the length of the stalls"
    elections = tables(frame, "setting", "stall_s", share, title=title, harm=True)
    columns = {"trials with a needless election": comparisons.share_of("needless"), "median outage": _outage}
    return Conclusion(
        answer=_answer(frame),
        table=comparisons.compared(frame, ["setting", *CASE], columns),
        details=details,
        panels=[elections, *panels] if frame["hit"].any() else panels,
    )


def _outage(trials: pd.DataFrame) -> Metric:
    middle = trials["waited_s"].median()
    return number(middle, "s", "measured") if middle < float("inf") else words("longer than the trial")


def _answer(frame: pd.DataFrame) -> str:
    """The rival with the fewest needless elections against the first setting, where stalls are longest."""
    network, stall_s = frame.loc[frame["stall_s"].idxmax(), CASE]
    case = frame[(frame["network"] == network) & (frame["stall_s"] == stall_s)]
    (first, before), *others = case.groupby("setting", sort=False)
    assumed = f"This holds for stalls of {stall_s:g} s on the network {network}."
    if not others:
        return f"With {first}, etcd held a needless election in {_hit(before)}. {assumed}"
    setting, trials = min(others, key=lambda each: each[1]["hit"].mean())
    (elections, _), (outages, _) = _tested(trials, before)
    between = "" if elections == outages else f" {elections},"
    return f"With {setting} instead of {first}, needless elections{between} and outages {outages}. {assumed}"


def _hit(trials: pd.DataFrame) -> str:
    return f"{trials['hit'].sum()} of {plural(len(trials), 'trial')}"


def _tested(new: pd.DataFrame, old: pd.DataFrame) -> tuple[tuple[str, float], tuple[str, float]]:
    """How the needless elections and the outages of one setting differ from another's, each with its p-value."""
    from scipy.stats import fisher_exact, mannwhitneyu

    elections = fisher_exact([[each["hit"].sum(), (~each["hit"]).sum()] for each in (new, old)]).pvalue
    outages = mannwhitneyu(new["waited_s"], old["waited_s"]).pvalue
    often = "are rarer" if new["hit"].mean() < old["hit"].mean() else "are more frequent"
    long = "are shorter" if new["waited_s"].median() < old["waited_s"].median() else "are longer"
    alike = "do not differ significantly"
    return (often if elections < LEVEL else alike, elections), (long if outages < LEVEL else alike, outages)


def compared(new: pd.DataFrame, old: pd.DataFrame) -> str:
    """The trials of one setting against those of another, in words."""
    (often, elections), (long, outages) = _tested(new, old)
    return (
        f"needless elections {often} ({_hit(new)} against {_hit(old)}; Fisher's p = {elections:.2g}), and outages "
        f"{long} (Mann-Whitney's p = {outages:.2g})"
    )


def outages_of(title: str, case: pd.DataFrame) -> Panel:
    """The distribution of outages, a line a setting."""

    def draw() -> Figure:
        from bench.report import plots

        lines = []
        for setting, trials in case.groupby("setting", sort=False):
            ended = sorted(trials["outage_s"].dropna())
            label = "election timeout " + str(setting).replace("/", ", heartbeat ")
            lines.append((label, ended, [100 * (rank + 1) / len(trials) for rank in range(len(ended))]))
        return plots.curves(lines, x_label="time since the crash [s]", y_label="trials that write again [%]")

    return Panel(title=title, caption="The outage after the leader's crash; a point is a trial.", draw=draw)


sweep = Sweep(
    name="etcd-stalls",
    question="Do the advised settings spare real etcd needless elections, and what do they cost after a crash?",
    grid={
        "setting": ["1000ms/100ms", "1020ms/20ms", "1500ms/100ms"],
        "network": ["ec2-2013:VA+OR+CA"],
        "stall_s": [0.9],
    },
    files={"stall_s": FromFile("stall", "longest")},
    trial=trial,
    measure=measure,
    waits=lambda **_: True,
    seeds=0,
    live=40,
    metric="outage_s",
    conclude=conclude,
    axes={
        "setting": "etcd's election timeout and heartbeat interval, written as TIMEOUT/HEARTBEAT. Put your present "
        "setting first, as the others are compared with it.",
        "network": "Network between the three members: a name from `bench list networks`, or a file of measured "
        "round trips.",
        "stall_s": "How long the leader is paused, six times per trial. A stall close to the election timeout can "
        "cause a needless election.",
    },
    biases=(
        "All members share this machine: whatever else holds them up adds to the stalls.",
        "A trial is void if a stall finds no leader, so void trials may hide needless elections.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
