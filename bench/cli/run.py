"""``bench run``: one trial, judged."""

from __future__ import annotations

from dataclasses import replace
from typing import Any

import click

from .. import limits, waiting
from ..options import EXPLAIN_HELP, NUMBER, SIZE, SIZE_PER_SECOND, option, verb
from . import short_help

HELP = """Run one trial of PROTOCOL and check it.

PROTOCOL is a protocol, a real system such as etcd, or a .py file. 'bench list' shows the protocols, their parameters
and mutants, and 'bench systems' shows the real systems. A protocol is simulated, unless you give --runtime ray. Several
names run one after the other, under the same load and faults, and end in one table.

Latencies are one way, with a unit (2ms). A TIME takes one too (500ms, 2s), or is in seconds.

\b
Examples:
  bench run raft
  bench run raft --nodes 5 --runtime ray --clients 16 --duration 10 \\
      --latency "lognormal(2ms, 0.5)" --fault "crash leader at 5s for 2s" \\
      --param election_timeout_s=0.15..0.3 --seed 7 --json out.json
  bench run raft --rate 500 --nemesis crash,partition
  bench run raft --mutant vote-not-persisted
  bench run etcd pysyncobj raft
"""
DETAILS = """A .py file declares a protocol (a Family) or your own server, or is a scenario that 'bench shrink' or
'bench explore' wrote. A real system runs as server processes. Latency and faults of links reach its clients as they
reach those of a protocol.

With --bin, the servers are your own program, in any language, which speaks Maelstrom's protocol on stdin and stdout.
It needs no PROTOCOL, and runs beside those that are named: bench run raft etcd --bin ./node --workload lin-kv.

With --connect, a Cassandra, etcd, Kafka, PostgreSQL or Redis that you already run is loaded instead, by default with 50
operations per second. The run writes only to a fresh prefix or schema, which it prints and removes. It injects no fault
into the server; you may, by hand. Credentials come from the environment (REDISCLI_AUTH, PGPASSWORD, ETCDCTL_USER and
others) or from --credentials, never from the URL: bench run redis --connect redis://127.0.0.1:6379.

A mutant without --seed is tried with one seed after the other (for some seconds) until a violation shows, under the
full nemesis (--torture) unless other options shape the trial. Some mutants set parameters, which the run names and
--param overrides. A mutant without --fault gets the nemesis, unless --nemesis none is given.

Live nodes that share a process (--actor-nodes) crash and pause one by one, within it; the target host:n3, or any that
includes all nodes of a process, kills or stops the process. With --restart ray, a fault's down time does not apply to
killed processes: Ray starts them again at once, which takes a second or two. The supervisor keeps up to six spare
processes, and one more for each node beyond ten, so it restarts a killed node on schedule.
"""
SHORT = short_help.ShortHelp(
    examples={
        "Simulate Raft under load, and crash its leader": (
            'bench run raft --rate 200 --fault "crash leader at 2s for 1s"'
        ),
        "Run it on real processes, with 2 ms of delay each way": (
            "bench run raft --runtime ray --latency 2ms --duration 3"
        ),
        "Compare two protocols under the same random faults": "bench run raft paxos --rate 200 --nemesis",
        "Measure a real system ('bench systems' lists them)": "bench run etcd --rate 100 --duration 3",
    },
    options={
        "--fault": short_help.FAULT,
        "--nemesis": "Inject random faults, drawn from the seed.",
        "--runtime": "Simulate (the default), or run real processes.",
        "--nodes": "Number of servers.",
        "--param": "Set a parameter. See 'bench list PROTOCOL'.",
        "--rate": "Operations per second. Without it, a closed loop.",
        "--duration": "Length of the load, such as 500ms or 10s.",
        "--latency": "One-way delay of each message, such as 2ms.",
        "--explain": "Show where the mean latency is spent.",
    },
)
TRIAL, LOAD, NETWORK, FAULTS, OUTPUT = "Trial", "Load", "Network", "Faults", "Output"
PROGRAM = "Your own program"
EXISTING = "A server that you already run"
DISTRIBUTION = (
    "Key distribution: uniform, zipfian, hotspot, latest or sequential.  [default: uniform; latest for ycsb-d]"
)


@verb("run", HELP, first=(FAULTS,), details=DETAILS)
@click.argument("protocol", required=False)
@click.argument("others", nargs=-1)
@option(
    TRIAL,
    "--runtime",
    default="sim",
    show_default=True,
    metavar="sim|ray",
    help="Simulator (sim) or real processes (ray). Real systems and --bin are never simulated.",
)
@option(TRIAL, "--nodes", type=int, help="Number of servers.  [default: 3; a real system has its own]")
@option(TRIAL, "--seed", type=int, help="Seed of all random choices.  [default: 1]")
@option(
    TRIAL,
    "--duration",
    metavar="TIME",
    help="Length of the load.  [default: 1s in the simulator, or 5s with faults; 10s on actors; 5s or more for a real "
    "system; 2s or more in bench tune]",
)
@option(
    TRIAL,
    "--warmup",
    metavar="TIME",
    help="Initial part of the load that is checked but not measured. An outage in it still counts.  [default: 0]",
)
@option(
    TRIAL,
    "--liveness",
    metavar="TIME",
    help="Time allowed for recovery after all faults are healed.  [default: 10, or as needed]",
)
@option(TRIAL, "--param", multiple=True, metavar="NAME=VALUE", help="A parameter of the protocol; repeatable.")
@option(
    TRIAL,
    "--mutant",
    metavar="NAME",
    help=(
        "Run this classic mistake instead of the real protocol. It may set parameters, and turns on the nemesis. To "
        "compare it with the protocol, give both the printed parameters and the same --nemesis, --duration and --seed."
    ),
)
@option(
    TRIAL,
    "--service",
    metavar="default|calibrated",
    help="Service times: fixed, or calibrated from this machine's floor (sim).  [default: default]",
)
@option(LOAD, "--clients", type=int, help="Number of clients.  [default: 8]")
@option(LOAD, "--threads", type=int, help="Closed loops per client.  [default: 1]")
@option(LOAD, "--rate", type=NUMBER, help="Operations per second (open loop).  [default: a closed loop]")
@option(
    LOAD,
    "--arrival",
    type=click.Choice(["poisson", "constant"]),
    help="Arrival process of an open loop.  [default: poisson]",
)
@option(
    LOAD,
    "--workload",
    metavar="PRESET|FILE",
    help="Workload, such as ycsb-a, queue or bank, or a property file of YCSB.  [default: the protocol's own]",
)
@option(
    LOAD,
    "--mix",
    metavar="F=SHARE,...",
    help="Shares of operations, as in read=0.9,write=0.1.  [default: the workload's]",
)
@option(
    LOAD,
    "--write-share",
    type=NUMBER,
    metavar="SHARE",
    help="Share of writes, from 0 to 1; the rest are reads. Replaces --workload and --mix.  [default: the workload's]",
)
@option(
    LOAD,
    "--conflict-share",
    type=NUMBER,
    metavar="SHARE",
    help="Share of requests, from 0 to 1, that go to one key; the rest go to keys that no other client uses. "
    "Replaces --keys and --distribution.  [default: all clients share all keys]",
)
@option(LOAD, "--keys", type=int, help="Number of keys.  [default: 16]")
@option(LOAD, "--distribution", metavar="NAME", help=DISTRIBUTION)
@option(LOAD, "--skew", type=NUMBER, help="Exponent of zipfian and latest.  [default: 0.99]")
@option(LOAD, "--zipf", type=NUMBER, metavar="SKEW", help="Short for --distribution zipfian --skew SKEW.")
@option(
    LOAD,
    "--key-draw",
    metavar="NAME",
    help="How the distributions zipfian and latest choose keys. plain follows a Zipf law over the keys. ycsb copies "
    "YCSB's generator, in which the hottest key of zipfian gets a smaller share.  "
    "[default: plain; ycsb with --workload FILE]",
)
@option(
    LOAD,
    "--insert-share",
    type=NUMBER,
    metavar="SHARE",
    help="Share of writes, from 0 to 1, that stand for YCSB's inserts. The number of keys is fixed, so an insert "
    "overwrites the oldest key, which then counts as the newest. Needs --key-draw ycsb.  [default: 0]",
)
@option(
    LOAD,
    "--value-bytes",
    type=SIZE,
    help="Size of a value: bytes, or as in 1KiB (1,024) or 1kB (1,000).  [default: 16]",
)
@option(
    LOAD,
    "--preload/--no-preload",
    default=None,
    help="Write every key once before the load, so that reads find values. These writes are checked, but not "
    "measured.  [default: only with --workload FILE]",
)
@option(
    NETWORK,
    "--network",
    metavar="NAME",
    help="A named network (bench list networks), or a file of round trips. NAME:A+B uses only these regions.  "
    "[default: none]",
)
@option(
    NETWORK,
    "--leader-region",
    metavar="REGION",
    help="Region of --network to which the leader of raft, paxos, vr or zab is moved before the load. After a "
    "failover, any server may lead.  [default: wherever it is elected]",
)
@option(
    NETWORK,
    "--latency",
    metavar="LATENCY",
    help='One-way delay: 2ms, "lognormal(2ms, 0.5)", or a file with ping or mtr output or a table.  [default: 0]',
)
@option(
    NETWORK,
    "--client-latency",
    metavar="LATENCY",
    help="One-way delay between clients and servers.  [default: as between servers]",
)
@option(
    NETWORK,
    "--trace-order",
    metavar="time|shifted|random",
    help="Replay a timed latency trace in order, from a random offset, or sample from it.  [default: time]",
)
@option(NETWORK, "--loss", type=NUMBER, help="Probability that a message is lost.  [default: 0]")
@option(NETWORK, "--duplication", type=NUMBER, help="Probability that a message arrives twice.  [default: 0]")
@option(NETWORK, "--fifo", is_flag=True, help="Deliver the messages of each link in order.")
@option(
    NETWORK,
    "--bandwidth",
    type=SIZE_PER_SECOND,
    help="Bytes per second, as in 10MB, per link and direction; 0 is no limit.  [default: 0]",
)
@option(NETWORK, "--clock-offset", metavar="TIME", help="Wall clocks start within +-TIME (sim).  [default: 0]")
@option(
    NETWORK, "--clock-drift-ppm", type=NUMBER, metavar="PPM", help="Clock rates are within +-PPM (sim).  [default: 0]"
)
@option(
    FAULTS,
    "--fault",
    multiple=True,
    metavar="FAULT",
    help='A fault, such as "crash leader at 2s for 1s", or a change of --rate, such as "surge by 4x at 2s for 1s". '
    "Add \"every 2s\" to repeat it, and give the option again for another fault. 'bench list faults' lists all "
    "kinds, and docs/faults.md in the manual has an example of each.",
)
@option(
    FAULTS,
    "--faults",
    multiple=True,
    metavar="MODEL",
    help="A ready-made schedule of faults for a failure model, such as crash, omission or timing; repeatable.",
)
@option(
    FAULTS,
    "--nemesis",
    is_flag=False,
    flag_value="general",
    metavar="[KINDS]",
    help="Random faults, drawn from the seed. Name their kinds, as in crash,partition, or get a general mix.",
)
@option(FAULTS, "--nemesis-interval", metavar="TIME", help="Mean time between random faults.  [default: 0.5]")
@option(FAULTS, "--nemesis-length", metavar="TIME", help="Mean length of a random fault.  [default: 0.4]")
@option(
    FAULTS, "--torture", is_flag=True, help="Draw the cluster, network, load and frequent faults from the seed (sim)."
)
@option(
    FAULTS,
    "--extremes",
    metavar="NAMES",
    help="Extreme settings for --torture: none, or some of size, knobs, workload, keys, calm, clients, late, slow, "
    "drift, disk, gap.  "
    "[default: drawn by the seed]",
)
@option(OUTPUT, "--json", "json_to", metavar="FILE", help="Write the result as JSON; - for standard output.")
@option(OUTPUT, "--no-store", is_flag=True, help="Do not store the run under runs/.")
@option(
    OUTPUT,
    "--dry-run",
    is_flag=True,
    help="Only for a .py file that declares your own server: print the command line of each member, and run nothing.",
)
@option(OUTPUT, "--shrink", is_flag=True, help="Reduce a violation to a minimal script, stored with the run (sim).")
@option(OUTPUT, "--explain", is_flag=True, help=EXPLAIN_HELP)
@option(OUTPUT, "--quiet", is_flag=True, help="Print the verdict only.")
@option(OUTPUT, "--fail-on-harm", is_flag=True, help="Exit with code 4 if the run is valid but did harm.")
@option(OUTPUT, "--baseline", metavar="RUN", help="Compare with an earlier run; exit code 4 for a regression.")
@option(
    OUTPUT,
    "--tolerate",
    multiple=True,
    metavar="NAME=SHARE",
    help="Tolerated regression against --baseline, as in p99_s=5%; repeatable.",
)
@option(OUTPUT, "--force", is_flag=True, help="Compare even if the --baseline comes from another machine.")
@option(OUTPUT, "--check-budget", type=NUMBER, help="Seconds per checker.  [default: 20]")
@option(OUTPUT, "--invariants/--no-invariants", default=True, help="Check global state after each step (sim).")
@option(OUTPUT, "--spans", is_flag=True, help="Store spans of operations with the run, as an OpenTelemetry file (ray).")
@option(OUTPUT, "--record-mb", type=NUMBER, metavar="MB", help=limits.RECORD_HELP)
@option(OUTPUT, "--codec", is_flag=True, help="Encode and decode every message, as live runs do (sim).")
@option(
    PROGRAM,
    "--bin",
    metavar="FILE",
    help="A Maelstrom node to run as each server. --workload then takes Maelstrom's names.  [default: none]",
)
@option(PROGRAM, "--args", metavar="TEXT", help="Its arguments, as in a shell.  [default: none]")
@option(PROGRAM, "--env", multiple=True, metavar="NAME=VALUE", help="An environment variable for it; repeatable.")
@option(PROGRAM, "--with", "files", multiple=True, metavar="PATH", help="A file or folder that it needs; repeatable.")
@option(PROGRAM, "--log-mb", type=NUMBER, metavar="MB", help=limits.LOG_HELP)
@option(
    EXISTING,
    "--connect",
    metavar="URL",
    help="redis[s]://HOST:PORT, postgresql://USER@HOST:PORT/DATABASE, cassandra[s]://HOST:PORT,..., "
    "kafka[s]://HOST:PORT,..., or for etcd http[s]://HOST:PORT,...  [default: the run starts its own servers]",
)
@option(EXISTING, "--allow-remote", is_flag=True, help="Allow an address that is not a loopback address.")
@option(EXISTING, "--credentials", metavar="FILE", help="File of NAME=VALUE lines.  [default: the environment]")
@option(
    "Cluster", "--address", metavar="HOST:PORT", help="Address of a Ray cluster, or auto.  [default: start a local one]"
)
@option("Cluster", "--wait", type=float, metavar="SECONDS", help=waiting.HELP)
@option("Cluster", "--no-floor", is_flag=True, help=waiting.NO_FLOOR_HELP)
@option(
    "Cluster",
    "--link",
    metavar="tcp|ray|packets",
    help="How messages travel between actors: over TCP streams, or as Ray calls. packets is for real systems: it puts "
    "their members into a private network, even if the trial does not need one.  [default: tcp]",
)
@option(
    "Cluster",
    "--actor-nodes",
    type=int,
    help=(
        "Nodes per actor. A node still crashes alone; the target host:n3 is n3's whole process.  [default: 1 up to "
        "ten nodes, else as few as the cluster's CPUs allow, at most 10]"
    ),
)
@option(
    "Cluster",
    "--machine-per-server",
    is_flag=True,
    help="Give each server a machine of its own, so that an autoscaler adds machines. Fails if there are too few.",
)
@option(
    "Cluster",
    "--restart",
    metavar="supervisor|ray",
    help=(
        "Restart killed processes as scheduled, from spares that were started in advance (supervisor), or at once in "
        "a new process, whatever the fault's down time (ray).  [default: supervisor]"
    ),
)
@option(
    "Cluster",
    "--generators",
    type=int,
    help="Number of load generator processes, on separate machines if possible. Those of real servers run on this "
    "machine.  "
    "[default: 1; rate=max adds more while they are the limit]",
)
@click.option("-h", is_flag=True, is_eager=True, expose_value=False, callback=SHORT.show, help=short_help.HELP)
def command(
    others: tuple[str, ...],
    json_to: str | None,
    no_store: bool,
    quiet: bool,
    shrink: bool,
    address: str | None,
    baseline: str | None,
    tolerate: tuple[str, ...],
    force: bool,
    fail_on_harm: bool = False,
    wait: float | None = None,
    no_floor: bool = False,
    connect: str | None = None,
    allow_remote: bool = False,
    credentials: str | None = None,
    dry_run: bool = False,
    explain: bool = False,
    **given: Any,
) -> int:
    """Validate everything, run, keep, show."""
    from . import programs

    names = programs.among([given["protocol"], *others] if given["protocol"] else [], given)
    if not names:
        raise click.UsageError("Missing argument 'PROTOCOL'.", click.get_current_context())
    given["protocol"], others = names[0], tuple(names[1:])
    if any("://" in each for each in (given["protocol"], *others)):  # it may hold a password, so it is not repeated
        raise click.UsageError("a URL belongs after --connect, as in bench run redis --connect redis://127.0.0.1:6379")
    connecting = None
    if connect is not None:
        if others or address is not None or given["protocol"].endswith(".py"):
            raise click.UsageError("--connect takes the name of one system, and no scenario or --address")
        from .connect import Connecting

        connecting = Connecting(given["protocol"], connect, allow_remote, credentials)
        given = connecting.defaults(given)
    elif allow_remote or credentials is not None:
        raise click.UsageError("--allow-remote and --credentials belong to --connect: give that too")
    from ..plugins import declares_family, protocol_of

    if dry_run:
        return _dry_run(given, others)
    if given["protocol"].endswith(".py") and not others and not declares_family(given["protocol"]):
        if fail_on_harm:
            raise click.UsageError("a scenario defines what it expects: leave --fail-on-harm out")
        if explain:
            raise click.UsageError("a scenario measures no latency: leave --explain out")
        return _script(given, json_to, quiet)
    from .systems import for_system, is_system

    if stray := next((each for each in others if "=" in each), None):  # no name, but a parameter without its option
        raise click.UsageError(f"Got unexpected extra argument ({stray})", click.get_current_context())
    given["protocol"], others = protocol_of(given["protocol"]), tuple(map(protocol_of, others))
    if others:
        from .execute import Output
        from .run_several import run_beside

        if baseline is not None or tolerate or force:
            raise click.UsageError("--baseline, --tolerate and --force apply only to a run of one protocol or system")
        shown = Output(json_to=json_to, store=not no_store, quiet=quiet, shrink=shrink, fail_on_harm=fail_on_harm)
        shown = replace(shown, explain=explain)
        return run_beside((given["protocol"], *others), given, shown, address, wait, floor=not no_floor)
    if is_system(given["protocol"]):
        given = for_system(given)
    given = programs.live(given)
    from ..errors import UsageError
    from ..runtime.address import probe
    from .build import RunOptions, build_trial
    from .execute import Output, execute
    from .store import check_runs, check_writable

    options = RunOptions(**given)
    trial = build_trial(options)
    output = Output(json_to, not no_store, quiet, force=force, shrink=shrink, fail_on_harm=fail_on_harm)
    if explain:
        from ..explanation import check_explainable

        check_explainable([trial])
        output = replace(output, explain=True)
    if baseline is None and (tolerate or force):
        raise UsageError(
            f"--{'tolerate' if tolerate else 'force'} applies only to a comparison: give --baseline RUN too"
        )
    if baseline is not None:
        from .compare import read_baseline, shares

        output = replace(output, baseline=read_baseline(baseline, force), tolerated=shares(tolerate))
    if shrink and (no_store or trial.runtime != "sim"):
        raise UsageError(
            "--shrink applies only to simulated runs that are stored: for a live run, 'bench shrink RUN' afterwards"
        )
    if output.json_path is not None:
        check_writable(output.json_path)
    if output.store:
        check_runs()
    if address is not None:
        if trial.runtime != "ray":
            raise UsageError("--address applies only to a live cluster: give --runtime ray too")
        probe(address)
    if connecting is not None:
        visit = connecting.visit(trial)
        return execute(options, visit.trial, output, None, visit)
    return execute(options, trial, output, address, wait=wait, floor=not no_floor)


def _dry_run(given: dict[str, Any], others: tuple[str, ...]) -> int:
    """Print the command lines of a user's own server."""
    from ..bundle.systems import KNOWN
    from ..plugins import protocol_of
    from ..run import own_commands
    from .build import RunOptions, build_trial
    from .systems import for_system

    if others or (name := protocol_of(given["protocol"])) not in KNOWN:
        raise click.UsageError("--dry-run takes one file that declares a real server, as in bench run kv.py --dry-run")
    trial = build_trial(RunOptions(**for_system(given | {"protocol": name})))
    print(*own_commands(trial), sep="\n")
    return 0


def _script(given: dict[str, Any], json_to: str | None, quiet: bool) -> int:
    """Of a scenario."""
    from pathlib import Path

    from ..errors import UsageError
    from .build import RunOptions
    from .scenario import run_script
    from .store import check_writable

    usual = RunOptions(protocol="")
    for name, value in given.items():
        if name != "protocol" and value != getattr(usual, name):
            raise UsageError(f"a scenario defines what is run: leave --{name.replace('_', '-')} out")
    if json_to not in (None, "-"):
        check_writable(Path(json_to))
    return run_script(given["protocol"], quiet=quiet, json_to=json_to)
