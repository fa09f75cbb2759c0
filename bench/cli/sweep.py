"""``bench sweep``: a protocol over a grid of parameters, or one of the experiments."""

from __future__ import annotations

import os
from pathlib import Path
from typing import TYPE_CHECKING, Any

import click

from .. import limits, waiting
from ..errors import UsageError
from ..options import (
    DECIDE_HELP,
    EXPLAIN_HELP,
    FULL_TABLE_HELP,
    NO_DECIDE_HELP,
    NUMBER,
    WANT_HELP,
    SectionedCommand,
    command_start,
    joined_values,
    option,
    verb,
)
from . import short_help
from .run_options import FAULTS, LOAD, NETWORK, TRIAL
from .trial_options import OPTIONS, take, trial_options

if TYPE_CHECKING:
    from ..sweep import Options

HELP = """Sweep the parameters of a protocol on Ray actors, or run a sweep script.

PROTOCOL is a protocol, a real system, or a .py file that declares either. Name several to compare them. Each KEY=V1,V2
is an axis: a parameter, nodes, or an option of the load or the network. 'bench sweep PROTOCOL --help' lists them. Each
combination of values is a cell, and by default gets 3 trials on actors. --seeds changes that number, --runtime sim
simulates instead, and --seeds together with --live does both. The options of the trial, its faults, its load and its
network are those of 'bench run', and apply to every cell.

SCRIPT is a file, or a name that 'bench list sweeps' prints. KEY=V1,V2 replaces the values of an axis of its grid. A
script that uses Sweep.of takes all these options and axes, which replace its own. One with its own trial function takes
only --fault of the options of 'bench run'.

\b
Examples:
  bench sweep raft nodes=3,5 rate=100,400 --latency 2ms --duration 3
  bench sweep raft paxos --rate 200 --fault "crash leader at 2s for 2s"
  bench sweep raft --variant "plain: raft pre_vote=false check_quorum=false"
  bench sweep raft delay=1ms,10ms --fault "slow-link leader by {delay} at 2s for 2s"
  bench sweep raft paxos fault="none,crash leader at 1s"
  bench sweep raft paxos nodes=3,5 rate=max --want "p99 <= 20ms"
  bench sweep ring vnodes=1,16 --runtime sim --seeds 50
  bench sweep election_timeout --help
  bench sweep election_timeout nodes=3 --seeds 200 --no-live
  bench sweep election_timeout --baseline runs/before
"""
DETAILS = """An axis may be generated: nodes=3..9:2 is 3,5,7,9, and rate=100..800:x2 is 100,200,400,800. The ends may
have units. range(3,10,2) leaves out its end, as in Python and Hydra.

--variant gives a label to a protocol with its own values of any axes except faults. These replace what --param and the
options give to all trials. The label is a value of the axis protocol, in tables, plots and frames. Variants that differ
in their load or network are conditions, so none of them is recommended.

A placeholder in --fault, such as {delay}, is an axis too. It may stand for the fault's kind, target, size, time or
length, and a column of times is stored in seconds, as delay_s. The axis fault= takes whole faults, or none, and --fault
then adds to every cell. Combinations that a protocol refuses are skipped and listed.

rate=max bisects for each cell's capacity, once for each of 3 seeds, starting from the throughput of a closed loop. A
probe holds if neither its backlog nor its p99 grows, it leaves at most 1% of its requests unserved, and it meets
--want. Probes are short unless --duration or a fault is given, so the capacity is 7% below the highest rate that held.
Where processes share cores, it varies with the machine's speed from one minute to the next. Every probe is a
row, and the one at capacity has the column capacity_ops_s. Overloaded probes do not affect the exit code, but a
violation does, and ends its search. {seed} in --param stands for each trial's seed.

If the load generators limit a live probe, rate=max repeats it with up to twice as many, unless --generators is given.
Each needs a client and a CPU of its own; those of real servers run on the sweep's machine. If none can be added, the
capacity is a lower bound, and the answer says why.

With --bin, your own program is swept. arg.NAME=V1,V2 replaces {NAME} in its --args, or else adds --NAME=V1, and
env.NAME=V1,V2 sets an environment variable.

A sweep that was interrupted resumes when --out names its folder. --out also takes a URI, such as s3://BUCKET/NAME.
"""
SHORT = short_help.ShortHelp(
    examples={
        "Measure each combination of nodes and rate on Ray actors": (
            "bench sweep raft nodes=3,5 rate=100,400 --latency 2ms --duration 2"
        ),
        "Compare two protocols while their leader crashes": (
            'bench sweep raft paxos --rate 200 --fault "crash leader at 1s for 1s"'
        ),
        "Find the highest rate that each sustains, in the simulator": "bench sweep raft paxos rate=max --runtime sim",
        "List what a sweep of raft can vary": "bench sweep raft --help",
    },
    options={
        "--fault": short_help.FAULT,
        "--rate": "Operations per second. Without it, a closed loop.",
        "--duration": "Length of each trial's load, such as 500ms or 10s.",
        "--latency": "One-way delay of each message, such as 2ms.",
        "--runtime": "Simulate, or run on Ray actors (the default).",
        "--seeds": "Trials for each combination of values.",
        "--want": "Choose a setting, as in 'p99 <= 50ms, then outage'.",
        "--decide": "Add trials until one setting wins, or they are equal.",
        "--address": "Use a running Ray cluster; auto finds it.",
    },
)


@trial_options
@verb("sweep", HELP, first=(FAULTS, "What", TRIAL, LOAD, NETWORK), details=DETAILS)
@click.argument("script", required=False, metavar="[PROTOCOL...|SCRIPT]")
@click.argument("overrides", nargs=-1, metavar="[KEY=V1,V2]...")
@option(
    "What",
    "--protocol",
    multiple=True,
    metavar="NAME",
    help="Sweep this protocol, even if a script has the same name; repeatable.",
)
@option(
    "What",
    "--variant",
    multiple=True,
    metavar='"LABEL: PROTOCOL NAME=VALUE..."',
    help="A protocol with its own settings, compared under this label; repeatable.",
)
@option(
    "Size",
    "--seeds",
    type=int,
    help="Exact number of simulated trials per cell, or of live ones if none is simulated. Each cell gets its "
    "first seed before any gets its second.  [default: the script's; 3 live or 20 simulated]",
)
@option(
    "Size",
    "--precision",
    type=NUMBER,
    metavar="SHARE",
    help="Add seeds until intervals are within +- this share. Each cell is analysed after every 20 seeds, up to 200, "
    "with intervals that are widened for these interim analyses (Bonferroni).  [default: the script's]",
)
@option(
    "Size",
    "--live",
    type=int,
    help="Live trials per cell. Every other pass runs backwards, so that a machine that slows down does not penalize "
    "the last cells.  [default: the script's; 3]",
)
@option("Size", "--decide", is_flag=True, help=DECIDE_HELP)
@option("Size", "--no-decide", is_flag=True, help=NO_DECIDE_HELP)
@option("Size", "--no-live", is_flag=True, help="Simulation only.")
@option("Size", "--cells", type=int, help="Run only this many cells, from the first.  [default: all]")
@option(
    "Size",
    "--budget",
    type=NUMBER,
    metavar="SECONDS",
    help="Total time. Without --seeds or --decide, seeds are added until it is spent.  [default: the script's]",
)
@option(
    "Size",
    "--runtime",
    type=click.Choice(["sim", "ray"]),
    help="Use only this runtime.  [default: ray; both for a script with its own trial function]",
)
@option("Where", "--jobs", type=int, help="Trials that run in parallel.  [default: as many as there are CPUs for]")
@option(
    "Size",
    "--service",
    metavar="default|calibrated",
    help="Simulated service times: fixed, or calibrated from this machine's floor.  [default: the script's]",
)
@option(
    "Where",
    "--address",
    metavar="HOST:PORT",
    help="Address of a running Ray cluster, or auto. In Ray's dashboard, an actor is named after its sweep and its "
    "node, or is a spare that may replace any node. Its running task names the current trial, as in "
    "'raft seed 3: n2'.  [default: this machine alone]",
)
@option("Where", "--wait", type=float, metavar="SECONDS", help=waiting.HELP)
@option("Where", "--no-floor", is_flag=True, help=waiting.NO_FLOOR_HELP)
@option(
    "Where",
    "--out",
    metavar="FOLDER|URI",
    help="Output folder or URI. If it holds trials, they are resumed.  [default: a new one in runs/]",
)
@option("Where", "--evidence-mb", type=NUMBER, metavar="MB", help=limits.EVIDENCE_HELP)
@option("Output", "--want", metavar="GOAL", help=f"{WANT_HELP}  [default: none]")
@option("Output", "--show", multiple=True, metavar="METRIC,...", help="More columns for the table.  [default: none]")
@option("Output", "--full-table", is_flag=True, help=FULL_TABLE_HELP)
@option("Output", "--explain", is_flag=True, help=EXPLAIN_HELP)
@option("Output", "--note", multiple=True, metavar="TEXT", help="A sentence for the report's first screen; repeatable.")
@option("Output", "--baseline", metavar="RUN", help="Compare with an earlier run; exit code 4 for a regression.")
@option("Output", "--fail-on-harm", is_flag=True, help="Exit with code 4 if a trial did harm, such as a lost write.")
@option("Output", "--force", is_flag=True, help="Compare even if the baseline comes from another machine.")
@option(
    "Output",
    "--dry-run",
    is_flag=True,
    help="Print the cells and an estimate of the time; store nothing.",
)
@option("Output", "--publish", is_flag=True, help="Write the table, plots and provenance to results/SECTION/SWEEP/.")
@option(
    "Output",
    "--publish-as",
    metavar="LABEL",
    help="Publish a variant as SWEEP-LABEL. For a protocol, give SECTION/NAME.  [default: none]",
)
@option("Output", "--plain", is_flag=True, help="Print plain lines instead of a live table.")
@option("Other", "-h", "short_help", is_flag=True, help=f"{short_help.HELP} After a name, the same as --help.")
@option("Other", "--help", "show_help", is_flag=True, help="Show this message, or the axes of what is swept.")
def command(script: str | None, overrides: tuple[str, ...], **given: Any) -> int:
    """List, or hand over to the sweep."""
    from . import listing

    of_trials = take(given)
    words = [] if script is None else list(joined_values([script, *overrides]))
    axes = [word for word in words if "=" in word and not os.path.isfile(word)]
    names = [*given["protocol"], *(word for word in words if word not in axes)]
    variants = given["variant"]
    if not names and not variants and ("bin" in of_trials or any(word.startswith("bin=") for word in axes)):
        names = ["program"]
    if not names and not variants:
        if given["show_help"]:
            click.echo(click.get_current_context().get_help())
        elif given["short_help"]:
            click.echo(SHORT.text(click.get_current_context()))
        elif axes or of_trials:
            raise UsageError("name a protocol or a script to sweep, as in: bench sweep raft nodes=3,5")
        else:
            click.echo(SHORT.text(click.get_current_context()) + "\n")
            listing.sections()
        return 0

    from ..sweep import execute, load
    from ..sweep.preparing import script_name
    from .axes import assignments
    from .sweep_from_arguments import for_script, protocol_sweep, script_of
    from .variants import Variant

    beside = [*of_trials, *["variant"] * bool(variants)]
    path = None if given["protocol"] or not names else script_of(names[0], others=names[1:], trial_options=beside)
    if given["show_help"] or given["short_help"]:
        names = list(dict.fromkeys([*names, *(Variant.parse(each).protocol for each in variants)]))
        click.echo(_protocol_help(names) if path is None else _script_help(names[0], path))
        return 0
    options = _options(given)
    if path is None:
        return execute(*protocol_sweep(names, assignments(axes), of_trials, options, variants))
    words.remove(names[0])
    sweep = load(path)
    return execute(sweep, for_script(sweep, names[0], options, words, of_trials, variants), script_name(path), path)


def _options(given: dict[str, Any]) -> Options:
    if given["no_live"] and given["live"]:
        raise UsageError("give --live or --no-live, not both")
    for name in ("seeds", "live", "jobs", "budget"):
        least = 1 if name == "jobs" else 0
        if given[name] is not None and given[name] < least:
            raise UsageError(f"--{name} {given[name]:g} is out of range: at least {least}")
    if given["address"] is not None:
        from ..runtime.address import probe

        probe(given["address"])

    from ..results.mirror import folder_for
    from ..results.single_runs import locate
    from ..sweep import Options

    return Options(
        seeds=given["seeds"],
        live=0 if given["no_live"] else given["live"],
        budget_s=given["budget"],
        runtime=given["runtime"],
        jobs=given["jobs"],
        service=given["service"],
        address=given["address"],
        wait_s=given["wait"],
        floor=not given["no_floor"],
        evidence_mb=given["evidence_mb"],
        out=None if given["out"] is None else folder_for(given["out"]),
        baseline=None if given["baseline"] is None else locate(given["baseline"]),
        force=given["force"],
        dry_run=given["dry_run"],
        plain=True if given["plain"] else None,
        precision=given["precision"],
        cells=given["cells"],
        publish="" if given["publish"] and given["publish_as"] is None else given["publish_as"],
        fail_on_harm=given["fail_on_harm"],
        want=given["want"] or "",
        show=given["show"],
        notes=given["note"],
        decide=given["decide"],
        no_decide=given["no_decide"],
        explain=given["explain"],
        full_table=given["full_table"],
        began=command_start(),
    )


def _script_help(script: str, path: Path) -> str:
    """The help of one script: its axes, and the options that apply to it."""
    from ..sweep.explain import axes_help
    from ..sweep.scripts import load

    context, sweep = click.get_current_context(), load(path)
    refused = {"protocol", *({*OPTIONS, "variant"} - {"fault"} if sweep.origin is None else ())}
    taken = [each for each in context.command.params if each.name not in refused]
    options = context.make_formatter()
    SectionedCommand("sweep", params=taken).format_options(context, options)
    usage = f"Usage: bench sweep {script} [OPTIONS] [AXIS=VALUE,VALUE]..."
    return "\n\n".join([usage, sweep.question, axes_help(sweep, path), options.getvalue().strip("\n")])


def _protocol_help(names: list[str]) -> str:
    """The help of a sweep without a script: what can be an axis."""
    from ..subject import protocol_of, subject_of
    from .axes import Subject
    from .systems import TAKEN

    subject, text = Subject(tuple(map(protocol_of, names))), click.get_current_context().make_formatter()
    text.write_usage(f"bench sweep {' '.join(names)}", "[OPTIONS] [AXIS=VALUE,VALUE]...")
    for protocol in subject.protocols:
        parameters = [each[protocol] for each in subject.parameters.values() if protocol in each]
        if parameters:
            with text.section(f"Axes of {protocol}, with their defaults"):
                text.write_dl([(f"{each.name}={each.default}", each.doc.replace("``", "")) for each in parameters])
    with text.section("Axes that are also options (see 'bench sweep --help')"):
        real = any(subject_of(each).real for each in subject.protocols)
        axes = [name for name, option in subject.varied.items() if option in TAKEN or not real]
        text.write_text(", ".join(name for name in axes if not name.endswith("_s")))
    with text.section("Axes of faults"):
        text.write_text("fault, and each {placeholder} in a fault")
    return text.getvalue().rstrip()
