"""What does it cost to tolerate a lying server, and what does a lie do to Raft?

PBFT on four servers is compared with Raft on three. Both survive the loss of one server, but only PBFT tolerates one
that lies. The first part measures messages, signatures, latency and throughput on a local network. In the second, one
server lies, and the histories and replicas are checked.

Signatures take as long as Ed25519 does, or no time at all. The paper's PBFT, which uses message authentication codes,
lies between the two.
"""

from __future__ import annotations

import dataclasses
from typing import TYPE_CHECKING, Any

import msgspec

from bench.assessment.assess import assess
from bench.errors import UsageError
from bench.faults.spec import Byzantine
from bench.history import OK
from bench.network import Lognormal, Network
from bench.provenance import provenance
from bench.results.answer import Choice, Comparison, Metric, number, shown, words
from bench.runtime.sim.machine import Machine
from bench.runtime.sim.run import Simulation
from bench.runtime.sim.world import World
from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import share_of
from bench.sweep.panels import lines, pairs, tables
from bench.trial import Result, Trial
from bench.trial.collecting import collected
from bench.trial.mutation import load_family
from bench.trial.params import build_configs
from bench.units import listed, nanoseconds, plural
from bench.workload.spec import Workload
from protocols.consensus.raft.messages import Appended, AppendEntries, Done, Entry
from protocols.family import Family, Liar, Lie
from protocols.requests import Write
from protocols.statemachine import Command

if TYPE_CHECKING:
    import pandas as pd

SIGN, VERIFY = 60_000, 172_000
"""ns of CPU to sign 80 bytes with Ed25519, and to check that (the library that live nodes use, on one core here)."""
CLIENTS = (1, 2, 4, 8, 16, 32, 64)
SYSTEMS = {
    "Raft, 3 servers": ("raft", 3, True),
    "PBFT, 4 servers": ("pbft", 4, True),
    "PBFT, signatures free": ("pbft", 4, False),
}
"""Protocol, servers, and whether signatures cost time."""
LAN = Network(latency=Lognormal(nanoseconds(0.0001), 0.3))

Said = list[tuple[str, str, Any]]


# --- signatures cost time --------------------------------------------------------------------------------------------


class Signing(World):
    """Counts signatures, and has whoever makes or checks one busy for as long as that takes.

    Attributes:
        made, checked: how many.
        answered: operations that ended well.
        charged: whether they cost time.
    """

    made = checked = answered = owed = 0
    charged = True

    def sign(self, node: str, payload: bytes) -> bytes:
        self.made += 1
        self.owed += SIGN
        return super().sign(node, payload)

    def verify(self, node: str, payload: bytes, signature: bytes) -> bool:
        self.checked += 1
        self.owed += VERIFY
        return bool(signature == World.sign(self, node, payload))

    def after_turn(self, machine: Machine, kind: int, a: Any, b: Any, sequence: int = -1) -> None:
        super().after_turn(machine, kind, a, b, sequence)
        if self.charged:
            machine.stall += self.owed
        self.owed = 0


def run(trial: Trial, family: Family, *, charged: bool = True) -> tuple[Result, Signing]:
    """One trial of a family that need not be the registered one."""
    world = type("World", (Signing,), {"charged": charged})
    simulation = Simulation(trial, family, *build_configs(family, trial.params, trial.nodes), make_world=world)
    record, signing = simulation.run(), simulation.world
    assert isinstance(signing, Signing)
    signing.answered = int((record.history.outcome == OK).sum())
    return assess(trial, record, family, provenance()), signing


def price(system: str, clients: int, seed: int = 1) -> dict[str, float | None]:
    """One point of a curve: a closed loop of so many clients, half reads and half writes."""
    protocol, nodes, charged = SYSTEMS[system]
    trial = Trial(
        protocol=protocol,
        nodes=nodes,
        seed=seed,
        duration=nanoseconds(0.4),
        warmup=nanoseconds(0.1),
        liveness=nanoseconds(30),
        invariants=False,
        network=LAN,
        workload=Workload(clients=clients, keys=64, mix=(("read", 0.5), ("write", 0.5))),
        params={"reads": "log"} if protocol == "raft" else {},
    )
    result, world = run(trial, load_family(protocol), charged=charged)
    collected(result)
    return {
        "rate_ops_s": result.throughput_ops_s,
        "median_s": result.latency_s.p50,
        "messages": result.messages_per_operation,
        "signed": world.made / world.answered,
        "verified": world.checked / world.answered,
    }


# --- lies ------------------------------------------------------------------------------------------------------------


def forged_result(liar: Liar, to: str, message: Any) -> Said:
    """A leader that answers with what nobody wrote."""
    return [(liar.name, to, msgspec.structs.replace(message, result=b"forged") if type(message) is Done else message)]


def equivocate(liar: Liar, to: str, message: Any) -> Said:
    """A leader that gives every other follower another log."""
    if type(message) is AppendEntries and int(to[1:]) % 2:
        message = msgspec.structs.replace(message, entries=tuple(_other(entry) for entry in message.entries))
    return [(liar.name, to, message)]


def _other(entry: Entry) -> Entry:
    request = entry.command.request
    if type(request) is not Write:
        return entry
    command = msgspec.structs.replace(entry.command, request=Write(request.key, b"forged"))
    return msgspec.structs.replace(entry, command=command)


def usurp(liar: Liar, to: str, message: Any) -> Said:
    """A follower that claims to have been elected, and replaces the log from its first entry on."""
    if type(message) is not Appended:
        return [(liar.name, to, message)]
    term = liar.node.term + 1
    entry = Entry(term, Command(f"{liar.name}.made-up", 1, Write("0", b"forged")))
    claim = AppendEntries(term, 0, 0, (entry,), 1, 1)
    return [(liar.name, other, claim) for other in liar.node.log.members.everybody() if other != liar.name]


RAFT_LIES = (
    Lie("forged-result", "Clients get results that it has made up.", forged_result),
    Lie("equivocate", "As leader it gives every other follower another log.", equivocate),
    Lie("usurp", "As follower it claims to lead, and overwrites what was committed.", usurp),
)


LIES = {f"{protocol} {lie.name}": (protocol, lie.name) for protocol, lies in
        (("Raft", RAFT_LIES), ("PBFT", load_family("pbft").lies)) for lie in lies}  # fmt: skip


def lied(lie: str, seed: int) -> Result:
    """Two seconds of moderate load; from 0.3 s on one server lies for a second: the leader, but for usurpers."""
    protocol, behaviour = LIES[lie]
    family = load_family(protocol.lower())
    if protocol == "Raft":
        family = dataclasses.replace(family, lies=RAFT_LIES)
    target = "follower" if behaviour == "usurp" else "leader"
    fault = Byzantine(at=nanoseconds(0.3), target=target, behaviour=behaviour, length=nanoseconds(1))
    trial = Trial(
        protocol=family.name,
        nodes=3 if protocol == "Raft" else 4,
        seed=seed,
        duration=nanoseconds(2),
        liveness=nanoseconds(10),
        network=LAN,
        workload=Workload(clients=4, keys=4, rate=100.0),
        faults=(fault,),
    )
    result = run(trial, family)[0]
    return result if protocol == "Raft" else collected(result)  # Raft promises nothing if a server lies


# --- what follows ----------------------------------------------------------------------------------------------------


def measured(part: str, seed: int, system: str = "", clients: int = 0, lie: str = "") -> dict[str, float | None]:
    """The price, or what one lie did: whether it broke a promise, which (``by``), else how long nobody was served."""
    if part == "price":
        return price(system, clients, seed)
    result = lied(lie, seed)
    if result.violations:
        return {"broken": 1.0, f"by.{result.violations[0].name}": 1.0}
    return {"broken": 0.0, "outage_s": result.unavailable_s}


def _peaks(prices: pd.DataFrame) -> str:
    """The peak throughput of the slowest system, beside that of the fastest."""
    peaks = prices.groupby("system")["rate_ops_s"].max().sort_values()
    slowest, fastest = (f"{name.replace(', ', ' (')})" for name in peaks.index[[0, -1]])
    if len(peaks) == 1:
        return f"{slowest} reaches {shown(peaks.max())} operations per second."
    return f"{slowest} reaches {shown(peaks.min() / peaks.max(), 'share')} of the peak throughput of {fastest}."


def _table(prices: pd.DataFrame, lies: pd.DataFrame) -> Comparison:
    """Each system's price, and what lies did to it. Lies are only tried where signatures take time."""
    columns = ["lowest median latency", "peak operations per second"] * bool(len(prices))
    columns += ["trials that a lie broke"] * bool(len(lies))
    choices = []
    for system, (protocol, _, charged) in SYSTEMS.items():
        priced = prices[prices["system"] == system]
        lied_to = lies[lies["lie"].str.lower().str.startswith(protocol) & charged]
        cells: list[Metric] = [words("-")] * 2 * bool(len(prices))
        if len(priced):
            latency, rate = priced["median_s"].min(), priced["rate_ops_s"].max()
            cells = [number(latency, "s", "simulated"), number(rate, "", "simulated")]
        cells += [share_of("broken")(lied_to)] * bool(len(lies))
        if len(priced) or len(lied_to):
            choices.append(Choice(system, tuple(cells)))
    return Comparison(tuple(columns), tuple(choices), "system")


def conclude(result: SweepResult) -> Conclusion:
    """What one client and many get of each system, and which lies were believed."""
    df = result.complete("rate_ops_s", "broken", "outage_s")
    prices, lies = (df[df["part"] == part] for part in PARTS)
    answers, details, panels = [], [], []
    if len(prices):
        for system, rows in prices.groupby("system", sort=False):
            few = rows.sort_values("clients").iloc[0]
            details.append(
                f"{system}, {plural(int(few['clients']), 'client')}: {few['messages']:.0f} server messages per "
                f"operation, {few['signed']:.0f} signatures made and {few['verified']:.0f} checked."
            )
        answers.append(_peaks(prices))
        panels.append(
            lines(prices, "rate_ops_s", "median_s", by="system", title="Latency by throughput",
                  caption="The number of clients grows along each line.", x_label="operations per second",
                  y_label="median latency [ms]", scale=1e3, log_x=True)
        )  # fmt: skip
    if len(lies):
        lies = lies.assign(protocol=lies["lie"].str.split().str[0], told=lies["lie"].str.split().str[1])
        counts = [
            f"{int(rows['broken'].sum())} of {plural(len(rows), 'trial')} of {protocol}"
            for protocol, rows in lies.groupby("protocol", sort=False)
        ]
        answers.insert(0, f"One lying server broke safety in {listed(counts)}.")
        for lie, rows in lies.groupby("lie", sort=False):
            found = [name for name in df if name.startswith("by.") and rows[name].any()]
            details += [f"{lie} broke: {', '.join(name.removeprefix('by.') for name in found)}."] if found else []
        panels.append(
            tables(lies, "told", "protocol", {"trials with a violation [%]": lambda of: 100 * of["broken"].mean()},
                   title="Which lies break safety", x_label=" ", y_label="lie", harm=True)
        )  # fmt: skip
        if len(borne := lies.dropna(subset="outage_s")):
            panels.append(pairs(borne, "lie", {"": "outage_s"}, title="Outages from tolerated lies", scale=1e3,
                                x_label="outage [ms]"))  # fmt: skip
    return Conclusion(answer=" ".join(answers), table=_table(prices, lies), details=details, panels=panels)


def known(part: str, system: str, clients: int, lie: str) -> bool:
    """Always true; an invalid value is refused before any trial runs."""
    if part == "price" and clients < 1:
        raise UsageError(f"clients {clients} is out of range: at least 1")
    return True


PARTS = {"price": ("system", "clients"), "lies": ("lie",)}
sweep = Sweep(
    name="byzantine",
    question="What does it cost to tolerate a lying server, and what does a lie do to Raft?",
    grid={"part": list(PARTS), "system": list(SYSTEMS), "clients": list(CLIENTS), "lie": list(LIES)},
    named=("system", "lie"),
    parts=PARTS,
    where=known,
    enough=lambda part, **rest: 1 if part == "price" else None,  # little is left to chance
    compute=measured,
    seeds=5,
    metric="median_s",
    conclude=conclude,
    axes={
        "part": "What is measured: latency and throughput without faults (price), or what happens while one server "
        "lies (lies).",
        "system": "The protocol and its number of servers. With signatures free, signing and "
        "verifying take no CPU time.",
        "clients": "Number of clients. Each sends its next operation when the last one is answered.",
        "lie": "The protocol and the way in which one of its servers lies for a second. A Raft "
        "server invents results (forged-result), sends different logs (equivocate) or claims to lead (usurp); PBFT's "
        "README describes its lies.",
    },
    biases=(
        "Signatures take as long as Ed25519 took on one core: 60 us to sign and 172 us to verify. The paper's PBFT "
        "uses message authentication codes, which cost less.",
        "Lies about a replica's past or its state take effect only in a view change or a state transfer, which these "
        "trials may not reach.",
    ),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
