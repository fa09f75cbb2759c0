"""Frames: what one host sends another in one tick of its loop, as bytes.

A frame is a fixed header and a msgpack body. The header carries:

- the sender's life and the frame's sequence number in it, so that neither a restart nor a late stream can pass an old
  frame off as new;
- the time of sending, from which an injected delay counts;
- a checksum over all of it that starts from the trial's secret. It tells a damaged frame, or one that is not of this
  trial, from a message that a protocol should not have sent.

Sender and receiver are named once, in the handshake of the stream, and hold for all frames that follow.
"""

import struct
from collections.abc import Iterable, Iterator, Mapping
from typing import Any, NamedTuple
from zlib import crc32

import msgspec

from protocols.node import Node, message_types

from ...child import Scoped
from ...decoding import is_mixed, message_decoder, union_of
from ...sizes import size_of

HEADER = struct.Struct("<IIBIQQ")
"""Checksum of all that follows, length of the body, kind, life, sequence, time of sending (CLOCK_MONOTONIC, ns)."""
_CHECKED = struct.Struct("<IBIQQ")
CHECKED_AT = HEADER.size - _CHECKED.size
"""Offset in a frame from which the checksum covers it."""
HELLO, PLAIN, SCOPED, GONE, QUEUED, USED, LEFT = range(7)
UNTOLD = -1
"""The wait of a message in a ``QUEUED`` frame that a later ``LEFT`` frame will tell."""
MAX_HELLO = 1024
"""Bytes that a host reads at most from a peer that has not shown the token."""
ACCEPTED = b"\x01"
"""The answer of a host to a valid hello."""
PIECE = 2**20
"""Bytes of messages that are encoded together if a link may have no room for all of them."""

_encode = msgspec.msgpack.Encoder().encode
_UNREADABLE = (msgspec.MsgspecError, UnicodeDecodeError, RecursionError)
"""Errors that decoding raises: for texts that are not UTF-8 and for endless nesting, msgspec lets Python's through."""

Entry = tuple[int, int, Any]
"""(number of the sending node, number of the receiving node, message)."""


class Hello(msgspec.Struct, frozen=True, array_like=True):
    """The first frame of a stream: the trial's secret, the sender with its life and machine, and the receiver.

    The receiver is named because ports are reused: a process that listens at the address of a dead one is not the one
    that was meant, and refuses.
    """

    token: bytes
    host: str
    life: int
    machine: str
    to_host: str = ""
    to_life: int = 0


class Sealed(NamedTuple):
    """A message to a child, still encoded: only the child's class knows its type."""

    path: str
    content: msgspec.Raw


def size_received(message: Any) -> int:
    """About how many bytes a received message takes; one for a child is still encoded."""
    return memoryview(message.content).nbytes if type(message) is Sealed else size_of(message)


class BadFrame(Exception):
    """The bytes are not a frame of ours."""


def checksum_key(token: bytes) -> int:
    """The seed of the checksums of a trial's frames."""
    return crc32(token)


def frame(key: int, kind: int, life: int, sequence: int, stamp: int, body: bytes) -> bytes:
    """One frame; ``key``: see :func:`checksum_key`."""
    checked = _CHECKED.pack(len(body), kind, life, sequence, stamp) + body
    return crc32(checked, key).to_bytes(CHECKED_AT, "little") + checked


def intact(key: int, checked: bytes | memoryview, checksum: int) -> bool:
    """Whether a frame arrived as it was sent; ``checked``: from ``CHECKED_AT`` to its end."""
    return crc32(checked, key) == checksum


def hello_frame(hello: Hello) -> bytes:
    """The first frame of a stream."""
    return frame(checksum_key(hello.token), HELLO, hello.life, 0, 0, _encode(hello))


def read_hello(body: bytes) -> Hello:
    """The hello in a frame's body.

    Raises:
        BadFrame: it is none.
    """
    try:
        return msgspec.msgpack.decode(body, type=Hello)
    except _UNREADABLE as error:
        raise BadFrame(f"not a hello: {error}") from error


def encode_entries(entries: list[Entry], scoped: bool = True) -> tuple[int, bytes]:
    """(kind, body) of a frame that carries these messages, in their order.

    ``scoped``: whether some of them may be messages between children.
    """
    if scoped:
        for _, _, message in entries:
            if type(message) is Scoped:
                return SCOPED, _encode([_scoped(entry) for entry in entries])
    return PLAIN, _encode(entries)


def pieces(entries: list[Entry]) -> Iterator[tuple[list[Entry], int]]:
    """These messages in order, in runs of at most ``PIECE`` bytes or one message, each with its estimated size."""
    start = size = 0
    for index, (_, _, message) in enumerate(entries):
        more = size_of(message)
        if size and size + more > PIECE:
            yield entries[start:index], size
            start, size = index, 0
        size += more
    yield entries[start:], size


def _scoped(entry: Entry) -> tuple[int, int, str, Any]:
    source, target, message = entry
    if type(message) is Scoped:
        return source, target, message.path, message.message
    return source, target, "", message


def encode_queued(kind: int, body: bytes, waits: list[int]) -> bytes:
    """The body of a ``QUEUED`` frame: another frame, and the ns for which each of its messages waits for bandwidth."""
    return _encode((kind, body, waits))


def encode_left(source: int, target: int, wait: int) -> bytes:
    """The body of a ``LEFT`` frame: the ns until the oldest message of a link with an untold wait has left."""
    return _encode((source, target, wait))


def encode_used(here: str, there: str, work: Mapping[str, int]) -> bytes:
    """The body of a ``USED`` frame: the ns of work that its sender queued from a region to another, by connection."""
    return _encode((here, there, dict(work)))


def read_body[T](body: bytes | memoryview, kind: type[T]) -> T:
    """The values in the body of a frame.

    Raises:
        BadFrame: the body is damaged.
    """
    try:
        return msgspec.msgpack.decode(body, type=kind)
    except _UNREADABLE as error:
        raise BadFrame(str(error)) from error


def encoded_size(entry: Entry) -> int:
    """The bytes of a message in a frame. They are estimated for one that cannot be encoded."""
    try:
        return len(_encode(entry))
    except (TypeError, ValueError, OverflowError):
        return size_of(entry[2])


def encode_gone(nodes: Iterable[int]) -> bytes:
    """The body of a frame that says that these nodes of this host have died."""
    return _encode(list(nodes))


class Decoder:
    """A decoder of the frames that reach a host, whose nodes are all of one class."""

    __slots__ = ("_gone", "_messages", "_mixed", "_plain", "_scoped")

    def __init__(self, node: type[Node]) -> None:
        self._mixed = is_mixed(node)
        message = msgspec.Raw if self._mixed else union_of(message_types(node))
        self._plain = msgspec.msgpack.Decoder(list[tuple[int, int, message]])  # type: ignore[valid-type]
        self._scoped = msgspec.msgpack.Decoder(list[tuple[int, int, str, msgspec.Raw]])
        self._gone = msgspec.msgpack.Decoder(list[int])
        self._messages = message_decoder(node)

    def entries(self, kind: int, body: bytes | memoryview) -> list[Entry]:
        """The messages of a ``PLAIN`` or ``SCOPED`` frame; those for children come :class:`Sealed`.

        Raises:
            BadFrame: the body is damaged, or holds a message that the class does not declare.
        """
        try:
            if kind == PLAIN and self._mixed:
                return [(source, to, self._messages.decode(raw)) for source, to, raw in self._plain.decode(body)]
            if kind == PLAIN:
                return self._plain.decode(body)
            if kind != SCOPED:
                raise BadFrame(f"frame kind {kind} is unknown")
            return [
                (source, target, Sealed(path, content.copy()) if path else self._messages.decode(content))
                for source, target, path, content in self._scoped.decode(body)
            ]
        except _UNREADABLE as error:
            raise BadFrame(str(error)) from error

    def queued(self, body: bytes | memoryview) -> tuple[list[Entry], list[int]]:
        """The messages of a ``QUEUED`` frame, and the wait of each.

        Raises:
            BadFrame: as for :meth:`entries`.
        """
        kind, inner, waits = read_body(body, tuple[int, memoryview, list[int]])
        entries = self.entries(kind, inner)
        if len(entries) != len(waits):
            raise BadFrame(f"{len(entries)} messages have {len(waits)} waits")
        return entries, waits

    def gone(self, body: bytes | memoryview) -> list[int]:
        """The nodes that a ``GONE`` frame names.

        Raises:
            BadFrame: the body is damaged.
        """
        try:
            return self._gone.decode(body)
        except _UNREADABLE as error:
            raise BadFrame(str(error)) from error
