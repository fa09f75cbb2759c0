"""Faults as people write them on the command line: ``crash leader at 5s for 2s``.

Every kind is a row of :data:`FORMS`: its positional words, then keywords with a value each, in any order. From the row
follow the parser, the formatter, the help, and every error.
"""

from __future__ import annotations

import difflib
from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from msgspec import UNSET

from ..errors import UsageError, unknown_name
from ..units import exact_duration
from .daemons import DAEMONS
from .spec import (
    OWN_RATE,
    SIM_ONLY,
    Action,
    AnyFault,
    Byzantine,
    ClockDrift,
    ClockError,
    ClockJump,
    Crash,
    CrashAtWrite,
    Cut,
    Depose,
    DrainRestart,
    FullDisk,
    Idle,
    LeapSecond,
    LoseDisk,
    LossyLink,
    Membership,
    Partition,
    Pause,
    PowerLoss,
    Ramp,
    ReceiveOmission,
    RetryStorm,
    RollingRestart,
    SendOmission,
    SlowDisk,
    SlowLink,
    SlowNode,
    Stall,
    Surge,
    Suspend,
    ZoneLoss,
    length_of,
)
from .targets import SHAPES, ZONE, check_target, is_one_server, named_links, words_of
from .values import (
    BUILD,
    DAEMON,
    DAMAGE,
    DELAY,
    FACTOR,
    LIE,
    MULTIPLE,
    OFFSET,
    PPM,
    RATE,
    SHARE,
    SIDES,
    SMALL,
    START,
    TIME,
    WORD,
    Value,
    format_latency,
    format_links,
    parse_links,
)

__all__ = [
    "FORMS",
    "KINDS",
    "Form",
    "check_runtime",
    "exact_duration",
    "format_fault",
    "format_latency",
    "format_links",
    "parse_fault",
    "parse_links",
    "parse_repeated",
    "tag_of",
    "usage",
    "validate_target",
]

# --- forms -----------------------------------------------------------------------------------------------------------


@dataclass(frozen=True)
class Form:
    """One kind of fault.

    Attributes:
        make: the Struct.
        help: what happens, for people.
        words: positional fields, in order.
        keywords: keyword -> (field, how it is read).
        fixed: fields that follow from the kind.
        optional: values of fields (positional or not) that may be left out.
        later: keywords that only ``help`` explains, because the line of :func:`usage` was released without them.
    """

    make: type[Any]
    help: str
    words: tuple[str, ...] = ("target",)
    keywords: Mapping[str, tuple[str, Value]] = field(default_factory=dict)
    fixed: Mapping[str, Any] = field(default_factory=dict)
    optional: Mapping[str, Any] = field(default_factory=dict)
    later: tuple[str, ...] = ()


_AT = {"at": ("at", START)}
_LENGTH = {**_AT, "for": ("length", TIME)}
_DOWN = {**_AT, "for": ("down", TIME)}
_VIA = {"via": ("target", WORD), **_AT}
_REPEAT = {"every": ("every", TIME), "until": ("until", START)}
_OWN_SIDES = "To choose the sides, write 'isolate n1' or name the links, as in 'cut n1-n3,n2-n3'"

FORMS: dict[str, Form] = {
    "crash": Form(
        Crash,
        "SIGKILL (logical in a shared process). The node restarts from its disk after the given time, or never.",
        keywords=_DOWN,
        optional={"down": None},
    ),
    "crash-at-write": Form(
        CrashAtWrite,
        "One of the next servers to persist a key, such as a vote, is killed just after it has announced that "
        "(simulator only).",
        (),
        _DOWN,
    ),
    "power-loss": Form(PowerLoss, "All servers die at the same instant; all restart after the given time.", (), _DOWN),
    "rolling-restart": Form(
        RollingRestart,
        "Each server in turn is drained, killed and restarted after the given time; then a gap follows. With "
        "`into ./new`, the members of a server's file restart with that build.",
        (),
        {**_DOWN, "gap": ("gap", SMALL), "into": ("into", BUILD)},
        optional={"into": ""},
        later=("into",),
    ),
    "drain": Form(
        DrainRestart,
        "The node is drained, killed after the grace period, and restarted after the given time.",
        keywords={**_AT, "grace": ("grace", SMALL), "for": ("down", TIME)},
    ),
    "lose-disk": Form(
        LoseDisk,
        "The node is killed and restarts with an empty or a corrupt disk, by default a random one (simulator only).",
        keywords={**_DOWN, "as": ("damage", DAMAGE)},
        optional={"damage": ""},
    ),
    "pause": Form(
        Pause,
        "SIGSTOP (logical in a shared process), then SIGCONT. Timers that expired meanwhile all fire at once.",
        keywords=_LENGTH,
    ),
    "stall": Form(
        Stall, "Stalls the node between one step and sending its results (simulator only).", keywords=_LENGTH
    ),
    "partition": Form(
        Partition,
        "Links are cut between groups of nodes. Clients fall on random sides; with 'clients connected' at the end, "
        "they still reach all servers.",
        ("shape", "target"),
        {**_LENGTH, "clients": ("clients", SIDES)},
        optional={"target": "random", "clients": "random"},
        later=("clients",),
    ),
    "cut": Form(
        Cut,
        "Exactly these links are cut: n1-n2 both ways, n1>n2 one way, with commas. Any TARGET can be an end, as in "
        "leader-follower.",
        ("links",),
        _LENGTH,
    ),
    "depose": Form(
        Depose,
        "Each leader in turn is cut off from a majority, mostly just after its election. Each server then restarts "
        "with the probability `restart`. With `hold 0.2`, that share of the replies to a leader has a copy held back "
        "until that server leads again (simulator only).",
        (),
        {**_LENGTH, "restart": ("restart", SHARE), "hold": ("hold", SHARE)},
        optional={"restart": 0.0, "hold": 0.0},
        later=("hold",),
    ),
    "slow-node": Form(
        SlowNode, "The node's CPU is slower by this factor.", keywords={"by": ("factor", FACTOR), **_LENGTH}
    ),
    "slow-link": Form(
        SlowLink,
        "Every message to or from the node is delayed by this much; any latency distribution is accepted. TARGET "
        "can also be links, as for cut.",
        keywords={"by": ("extra", DELAY), **_LENGTH},
    ),
    "lossy-link": Form(
        LossyLink,
        "Messages to or from the node are lost or duplicated with these probabilities. TARGET can also be links, "
        "as for cut.",
        keywords={"by": ("loss", SHARE), "duplication": ("duplication", SHARE), **_LENGTH},
        optional={"duplication": 0.0},
    ),
    "send-omission": Form(
        SendOmission,
        "The node's outgoing messages are lost with this probability; incoming ones arrive.",
        keywords={"by": ("loss", SHARE), **_LENGTH},
    ),
    "receive-omission": Form(
        ReceiveOmission,
        "The node's incoming messages are lost with this probability; outgoing ones arrive.",
        keywords={"by": ("loss", SHARE), **_LENGTH},
    ),
    "byzantine": Form(
        Byzantine,
        "The server shows one of its protocol's Byzantine behaviours (bench list PROTOCOL names them).",
        keywords={"as": ("behaviour", LIE), **_LENGTH},
    ),
    "slow-disk": Form(SlowDisk, "Every sync takes this much longer.", keywords={"by": ("extra", SMALL), **_LENGTH}),
    "full-disk": Form(FullDisk, "Writes fail because the disk is full.", keywords=_LENGTH),
    "clock-jump": Form(ClockJump, "The wall clock jumps forward or back.", keywords={"by": ("offset", OFFSET), **_AT}),
    "clock-drift": Form(
        ClockDrift,
        "The node's clocks run fast or slow by this many parts per million.",
        keywords={"by": ("ppm", PPM), **_LENGTH},
    ),
    "clock-error": Form(
        ClockError,
        f"The wall clock jumps, and is slewed or stepped back by one of {', '.join(DAEMONS)} (simulator only).",
        keywords={"by": ("offset", OFFSET), "under": ("daemon", DAEMON), **_AT, "poll": ("poll", TIME)},
        optional={"poll": 0},
    ),
    "leap-second": Form(
        LeapSecond,
        "The wall clock repeats one second, or loses it evenly over the smear period (simulator only).",
        keywords={**_AT, "smear": ("smear", TIME)},
        optional={"smear": 0},
    ),
    "suspend": Form(
        Suspend,
        "The machine is suspended with its clocks and timers; its wall clock lags until the resync (simulator only).",
        keywords={**_LENGTH, "resync": ("resync", TIME)},
        optional={"resync": None},
    ),
    "idle": Form(Idle, "The workload starts no operation meanwhile (simulator only).", (), _LENGTH),
    "surge": Form(
        Surge,
        "The rate of an open loop is multiplied by this factor, and then returns. A factor below 1 lowers the load.",
        (),
        {"by": ("factor", MULTIPLE), **_LENGTH},
    ),
    "ramp": Form(
        Ramp,
        "The rate of an open loop moves evenly to this many operations per second, and then returns. A ramp that "
        "begins just when another ends continues from that one's rate. 'from' gives another first rate, and 'to' is "
        "then --rate by default, so 'ramp from 0 at 0s for 5s' ramps up from nothing and holds.",
        (),
        {"from": ("initial", RATE), "to": ("rate", RATE), **_LENGTH},
        optional={"initial": UNSET, "rate": OWN_RATE},
        later=("from",),
    ),
    "zone-loss": Form(
        ZoneLoss, "All servers of the zone are killed, and restart after the given time.", ("zone",), _DOWN
    ),
    "retry-storm": Form(
        RetryStorm, "Clients are cut off from the servers; then their retries arrive together.", (), _LENGTH
    ),
    "action": Form(
        Action,
        "The operator triggers an action on the node, such as a switchover (real systems only; bench systems NAME).",
        ("action", "target"),
        _AT,
        optional={"target": "leader"},
    ),
    "add": Form(
        Membership,
        "The operator asks a server to add the node to the cluster.",
        ("node",),
        _VIA,
        {"action": "add"},
        {"target": "leader"},
    ),
    "remove": Form(
        Membership,
        "The operator asks a server to remove the node from the cluster.",
        ("node",),
        _VIA,
        {"action": "remove"},
        {"target": "leader"},
    ),
}
"""By the first word of the notation: the tags of the faults, except that ``membership`` is written add or remove."""

KINDS: tuple[str, ...] = tuple(
    dict.fromkeys(form.make.__struct_config__.tag for form in FORMS.values() if form.make is not Action)
)
"""The tags of all faults that protocols can be given."""


def tag_of(fault: AnyFault) -> str:
    """``crash``, ``power-loss`` ...: what names a fault's kind in records and in a nemesis."""
    return str(type(fault).__struct_config__.tag)


def usage(kind: str) -> str:
    """How a kind is written: ``crash TARGET at 2s [for 2s]``."""
    form = FORMS[kind]
    parts = [kind]
    for name in form.words:
        text = "|".join(SHAPES) if name == "shape" else "n1-n2,n1>n3" if name == "links" else name.upper()
        parts.append(f"[{text}]" if name in form.optional else text)
    for keyword, (name, value) in form.keywords.items():
        if keyword in form.later:
            continue
        text = f"{keyword} {value.example}"
        optional = name in form.optional and form.make is not Ramp  # only 'from' lets a ramp do without 'to'
        parts.append(f"[{text}]" if optional else text)
    return " ".join(parts)


# --- parsing --------------------------------------------------------------------------------------------------------


def parse_fault(text: str) -> AnyFault:
    """Read one fault.

    Raises:
        UsageError: one sentence with the word that is wrong, what is allowed, and the nearest valid name.
    """
    fault, every, _ = parse_repeated(text)
    if every is not None:
        raise UsageError(f"fault {text!r} repeats, so it is several faults: read it with parse_faults")
    return fault


def parse_repeated(text: str) -> tuple[AnyFault, int | None, int | None]:
    """The first occurrence of a fault, and the ns after its ``every`` and ``until``; None for one that it lacks.

    Raises:
        UsageError: as from :func:`parse_fault`.
    """
    words = _words(text)
    if not words:
        raise UsageError("the fault is empty: write for example 'crash leader at 5s for 2s'")
    kind, rest = words[0], words[1:]
    if kind in SHAPES:
        kind, rest = "partition", words
    if kind not in FORMS:
        raise unknown_name("fault", kind, FORMS)
    form = FORMS[kind]
    values: dict[str, Any] = {}
    for name in form.words:
        if not rest or _begins_with_keyword(rest, form) or (rest[0] in _REPEAT and name in form.optional):
            if name in form.optional:
                continue
            raise UsageError(f"fault {text!r} names no {name}: write '{usage(kind)}'")
        word, rest = rest[0], rest[1:]
        if name == "shape" and word not in SHAPES:
            raise UsageError(f"{unknown_name('partition', word, SHAPES)}. {_OWN_SIDES}")
        values[name] = parse_links(word) if name == "links" else word
    _read_keywords(text, kind, form, rest, values)
    for keyword, (name, _) in form.keywords.items():
        if name not in values and name not in form.optional:
            raise UsageError(f"fault {text!r} lacks {keyword!r}: write '{usage(kind)}'")
    if kind == "ramp" and not values.keys() & form.optional.keys():
        raise UsageError(f"fault {text!r} lacks 'to' or 'from': write '{usage(kind)}'")
    every, until = values.pop("every", None), values.pop("until", None)
    fault: AnyFault = form.make(**{**form.optional, **form.fixed, **values})
    _check_repeat(text, fault, every, until)
    return fault, every, until


def _begins_with_keyword(words: Sequence[str], form: Form) -> bool:
    """``clients`` is also a target, and is the keyword only before one of its values."""
    if words[0] == "clients" and {"random", "connected"}.isdisjoint(words[1:2]):
        return False
    return words[0] in form.keywords


def _check_repeat(text: str, fault: AnyFault, every: int | None, until: int | None) -> None:
    if every is None:
        if until is not None:
            raise UsageError(f"fault {text!r}: 'until' ends the repetitions of 'every': for one fault, write 'for'")
    elif every < max(1, length := length_of(fault)):
        least = f"at least the {exact_duration(length)} that the fault lasts" if length else "above 0"
        raise UsageError(f"fault {text!r}: every {exact_duration(every)} is out of range: {least}")
    elif until is not None and until <= fault.at:
        first = exact_duration(fault.at)
        raise UsageError(f"fault {text!r}: until {exact_duration(until)} is out of range: after the start, {first}")


def _read_keywords(text: str, kind: str, form: Form, words: list[str], values: dict[str, Any]) -> None:
    keywords = {**form.keywords, **_REPEAT}
    while words:
        keyword, words = words[0], words[1:]
        if keyword not in keywords:
            if difflib.get_close_matches(keyword, ["every"]):
                raise UsageError(f"fault {text!r}: {keyword!r} is not understood: did you mean 'every'?")
            close = difflib.get_close_matches(keyword, form.keywords, n=1, cutoff=0.5)
            hint = f"did you mean {close[0]!r}, as in" if close else "write"
            raise UsageError(f"fault {text!r}: {keyword!r} is not understood: {hint} '{usage(kind)}'")
        name, value = keywords[keyword]
        if name in values:
            raise UsageError(f"fault {text!r} says {keyword!r} twice: write '{usage(kind)}'")
        if not words or words[0] in keywords:
            raise UsageError(f"fault {text!r}: {keyword!r} lacks its value: write '{usage(kind)}'")
        try:
            values[name] = value.parse(words[0])
        except UsageError as error:
            raise UsageError(f"fault {text!r}: {keyword!r} is wrong: {error}") from None
        words = words[1:]


def _words(text: str) -> list[str]:
    """Split at white space outside parentheses."""
    words, depth, current = [], 0, ""
    for char in text:
        depth += (char == "(") - (char == ")")
        if char.isspace() and depth <= 0:
            if current:
                words.append(current)
            current = ""
        else:
            current += char
    return [*words, current] if current else words


def format_fault(fault: AnyFault) -> str:
    """The notation of a fault; :func:`parse_fault` reads it back exactly (but for an ``Empirical`` latency)."""
    kind = fault.action if type(fault) is Membership else tag_of(fault)
    form = FORMS[kind]
    parts = [kind]
    for name in form.words:
        value = getattr(fault, name)
        if name not in form.optional or value != form.optional[name]:
            parts.append(format_links(value) if name == "links" else value)
    for keyword, (name, how) in form.keywords.items():
        value = getattr(fault, name)
        if name not in form.optional or value != form.optional[name]:
            parts += [keyword, how.format(value)]
    return " ".join(parts)


# --- validation at the level of names -------------------------------------------------------------------------------


def validate_target(
    fault: AnyFault, servers: Sequence[str], clients: int, zones: Collection[str] = (), roles: Collection[str] = ()
) -> None:
    """Check that what the fault names exists.

    Args:
        fault: any.
        servers: names of the servers.
        clients: how many clients there are, named ``c1`` ....
        zones: names of the zones.
        roles: the further targets of a real system.

    Raises:
        UsageError: it does not.
    """
    names = [f"c{index + 1}" for index in range(clients)]
    try:
        if isinstance(fault, ZoneLoss):
            check_target(ZONE + fault.zone, servers, names, zones)
        elif isinstance(fault, Cut) or named_links(fault):
            for end in words_of(fault):
                check_target(end, servers, names, zones, roles)
        elif not isinstance(fault, CrashAtWrite | PowerLoss | RollingRestart | RetryStorm):
            check_target(fault.target, servers, names, zones, roles)
        if isinstance(fault, Byzantine) and fault.target in ("clients", "client", *names):
            raise UsageError("only servers lie")
        if (
            isinstance(fault, Partition)
            and fault.clients == "connected"
            and fault.target in ("clients", "client", *names)
        ):
            raise UsageError("with 'clients connected', the target must be servers")
        if type(fault) is Membership and fault.node not in servers:
            if not is_one_server(fault.node):
                raise UsageError(f"there is no server {fault.node!r}: they are {servers[0]} to {servers[-1]}")
            check_target(fault.node, servers, names)
    except UsageError as error:
        raise UsageError(f"fault '{format_fault(fault)}': {error}") from None


def check_runtime(fault: AnyFault, runtime: str) -> None:
    """Raise :class:`UsageError` if the fault cannot be made in that world."""
    if runtime != "sim" and isinstance(fault, SIM_ONLY):
        raise UsageError(f"fault '{format_fault(fault)}' exists in the simulator only: use --runtime sim")
