"""The four syntaxes of configuration files. Each parser gives the keys with their lines, in the order of the file."""

import re
from collections.abc import Iterator
from dataclasses import dataclass, field

import yaml

from ...support.files import properties as java

SECTIONS = frozenset((
    "bootstrap", "bootstrap.dcs", "bootstrap.dcs.postgresql", "bootstrap.dcs.postgresql.parameters",
    "postgresql", "postgresql.parameters", "etcd", "etcd3", "tags",
))  # fmt: skip
"""The nested mappings of YAML that are read. Aliases can make a small file endless, so the others are not entered."""
_POSTGRESQL = re.compile(r"([A-Za-z_][\w.$]*+)\s*+=?\s*+(?:'((?:[^'\\]|\\.|'')*+)'|([^\s#']++))\s*+(?:#.*)?")
_QUOTED = re.compile(r"\"([^\"]*)\"|'([^']*)'")


@dataclass(frozen=True)
class Entry:
    """One key as it is written. Its value may be a password."""

    key: str
    value: str = field(repr=False)
    line: int


class Malformed(Exception):
    """The text is not in this syntax. It has no message, because those of parsers quote the text."""

    def __init__(self, line: int) -> None:
        super().__init__()
        self.line = line


def _lines(text: str) -> Iterator[tuple[int, str]]:
    for number, line in enumerate(map(str.strip, text.split("\n")), 1):
        if line and not line.startswith("#"):
            yield number, line


def postgresql(text: str) -> Iterator[Entry]:
    """Names ignore case, the equals sign is optional, and a comment may follow the value."""
    for number, line in _lines(text):
        found = _POSTGRESQL.fullmatch(line)
        if not found:
            raise Malformed(number)
        yield Entry(found[1].lower(), found[3] or found[2].replace("''", "'"), number)


def redis(text: str) -> Iterator[Entry]:
    """Names ignore case, and arguments may be quoted. What follows a ``#`` within a line is further arguments."""
    for number, line in _lines(text):
        name, *arguments = (_unquoted(word) for word in line.split())
        if not re.fullmatch(r"[\w.-]+", name):
            raise Malformed(number)
        yield Entry(name.lower(), " ".join(arguments), number)


def _unquoted(word: str) -> str:
    return word[1:-1] if _QUOTED.fullmatch(word) else word


def properties(text: str) -> Iterator[Entry]:
    """Java's properties."""
    try:
        yield from (Entry(*each) for each in java.properties(text))
    except java.InvalidEscape as error:
        raise Malformed(error.line) from None


def yaml_keys(text: str) -> Iterator[Entry]:
    """YAML or JSON, with dots between the names of :data:`SECTIONS`. A key without a value is absent."""
    try:
        documents = [each for each in yaml.compose_all(text, yaml.SafeLoader) if not each.tag.endswith(":null")]
    except yaml.MarkedYAMLError as error:
        raise Malformed(error.problem_mark.line + 1 if error.problem_mark else 1) from None
    except yaml.reader.ReaderError as error:
        raise Malformed(text.count("\n", 0, error.position) + 1) from None
    except (RecursionError, ValueError, OverflowError):  # nested too deeply, or an escape that is no character
        raise Malformed(1) from None
    for place, document in enumerate(documents):
        if place or not isinstance(document, yaml.MappingNode):
            raise Malformed(document.start_mark.line + 1)
        yield from _section(document, "")


def _section(node: yaml.MappingNode, prefix: str) -> Iterator[Entry]:
    for name, (key, value) in _merged(node).items():
        path, line = prefix + name, key.start_mark.line + 1
        if isinstance(value, yaml.MappingNode) and path in SECTIONS:
            yield from _section(value, f"{path}.")
        elif not isinstance(value, yaml.ScalarNode):
            items = (each.value for each in value.value if isinstance(each, yaml.ScalarNode))
            yield Entry(path, f"[{','.join(items)}]", line)
        elif not value.tag.endswith(":null"):
            yield Entry(path, value.value.strip(), line)


def _merged(node: yaml.MappingNode) -> dict[str, tuple[yaml.Node, yaml.Node]]:
    """The pairs of a mapping. Of equal keys the last wins, and its own win over those that ``<<`` brings."""
    found: dict[str, tuple[yaml.Node, yaml.Node]] = {}
    waiting: list[yaml.Node] = [node]
    seen = set()
    while waiting:
        each = waiting.pop()
        if id(each) in seen:
            continue
        seen.add(id(each))
        if isinstance(each, yaml.SequenceNode):
            waiting += reversed(each.value)
        elif isinstance(each, yaml.MappingNode):
            pairs = {key.value: (key, value) for key, value in each.value if isinstance(key, yaml.ScalarNode)}
            if "<<" in pairs:
                waiting.append(pairs.pop("<<")[1])
            found = pairs | found
    return found
