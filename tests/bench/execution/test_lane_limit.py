"""How many live trials run side by side, on made-up machines."""

from __future__ import annotations

from pathlib import Path

import pytest

from bench.execution import lane_limit


@pytest.mark.parametrize(("cores", "gigabytes", "lanes"), [(2, 4, 16), (16, 64, 16), (64, 256, 64), (64, 16, 32)])
def test_the_limit_follows_cores_and_memory(cores: int, gigabytes: int, lanes: int) -> None:
    assert lane_limit.lanes_for(cores, gigabytes * 10**9) == lanes


def test_a_container_counts_with_its_own_limits(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(lane_limit, "CGROUPS", tmp_path)
    monkeypatch.setattr(lane_limit, "usable_cores", lambda: 96)
    (tmp_path / "cpu.max").write_text("max 100000\n")
    assert lane_limit.resources()[0] == 96
    (tmp_path / "cpu.max").write_text("2400000 100000\n")
    (tmp_path / "memory.max").write_text("1000000\n")
    assert lane_limit.resources() == (24, 1_000_000)
