"""The options of ``bench run``. Sweeps and studies take those that describe a trial too."""

from __future__ import annotations

import click

from .. import limits, waiting
from ..hidden import hide, hide_parameter
from ..options import EXPLAIN_HELP, NUMBER, SHARE, SIZE, SIZE_PER_SECOND, F, option

TRIAL, LOAD, NETWORK, FAULTS, OUTPUT = "Trial", "Load", "Network", "Faults", "Output"
PROGRAM = "Your own program"
EXISTING = "A server that you already run"
DISTRIBUTION = (
    "Key distribution: uniform, zipfian, hotspot, latest or sequential.  [default: uniform; latest for ycsb-d]"
)

_OPTIONS = (
    option(
        TRIAL,
        "--runtime",
        default="sim",
        show_default=True,
        metavar="sim|ray",
        help="Simulator (sim) or real processes (ray). Real systems and --bin are never simulated.",
    ),
    option(TRIAL, "--nodes", type=int, help="Number of servers.  [default: 3; a real system has its own]"),
    option(TRIAL, "--seed", type=int, help="Seed of all random choices.  [default: 1]"),
    option(
        TRIAL,
        "--duration",
        metavar="TIME",
        help="Length of the load.  [default: 1s in the simulator, or 5s with faults; 10s on actors; 5s or more for a "
        "real system; 2s or more in bench tune]",
    ),
    option(
        TRIAL,
        "--warmup",
        metavar="TIME",
        help="Initial part of the load that is checked but not measured. An outage in it still counts.  [default: 0]",
    ),
    option(
        TRIAL,
        "--liveness",
        metavar="TIME",
        help="Time allowed for recovery after all faults are healed.  [default: 10, or as needed]",
    ),
    option(
        TRIAL,
        "--param",
        multiple=True,
        callback=lambda context, option, texts: tuple(map(hide_parameter, texts)),
        metavar="NAME=VALUE",
        help="A parameter of the protocol; repeatable.",
    ),
    option(
        TRIAL,
        "--mutant",
        metavar="NAME",
        help=(
            "Run this classic mistake instead of the real protocol. It may set parameters, and turns on the nemesis. "
            "To compare it with the protocol, give both the printed parameters and the same --nemesis, --duration and "
            "--seed."
        ),
    ),
    option(
        TRIAL,
        "--service",
        metavar="default|calibrated",
        help="Service times: fixed, or calibrated from this machine's floor (sim).  [default: default]",
    ),
    option(LOAD, "--clients", type=int, help="Number of clients.  [default: 8]"),
    option(LOAD, "--threads", type=int, help="Closed loops per client.  [default: 1]"),
    option(LOAD, "--rate", type=NUMBER, help="Operations per second (open loop).  [default: a closed loop]"),
    option(
        LOAD,
        "--arrival",
        type=click.Choice(["poisson", "constant"]),
        help="Arrival process of an open loop.  [default: poisson]",
    ),
    option(
        LOAD,
        "--workload",
        metavar="PRESET|FILE",
        help="Workload, such as ycsb-a, queue or bank, or a property file of YCSB.  [default: the protocol's own]",
    ),
    option(
        LOAD,
        "--mix",
        metavar="F=SHARE,...",
        help="Shares of operations, as in read=0.9,write=0.1.  [default: the workload's]",
    ),
    option(
        LOAD,
        "--write-share",
        type=SHARE,
        metavar="SHARE",
        help="Share of writes, from 0 to 1; the rest are reads. Replaces --workload and --mix.  "
        "[default: the workload's]",
    ),
    option(
        LOAD,
        "--conflict-share",
        type=SHARE,
        metavar="SHARE",
        help="Share of requests, from 0 to 1, that go to one key; the rest go to keys that no other client uses. "
        "Replaces --keys and --distribution.  [default: all clients share all keys]",
    ),
    option(LOAD, "--keys", type=int, help="Number of keys.  [default: 16]"),
    option(LOAD, "--distribution", metavar="NAME", help=DISTRIBUTION),
    option(LOAD, "--skew", type=NUMBER, help="Exponent of zipfian and latest.  [default: 0.99]"),
    option(LOAD, "--zipf", type=NUMBER, metavar="SKEW", help="Short for --distribution zipfian --skew SKEW."),
    option(
        LOAD,
        "--key-draw",
        metavar="NAME",
        help="How the distributions zipfian and latest choose keys. plain follows a Zipf law over the keys. ycsb "
        "copies YCSB's generator, in which the hottest key of zipfian gets a smaller share.  "
        "[default: plain; ycsb with --workload FILE]",
    ),
    option(
        LOAD,
        "--insert-share",
        type=SHARE,
        metavar="SHARE",
        help="Share of writes, from 0 to 1, that stand for YCSB's inserts. The number of keys is fixed, so an insert "
        "overwrites the oldest key, which then counts as the newest. Needs --key-draw ycsb.  [default: 0]",
    ),
    option(
        LOAD,
        "--value-bytes",
        type=SIZE,
        help="Size of a value: bytes, or as in 1KiB (1,024) or 1kB (1,000).  [default: 16]",
    ),
    option(
        LOAD,
        "--preload/--no-preload",
        default=None,
        help="Write every key once before the load, so that reads find values. These writes are checked, but not "
        "measured.  [default: only with --workload FILE]",
    ),
    option(
        NETWORK,
        "--network",
        metavar="NAME",
        help="A named network (bench list networks), or a file of round trips. NAME:A+B uses only these regions.  "
        "[default: none]",
    ),
    option(
        NETWORK,
        "--server-regions",
        metavar="A+A+B",
        help="Region of --network for each server, as in VA+VA+EU or VA:2+EU. With --nodes, the list is repeated or "
        "cut.  [default: all regions in turn]",
    ),
    option(
        NETWORK,
        "--client-regions",
        metavar="A+B",
        help="Regions of --network that the clients take in turn.  [default: all]",
    ),
    option(
        NETWORK,
        "--leader-region",
        metavar="REGION",
        help="Region of --network to which the leader of raft, paxos, vr or zab is moved before the load. After a "
        "failover, any server may lead.  [default: wherever it is elected]",
    ),
    option(
        NETWORK,
        "--latency",
        metavar="LATENCY",
        help='One-way delay: 2ms, "lognormal(2ms, 0.5)", or a file with ping or mtr output or a table.  [default: 0]',
    ),
    option(
        NETWORK,
        "--client-latency",
        metavar="LATENCY",
        help="One-way delay between clients and servers.  [default: as between servers]",
    ),
    option(
        NETWORK,
        "--trace-order",
        metavar="time|shifted|worst|random",
        help="Replay a timed latency trace from its beginning, a random offset or its worst stretch, or sample from "
        "it.  [default: time]",
    ),
    option(NETWORK, "--loss", type=SHARE, help="Probability that a message is lost, as 0.01 or 1%.  [default: 0]"),
    option(NETWORK, "--duplication", type=SHARE, help="Probability that a message arrives twice.  [default: 0]"),
    option(NETWORK, "--fifo", is_flag=True, help="Keep each link's order: a slow message holds up those behind it."),
    option(
        NETWORK,
        "--reliable/--no-reliable",
        default=None,
        help="Links behave as TCP does: they keep the order, and a loss becomes a delay.  [default: only beside a real "
        "server]",
    ),
    option(
        NETWORK,
        "--bandwidth",
        type=SIZE_PER_SECOND,
        help="Bytes per second, as in 10MB, or bits, as in 100Mbit, per link and direction; "
        "0 is no limit.  [default: 0]",
    ),
    option(NETWORK, "--clock-offset", metavar="TIME", help="Wall clocks start within +-TIME (sim).  [default: 0]"),
    option(
        NETWORK,
        "--clock-drift-ppm",
        type=NUMBER,
        metavar="PPM",
        help="Clock rates are within +-PPM (sim).  [default: 0]",
    ),
    option(
        FAULTS,
        "--fault",
        multiple=True,
        metavar="FAULT",
        help='A fault, such as "crash leader at 2s for 1s", or a change of --rate, such as "surge by 4x at 2s for 1s". '
        "Add \"every 2s\" to repeat it, and give the option again for another fault. 'bench list faults' lists all "
        "kinds, and docs/faults.md in the manual has an example of each.",
    ),
    option(
        FAULTS,
        "--faults",
        multiple=True,
        metavar="MODEL",
        help="A ready-made schedule of faults for a failure model, such as crash, omission or timing; repeatable.",
    ),
    option(
        FAULTS,
        "--nemesis",
        is_flag=False,
        flag_value="general",
        metavar="[KINDS]",
        help="Random faults, drawn from the seed. Name their kinds, as in crash,partition, or get a general mix.",
    ),
    option(FAULTS, "--nemesis-interval", metavar="TIME", help="Mean time between random faults.  [default: 0.5]"),
    option(FAULTS, "--nemesis-length", metavar="TIME", help="Mean length of a random fault.  [default: 0.4]"),
    option(
        FAULTS,
        "--torture",
        is_flag=True,
        help="Take a real system through a tour of faults. For a protocol, draw the cluster, network, load and "
        "frequent faults from the seed (sim).",
    ),
    option(
        FAULTS,
        "--extremes",
        metavar="NAMES",
        help="Extreme settings for --torture: none, or some of size, knobs, workload, keys, calm, clients, late, slow, "
        "drift, disk, gap.  "
        "[default: drawn by the seed]",
    ),
    option(OUTPUT, "--json", "json_to", metavar="FILE", help="Write the result as JSON; - for standard output."),
    option(OUTPUT, "--no-store", is_flag=True, help="Do not store the run under runs/."),
    option(
        OUTPUT,
        "--dry-run",
        is_flag=True,
        help="Only for a .py file that declares your own server: print the command line of each member, and run "
        "nothing.",
    ),
    option(OUTPUT, "--shrink", is_flag=True, help="Reduce a violation to a minimal script, stored with the run (sim)."),
    option(OUTPUT, "--explain", is_flag=True, help=EXPLAIN_HELP),
    option(OUTPUT, "--quiet", is_flag=True, help="Print the verdict only."),
    option(OUTPUT, "--fail-on-harm", is_flag=True, help="Exit with code 4 if the run is valid but did harm."),
    option(OUTPUT, "--baseline", metavar="RUN", help="Compare with an earlier run; exit code 4 for a regression."),
    option(
        OUTPUT,
        "--tolerate",
        multiple=True,
        metavar="NAME=SHARE",
        help="Tolerated regression against --baseline, as in p99_s=5%; repeatable.",
    ),
    option(OUTPUT, "--force", is_flag=True, help="Compare even if the --baseline comes from another machine."),
    option(OUTPUT, "--check-budget", type=NUMBER, help="Seconds per checker.  [default: 20]"),
    option(OUTPUT, "--invariants/--no-invariants", default=True, help="Check global state after each step (sim)."),
    option(
        OUTPUT, "--spans", is_flag=True, help="Store spans of operations with the run, as an OpenTelemetry file (ray)."
    ),
    option(OUTPUT, "--record-mb", type=NUMBER, metavar="MB", help=limits.RECORD_HELP),
    option(OUTPUT, "--codec", is_flag=True, help="Encode and decode every message, as live runs do (sim)."),
    option(
        PROGRAM,
        "--bin",
        metavar="FILE",
        help="A Maelstrom node to run as each server. --workload then takes Maelstrom's names.  [default: none]",
    ),
    option(PROGRAM, "--args", metavar="TEXT", help="Its arguments, as in a shell.  [default: none]"),
    option(
        PROGRAM,
        "--env",
        multiple=True,
        metavar="NAME=VALUE",
        callback=lambda context, option, texts: tuple(map(hide, texts)),
        help="An environment variable for it, whose value is not stored; repeatable. NAME alone passes on your own.",
    ),
    option(
        PROGRAM, "--with", "files", multiple=True, metavar="PATH", help="A file or folder that it needs; repeatable."
    ),
    option(PROGRAM, "--log-mb", type=NUMBER, metavar="MB", help=limits.LOG_HELP),
    option(
        EXISTING,
        "--connect",
        metavar="URL",
        help="redis[s]://HOST:PORT, postgresql://USER@HOST:PORT/DATABASE, cassandra[s]://HOST:PORT,..., "
        "kafka[s]://HOST:PORT,..., or for etcd http[s]://HOST:PORT,...  [default: the run starts its own servers]",
    ),
    option(EXISTING, "--allow-remote", is_flag=True, help="Allow an address that is not a loopback address."),
    option(EXISTING, "--credentials", metavar="FILE", help="File of NAME=VALUE lines.  [default: the environment]"),
    option(
        "Cluster",
        "--address",
        metavar="HOST:PORT",
        help="Address of a Ray cluster, or auto.  [default: start a local one]",
    ),
    option("Cluster", "--wait", type=float, metavar="SECONDS", help=waiting.HELP),
    option("Cluster", "--no-floor", is_flag=True, help=waiting.NO_FLOOR_HELP),
    option(
        "Cluster",
        "--link",
        metavar="tcp|ray|packets|proxy",
        help="How messages travel between actors: over TCP streams, or as Ray calls. The others are for real systems: "
        "packets gives them a private network, and proxy the TCP proxy, even if the trial needs neither.  "
        "[default: tcp]",
    ),
    option(
        "Cluster",
        "--actor-nodes",
        type=int,
        help=(
            "Nodes per actor. A node still crashes alone; the target host:n3 is n3's whole process.  [default: 1 up to "
            "ten nodes, else as few as the cluster's CPUs allow, at most 10]"
        ),
    ),
    option(
        "Cluster",
        "--machine-per-server",
        is_flag=True,
        help="Give each server a machine of its own, so that an autoscaler adds machines. Fails if there are too few.",
    ),
    option(
        "Cluster",
        "--restart",
        metavar="supervisor|ray",
        help=(
            "Restart killed processes as scheduled, from spares that were started in advance (supervisor), or at once "
            "in a new process, whatever the fault's down time (ray).  [default: supervisor]"
        ),
    ),
    option(
        "Cluster",
        "--generators",
        type=int,
        help="Number of load generator processes, on separate machines if possible. Those of real servers run on this "
        "machine.  "
        "[default: 1; rate=max adds more while they are the limit]",
    ),
)


def run_options(function: F) -> F:
    """Give a command all of these options, in this order."""
    for each in reversed(_OPTIONS):
        function = each(function)
    return function
