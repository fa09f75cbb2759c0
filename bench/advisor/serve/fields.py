"""The fields of a question's form, made from the declaration of its inputs."""

import re
import shlex
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any

from ...errors import UsageError
from ..questions.inputs import SYSTEM, Default, Input, inputs_of, plain_name
from ..questions.question import Question
from ..questions.safety import BUDGET
from ..questions.situation import read
from ..questions.trials import BUDGET_S
from .bounds import Bounds

SPELLED = {
    "ttl": "TTL", "rtt": "round trip", "db": "database", "elr": "eligible leader replicas", "eta": "ETA",
    "insync": "in-sync replicas", "mult": "multiplier",
}  # fmt: skip
"""Words of an input's name that a label writes differently."""
LABELS = {
    "job": "Job length", "poll": "Poll interval", "takeover": "Takeover time", "detection": "Detection time",
    "down": "Down at once", "between": "Between data centres", "unclean": "Unclean elections", "skew": "Clock skew",
    "jump": "Clock jump", "offsets": "Clock offsets", "at-least": "Held at least", "longest": "Longest transaction",
    "missed": "Missed writes", "elsewhere": "Writes elsewhere", "w": "Write concern (w)", "p99": "p99 latency",
}  # fmt: skip
"""Of inputs whose name says too little. Each contains the name, because messages and the command use that."""
HINTS = {
    "a duration": "a duration with its unit, such as 500ms, 30s or 5m",
    "durations": "a duration (8s), a range (2s..9s) or percentiles (p99:2s)",
    "round trips": "a round trip (5ms), a range (1ms..9ms) or a network (lan, zones, wan)",
}
"""The forms that the terminal's help explains apart from the inputs."""
PRESENT = re.compile(r"\b(present|today)\b", re.IGNORECASE)
"""How the meaning of an input says that it is part of the present setting."""
SETTINGS: Mapping[str, tuple[str, ...]] = {
    "election-timeout": ("leases",),
    "failover-timeout": ("maximum-lag-on-failover", "quorum"),
    "kafka-acks": ("flush", "unclean"),
    "lock-ttl": ("lease-time", "db-time"),
    "outbox": ("reads", "poll", "batch"),
    "quorums": ("write", "read"),
    "replica-reads": ("window",),
    "retries": ("timeout", "tries", "retries", "backoff", "backoff-max", "keys", "stored"),
    "sync-replicas": ("fallback", "min-replicas-max-lag"),
    "visibility-timeout": ("prefetch", "heartbeat", "function-timeout"),
}
"""By question, the parts of its present setting whose meaning does not say so."""
PASTED = {
    "durations": "A GC log, a Prometheus histogram, a table, or one duration per line",
    "round trips": "The output of ping or mtr, or a table with the columns from,to,rtt_ms",
}


@dataclass(frozen=True)
class Field:
    """One input as the form shows it.

    Attributes:
        name: of the input.
        label, help: for people.
        hint: what can be typed, with its units.
        default: one text, or one per system; the field then exists only for these systems.
        options: of a choice; empty if the value is typed.
        pasted: which measurements it takes as a file; empty if it takes none.
        selects: whether a column and the length of the measurement can be given with the file.
    """

    name: str
    label: str
    help: str
    hint: str
    default: Default
    options: tuple[str, ...] = ()
    pasted: str = ""
    selects: bool = False

    def default_for(self, system: str) -> str | None:
        """None if the system has no such input."""
        return self.default if isinstance(self.default, str) else self.default.get(system)

    def option(self, text: str) -> str:
        """The option that a text means; empty if there is none."""
        return next((each for each in self.options if plain_name(each) == plain_name(text)), "")


def fields_of(question: Question[Any]) -> list[Field]:
    """The system, since it decides which others there are, then the present setting, then the rest as declared."""
    found = [_field(name, each) for name, each in inputs_of(question.situation).items()]
    return sorted(found, key=lambda each: (each.name != SYSTEM, not _is_present(question.name, each)))


def budget_field(bounds: Bounds) -> Field:
    """The field for ``--budget``, which an answer advises raising if it had too few trials."""
    meaning = "How long the trials may take. More time gives more trials, and so narrower intervals."
    return Field(BUDGET, f"Time budget ({BUDGET})", meaning, f"seconds, at most {bounds.budget_s:g}", f"{BUDGET_S:g}")


def _is_present(question: str, field: Field) -> bool:
    return bool(PRESENT.search(field.help)) or field.name in SETTINGS.get(question, ())


def _field(name: str, declared: Input) -> Field:
    label = " ".join(SPELLED.get(word, word) for word in name.split("-"))
    label = LABELS.get(name, label[0].upper() + label[1:])
    form = declared.form
    if re.fullmatch(r"[\w-]+(, [\w-]+)+", form):
        return Field(name, label, declared.meaning, "", declared.default, tuple(form.split(", ")))
    kind = re.split("[,;]", form)[0]
    hint = HINTS.get(kind, kind) + form.removeprefix(kind)
    pasted = PASTED.get(kind, "The output, as it was printed" if re.search(r"\bfile\b", form) else "")
    return Field(name, label, declared.meaning, hint, declared.default, (), pasted, kind == "durations")


def examples_of(question: Question[Any]) -> dict[str, Mapping[str, str]]:
    """Each example as it is typed, with its values by the names of the fields. One that needs a file is left out."""
    found: dict[str, Mapping[str, str]] = {}
    for example in question.examples:
        typed = [(word.partition("=")[0], word.partition("=")[2]) for word in shlex.split(example)]
        try:
            _, given = read(question.situation, typed)
        except UsageError:
            continue
        found[example] = {each.name: each.value for each in given if not each.default}
    return found
