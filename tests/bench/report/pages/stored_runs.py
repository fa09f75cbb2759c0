"""Stored sweeps whose values follow from arithmetic, for the tests of the pages about them."""

import shlex
from pathlib import Path
from typing import Any

from bench.sweep import Row, RunFolder
from bench.trial import Latency, Trial

from ...sweep.fake import result
from ..test_render import description


def rows_of(seeds: range, slower: float = 1.0, **settings: Any) -> list[Row]:
    """Trials with a p99 of 10.01 ms for seed 1, 10.02 ms for seed 2 and so on, times ``slower``."""
    rows = []
    for seed in seeds:
        latency = Latency(p50=0.002, p90=0.003, p99=slower * (0.01 + seed / 1e5), p999=0.1, max=0.1)
        made = result(Trial(protocol="raft", seed=seed, **settings), latency_s=latency)
        rows.append(Row(key=f"key{seed}", point={"nodes": 3}, code_version="c", sitting=1, finished=seed, result=made))
    return rows


def sweep_of(folder: Path, rows: list[Row], typed: str = "", machine: str = "one", **changes: Any) -> RunFolder:
    """Store a sweep of one cell. The later its name comes in the alphabet, the later it began."""
    sitting = {
        "argv": shlex.split(typed),
        "code_version": "c",
        "time": f"2026-01-{ord(folder.name[0]) - ord('a') + 1:02}T03:04:05+00:00",
        "machine": {"id": machine, "cpu": f"CPU {machine}", "cores": 2, "kernel": "6"},
    }
    files = RunFolder(folder)
    files.create()
    files.describe(description(**{"points": ({"nodes": 3},), "sittings": (sitting,), "notes": ()} | changes))
    if rows:
        files.append(rows)
    return files
