"""Campaigns of many torture trials: how often the real protocol fails (never), and how soon each mutant does.

``python -m bench.hunt.campaign raft --seeds 10000`` runs the real protocol and reports events, coverage and time;
``python -m bench.hunt.campaign raft --matrix`` runs every mutant until it is caught and reports the check and the seed.

Exit codes: 0 if the protocol passed (or every mutant was caught where it passes), 1 after a violation (or if a mutant
was not caught), 3 if a verdict was not reached, or if no seed was rich enough to count.
"""

import gc
import time
from collections import Counter
from collections.abc import Generator
from contextlib import closing
from pathlib import Path
from typing import Any

import click
import msgspec

from ..assessment.assess import by_name
from ..errors import (
    EXIT_HARNESS,
    EXIT_UNKNOWN,
    EXIT_USAGE,
    EXIT_VALID,
    EXIT_VIOLATION,
    HarnessError,
    UsageError,
    worst_exit,
)
from ..execution.pools import Here, Processes
from ..execution.runner import in_order
from ..history import OK
from ..run import run_checks
from ..subject import subject_of
from ..support.atomic import write_file
from ..support.bundle.contents import collect
from ..support.bundle.families import FILES
from ..support.files.text import json_text
from ..support.platforms import usable_cores
from ..support.provenance import provenance
from ..trial import Trial
from ..trial.mutation import changed_lines
from ..trial.torture import torture
from ..units import plural

RICH = 5000
"""Events of a run that is long enough for a fault and its consequences; the report says how many seeds had so many."""
_RICH = f"seeds_with_{RICH}"
LEAST_OK = 50
"""A seed with fewer ok operations proves nothing, nor does one without a fault or without a change of leader."""


class Outcome(msgspec.Struct, frozen=True, kw_only=True):
    """The outcome of one seed.

    Attributes:
        failed: checks that found a violation, in order of name.
        unknown: checks that ran out of time.
        counts: whether the run was rich enough to count: operations, a fault, a change of leader.
        marks: how often each mark was made (coverage).
        faults: how often each kind of fault fired.
        crashes: the first exceptions that handlers raised, if any.
    """

    seed: int
    failed: tuple[str, ...]
    unknown: tuple[str, ...]
    reason: str
    counts: bool
    events: int
    ok: int
    marks: dict[str, int]
    faults: dict[str, int]
    crashes: str = ""

    @property
    def verdict(self) -> str:
        """The verdict, as of a trial: unknown unless a check failed or all were decided."""
        return "invalid" if self.failed else "unknown" if self.unknown else "valid"


def judge(protocol: str, mutant: str | None, seed: int, *, corrected: bool = False, audits: bool = True) -> Outcome:
    """Run one torture trial and sum it up; ``corrected``: the mutant's trial and parameters without the mistake."""
    trial = torture(protocol, seed, mutant)
    # All that a seed builds is garbage at its end. To look for cycles before, while it is checked, only ages it.
    thresholds = gc.get_threshold()
    gc.set_threshold(max(500_000, thresholds[0]))
    try:
        return _outcome(msgspec.structs.replace(trial, mutant=None) if corrected else trial, audits)
    finally:
        gc.set_threshold(*thresholds)


def _outcome(trial: Trial, audits: bool) -> Outcome:
    verdicts, record = run_checks(trial, audits=audits)
    checks, violations = by_name(verdicts), [each for each in verdicts if each.verdict == "invalid"]
    answers = record.history.completed[record.history.outcome == OK]
    ok = int(((answers >= trial.warmup) & (answers <= (record.load_end or trial.duration))).sum())
    failed = tuple(sorted(name for name, word in checks.items() if word == "invalid"))
    unknown = tuple(sorted(name for name, word in checks.items() if word == "unknown"))
    leaders = [mark for mark in record.leaders if mark[0] > 0]
    # A trial that is judged for safety only has no final read, so a check may have had nothing to judge.
    empty = bool(unknown) and "liveness" not in checks
    rich = ok >= LEAST_OK and bool(record.faults) and (bool(leaders) or not record.leaders)
    return Outcome(
        seed=trial.seed,
        failed=failed,
        unknown=() if failed or empty else unknown,
        reason=violations[0].reason if violations else "",
        counts=rich and not empty,
        events=record.events,
        ok=ok,
        marks=dict(sorted(Counter([mark.name for mark in record.marks]).items())),
        faults=dict(Counter(fault.kind for fault in record.faults)),
        crashes=next((each.reason for each in violations if each.name == "no_handler_crash"), ""),
    )


def judge_real(protocol: str, mutant: str, seed: int) -> Outcome:
    """The real protocol in the mutant's trial; in its own if it refuses the mutant's parameters."""
    try:
        return judge(protocol, mutant, seed, corrected=True)
    except UsageError:
        return judge(protocol, None, seed)


def judge_encoded(task: bytes, entry: str) -> bytes:
    """What a worker does with a protocol, a mutant and a seed."""
    return msgspec.json.encode(judge(*msgspec.json.decode(task, type=tuple[str, str | None, int])))


def campaign(protocol: str, mutant: str | None, seeds: range, jobs: int) -> Generator[Outcome]:
    """Outcomes in the order of the seeds; close the generator to stop early.

    Raises:
        HarnessError: a seed could not be run.
    """
    tasks = (msgspec.json.encode((protocol, mutant, seed)) for seed in seeds)
    executor = Here(work=judge_encoded) if jobs == 1 else Processes(jobs, work=judge_encoded, bundle=collect(FILES))
    with closing(executor):
        for seed, answer in zip(seeds, in_order(tasks, executor), strict=True):
            if isinstance(answer, str):
                raise HarnessError(f"seed {seed}: {answer}")
            yield msgspec.json.decode(answer, type=Outcome)


def summary(protocol: str, seeds: range, jobs: int, say: Any) -> dict[str, Any]:
    """Run the real protocol on all the seeds."""
    began, said = time.monotonic(), 0.0
    marks: Counter[str] = Counter()
    faults: Counter[str] = Counter()
    events: list[int] = []
    failures: list[dict[str, Any]] = []
    counted = unknown = operations = 0
    try:
        for done, outcome in enumerate(campaign(protocol, None, seeds, jobs), 1):
            marks.update(outcome.marks)
            faults.update(outcome.faults)
            events.append(outcome.events)
            operations += outcome.ok
            counted += outcome.counts
            unknown += bool(outcome.unknown)
            if outcome.failed:
                failures.append({"seed": outcome.seed, "failed": outcome.failed, "reason": outcome.reason})
                say(f"seed {outcome.seed}: {', '.join(outcome.failed)}: {outcome.reason}")
            if outcome.unknown:
                say(f"seed {outcome.seed}: {', '.join(outcome.unknown)}: unknown; bench run --torture says why")
            took = time.monotonic() - began
            if took - said > 10:
                said = took
                say(f"{done}/{plural(len(seeds), 'seed')}, {counted} count, {len(failures)} failed, {took:.0f} s")
    except KeyboardInterrupt:
        say(f"interrupted after {plural(len(events), 'seed')}; the results cover only those")
    if not events:
        raise SystemExit(130)
    took = time.monotonic() - began
    return {
        "protocol": protocol,
        "seeds": [seeds.start, seeds.start + len(events) - 1],
        "counted": counted,
        "violations": failures,
        "unknown": unknown,
        "events_a_seed": {
            "mean": round(sum(events) / len(events)),
            "min": min(events),
            "max": max(events),
            _RICH: sum(many >= RICH for many in events),
        },
        "ok_operations": operations,
        "took_s": round(took, 1),
        "jobs": jobs,
        "coverage": dict(sorted(marks.items())),
        "faults": dict(sorted(faults.items())),
        "provenance": provenance(),
    }


def read_earlier(protocol: str, path: str | None) -> dict[str, Any]:
    """The campaign that a file holds.

    Raises:
        UsageError: there is none, or it is another protocol's.
    """
    if path is None or not Path(path).exists():
        raise UsageError("--resume needs --json with the file of a campaign that has begun")
    try:
        earlier: dict[str, Any] = msgspec.json.decode(json_text(Path(path)))
        known, _ = earlier["protocol"], earlier["seeds"][1]
    except (msgspec.DecodeError, KeyError, TypeError, IndexError):
        raise UsageError(f"{path} does not hold a campaign") from None
    if known != protocol:
        raise UsageError(f"{path} holds a campaign of {known}, not of {protocol}")
    return earlier


def merged(earlier: dict[str, Any], later: dict[str, Any]) -> dict[str, Any]:
    """The figures of two campaigns over neighbouring seeds; each keeps its provenance in ``parts``."""

    def part(of: dict[str, Any]) -> dict[str, Any]:
        return {name: of[name] for name in ("seeds", "took_s", "jobs", "provenance")}

    ran = [each["seeds"][1] - each["seeds"][0] + 1 for each in (earlier, later)]
    means = [each["events_a_seed"]["mean"] for each in (earlier, later)]
    return {
        "protocol": later["protocol"],
        "seeds": [earlier["seeds"][0], later["seeds"][1]],
        **{name: earlier[name] + later[name] for name in ("counted", "violations", "unknown")},
        "events_a_seed": {
            "mean": round((means[0] * ran[0] + means[1] * ran[1]) / sum(ran)),
            "min": min(earlier["events_a_seed"]["min"], later["events_a_seed"]["min"]),
            "max": max(earlier["events_a_seed"]["max"], later["events_a_seed"]["max"]),
            _RICH: sum(each["events_a_seed"].get(_RICH, 0) for each in (earlier, later)),
        },
        "ok_operations": earlier["ok_operations"] + later["ok_operations"],
        "took_s": round(earlier["took_s"] + later["took_s"], 1),
        "jobs": later["jobs"],
        **{
            name: dict(sorted((Counter(earlier[name]) + Counter(later[name])).items()))
            for name in ("coverage", "faults")
        },
        "parts": [*earlier.get("parts", [part(earlier)]), part(later)],
        "provenance": later["provenance"],
    }


def matrix(protocol: str, names: tuple[str, ...], limit: int, jobs: int, say: Any) -> dict[str, Any]:
    """Run each mutant from seed 1 on until it is caught; the real protocol must pass the same trials.

    It passes if every check was decided and found nothing. If the trial could not be judged for the real protocol, it
    does not count that the mutant was caught there. Nor does it count if the mutant is not live, but the real protocol
    with the same parameters is not live either: then the search goes on.
    """
    rows = []
    for mutant in subject_of(protocol).family.mutants:
        if names and mutant.name not in names:
            continue
        began = time.monotonic()
        caught = real = None
        outcomes = campaign(protocol, mutant.name, range(1, limit + 1), jobs)
        tried = 0
        for outcome in outcomes:
            tried += 1
            if outcome.failed:
                real = judge_real(protocol, mutant.name, outcome.seed)
                if real.failed == outcome.failed == ("liveness",):
                    continue
                caught = outcome
                break
        outcomes.close()
        word = "valid" if caught is None or real is None else real.verdict
        rows.append(
            {
                "mutant": mutant.name,
                "why": mutant.why,
                "lines": changed_lines(protocol, mutant.name),
                "seed": None if caught is None else caught.seed,
                "tried": tried,
                "caught_by": [] if caught is None else list(caught.failed),
                "reason": "" if caught is None else caught.reason,
                "real_passes_that_seed": word == "valid",
                "real_verdict": word,
                "took_s": round(time.monotonic() - began, 1),
            }
        )
        by = "NOT CAUGHT" if caught is None else ", ".join(caught.failed)
        by += "" if word == "valid" else f", BUT THE REAL PROTOCOL IS {word.upper()} THERE"
        say(f"{mutant.name}: {by} ({plural(tried, 'seed')}, {rows[-1]['took_s']} s)")
    return {"protocol": protocol, "limit": limit, "rows": rows, "provenance": provenance()}


def exit_code(report: dict[str, Any]) -> int:
    """The exit code of a campaign; 1 outranks 3, as everywhere.

    For the real protocol: 1 after a violation, 3 if a seed's verdict is unknown or no seed counts. For a matrix: 1 if a
    mutant was not caught, or if the real protocol fails in a trial where one was; 3 if that is unknown.
    """
    if "rows" in report:
        rows = report["rows"]
        bad = any(row["seed"] is None or row["real_verdict"] == "invalid" for row in rows)
        undecided = not rows or any(row["real_verdict"] == "unknown" for row in rows)
    else:
        bad = bool(report["violations"])
        undecided = report["unknown"] > 0 or report["counted"] == 0
    return worst_exit([EXIT_VIOLATION if bad else EXIT_VALID, EXIT_UNKNOWN if undecided else EXIT_VALID])


@click.command()
@click.argument("protocol")
@click.option("--seeds", default=1000, show_default=True, help="How many seeds the real protocol runs.")
@click.option("--first", default=1, show_default=True, help="The first seed.")
@click.option("--matrix", "as_matrix", is_flag=True, help="Run every mutant until it is caught instead.")
@click.option("--mutant", "mutants", multiple=True, help="With --matrix: only this one (repeatable).")
@click.option("--limit", default=1000, show_default=True, help="With --matrix: maximum seeds per mutant.")
@click.option("--jobs", type=int, default=usable_cores, help="Processes [default: one per core].")
@click.option("--resume", is_flag=True, help="Resume the campaign in the --json file; the counts add up.")
@click.option("--json", "path", type=click.Path(dir_okay=False), help="Write the results to this file.")
def main(
    protocol: str,
    seeds: int,
    first: int,
    as_matrix: bool,
    mutants: tuple[str, ...],
    limit: int,
    jobs: int,
    resume: bool,
    path: str | None,
) -> None:
    """Run PROTOCOL under the full nemesis (torture), with many seeds."""
    earlier: dict[str, Any] | None = None
    try:
        subject_of(protocol).load()
        if resume:
            earlier = read_earlier(protocol, path)
            first = earlier["seeds"][1] + 1
        for name in mutants:
            subject_of(protocol, name).load()
    except UsageError as error:
        click.echo(f"bench: {error}", err=True)
        raise SystemExit(EXIT_USAGE) from None
    try:
        if as_matrix:
            report = matrix(protocol, mutants, limit, jobs, click.echo)
        else:
            report = summary(protocol, range(first, first + seeds), jobs, click.echo)
    except HarnessError as error:
        click.echo(f"bench: {error}", err=True)
        raise SystemExit(EXIT_HARNESS) from None
    if not as_matrix:
        if earlier is not None:
            report = merged(earlier, report)
        shown = {name: value for name, value in report.items() if name != "provenance"}
        click.echo(msgspec.json.format(msgspec.json.encode(shown)).decode())
    if path is not None:
        write_file(Path(path), msgspec.json.format(msgspec.json.encode(report)) + b"\n")
    raise SystemExit(exit_code(report))


if __name__ == "__main__":
    main()
