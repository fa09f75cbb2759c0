"""The bulk data of a folder's trials (:mod:`bench.trial.bulk`), stored once in ``bulk/``.

In the JSON of a stored result, ``{"$bulk":["HASH",...]}`` stands for such a value. Its JSON is the content of the files
``bulk/HASH.gz``, decompressed and joined in that order. A file is named by the hash of its content, so it never
changes, and any trial with the same data can write it again.
"""

import gzip
import re
import zlib
from pathlib import Path
from typing import Any

import msgspec
import xxhash

from ..support import limits
from ..support.atomic import sync, write_file
from ..support.files.stored import Versioned, check_version
from ..trial import Result, Trial
from ..trial.bulk import LEAST_BYTES, Shared, with_bulk_changed, with_inputs_changed
from . import mirror
from .stored_trials import decode_result, decode_trial

FOLDER = "bulk"
PIECE_BYTES = 4 * limits.MIB
"""The most that one file holds, after decompression."""
_KEY = "$bulk"
_REFERENCE = re.compile(rb'\{"\$bulk":\[((?:"[0-9a-f]{32}",?)+)\]\}')
_FIELDS = msgspec.json.Decoder(dict[str, msgspec.Raw])


class Lost(Exception):
    """A result refers to a ``file`` that is missing or damaged."""

    def __init__(self, file: Path) -> None:
        super().__init__(f"{FOLDER}/{file.name} {cause(file)}")
        self.file = file


def cause(file: Path) -> str:
    """Why a file of bulk data was of no use, as a predicate."""
    return "is damaged or cannot be read" if file.exists() else "is missing"


class BulkFiles:
    """Encodes and decodes the results of one folder. All that it decodes share their bulk data, through ``shared``."""

    def __init__(self, run: Path) -> None:
        self.folder = run / FOLDER
        self.shared = Shared()
        self._stored: set[str] = set()
        self._fields: dict[tuple[str, bytes], Any] = {}

    def encode(self, result: Result) -> bytes:
        """The JSON of a result, with references. Their files are written first, so that none is ever missing."""
        return msgspec.json.encode(with_inputs_changed(result, self._reference))

    def store(self, trial: Trial) -> None:
        """Write the files of a trial's bulk data, unless they are there and whole."""
        with_bulk_changed(trial, self._reference)

    def _reference(self, value: object, content: bytes) -> dict[str, list[str]]:
        del value
        return {_KEY: [self._write(content[at : at + PIECE_BYTES]) for at in range(0, len(content), PIECE_BYTES)]}

    def _write(self, piece: bytes) -> str:
        name = xxhash.xxh3_128_hexdigest(piece)
        if name not in self._stored:
            try:
                self._read(name)
            except Lost as lost:
                self.folder.mkdir(exist_ok=True)
                write_file(lost.file, gzip.compress(piece, compresslevel=1, mtime=0), follow_links=False)
                sync(lost.file)  # all trials that refer to it would be lost with it
                mirror.push_files([lost.file])
            self._stored.add(name)
        return name

    def decode(self, content: bytes, where: object) -> Result:
        """The result in a JSON that :meth:`encode` made, or that has its bulk data in place, as up to release 0.5.0.

        Args:
            content: the JSON.
            where: the name of its file, for errors.

        Raises:
            Lost: a file to which it refers is missing or damaged.
            LimitExceeded: it is nested too deeply, or refers to too much.
            msgspec.MsgspecError: it is no result.
        """
        limits.check_nesting(content, where)
        if not _REFERENCE.search(content):
            result = decode_result(content, where=where)
            return self.shared.result(result) if len(content) >= LEAST_BYTES else result
        # A field with a reference is decoded by itself, so that a log is not read and parsed again for each row.
        fields: dict[str, Any] = _FIELDS.decode(content)
        check_version(msgspec.json.decode(content, type=Versioned).schema_version, where)
        spec = _FIELDS.decode(fields.get("spec", b"{}"))
        referring = {name: self._field(name, raw, where) for name, raw in spec.items() if _REFERENCE.search(raw)}
        fields["spec"] = {name: raw for name, raw in spec.items() if name not in referring}
        own: dict[str, Any] = {}
        if _REFERENCE.search(fields.get("params", b"")):
            own["params"], fields["params"] = self._field("params", fields["params"], where), {}

        def with_inputs(result: Result) -> Result:
            return msgspec.structs.replace(result, spec=msgspec.structs.replace(result.spec, **referring), **own)

        return decode_result(msgspec.json.encode(fields), with_inputs, where=where)

    def _field(self, name: str, raw: msgspec.Raw, where: object) -> Any:
        """The value of a trial's field."""
        key = name, bytes(raw)
        if key not in self._fields:
            content = self._expanded(bytes(raw), where)
            limits.check_nesting(content, where)
            trial = decode_trial(msgspec.json.encode({"protocol": "", name: msgspec.Raw(content)}))
            self._fields[key] = self.shared.part(getattr(trial, name))
        return self._fields[key]

    def _expanded(self, content: bytes, where: object) -> bytes:
        """The JSON with the values in place of their references, which may have references themselves."""
        size = 0

        def joined(reference: re.Match[bytes]) -> bytes:
            nonlocal size
            pieces = []
            for name in re.findall(r"\w+", reference[1].decode()):
                pieces.append(self._read(name))
                size += len(pieces[-1])
                if size > limits.FILE_BYTES.most:
                    raise limits.FILE_BYTES.exceeded(f"{where} refers to too much data in {FOLDER}/")
            return b"".join(pieces)

        for _ in range(limits.NESTING.most):
            content, count = _REFERENCE.subn(joined, content)
            if not count:
                return content
        raise limits.too_deep(str(where))

    def _read(self, name: str) -> bytes:
        file = self.folder / f"{name}.gz"
        try:
            if file.is_file():  # a pipe would block
                with gzip.open(file) as packed:
                    piece = packed.read(PIECE_BYTES + 1)
                if xxhash.xxh3_128_hexdigest(piece) == name:
                    return piece
        except (OSError, EOFError, zlib.error):
            raise Lost(file) from None
        raise Lost(file)
