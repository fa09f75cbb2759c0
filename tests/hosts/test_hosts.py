"""The three hosts share nothing, and a user's sweep runs on them."""

from __future__ import annotations

from pathlib import Path

import pytest

from . import Hosts
from .cluster import ROOT

pytestmark = pytest.mark.live


def test_the_hosts_share_nothing_and_have_no_route_out(hosts: Hosts) -> None:
    everyone = (hosts.head, *hosts.workers)
    for question in (
        "cat /proc/sys/kernel/random/boot_id",
        "readlink /proc/self/ns/pid",
        "readlink /proc/self/ns/time",
        "stat -c %d:%i /tmp",
        "stat -c %d:%i $HOME",
    ):
        assert len({host.output("sh", "-c", question) for host in everyone}) == 3, question
    for host in everyone:
        assert [line.split()[0] for line in host.output("ip", "route").splitlines()] == ["203.0.113.0/24"]


def test_the_workers_have_the_dependencies_but_none_of_our_code(hosts: Hosts, tmp_path: Path) -> None:
    for file in (ROOT / "bench", tmp_path):
        assert [host.run("test", "-e", file).returncode for host in (hosts.head, *hosts.workers)] == [0, 1, 1]
    for worker in hosts.workers:
        for package in ("bench", "protocols"):
            done = worker.run(f"PYTHONPATH={ROOT}", "python", "-c", f"import msgspec, {package}")
            assert f"No module named '{package}'" in done.stderr
