"""The copy of a user's protocol in a run's folder, with which somebody else can replay the run."""

from __future__ import annotations

from pathlib import Path

import msgspec
import xxhash

from ..atomic import write_file
from . import families, systems
from .contents import collect


def store(name: str, run: Path) -> tuple[dict[str, dict[str, str]], list[Path]]:
    """Copy the Python files of a protocol that came from a file. Returns what the provenance keeps, and the copies.

    Each version has a folder of its own, so a resumed sweep holds the code of its earlier trials too.
    """
    if name not in families.FILES or name in systems.KNOWN:  # a server's file may hold a password, and needs the server
        return {}, []
    texts = {source.file: text for source, text in collect([name]).texts.items()}
    version = xxhash.xxh3_64_hexdigest(msgspec.msgpack.encode(sorted(texts.items())))
    folder = run / families.CODE / version
    for file, text in texts.items():
        (folder / file).parent.mkdir(parents=True, exist_ok=True)
        write_file(folder / file, text, follow_links=False)
    main = f"{families.CODE}/{version}/{families.FILES[name].file}"
    return {families.COPIES: {name: main}}, [folder / file for file in texts]
