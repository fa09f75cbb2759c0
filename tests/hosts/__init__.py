"""A Ray cluster of three hosts on this machine, for tests and for ``python -m tests.hosts COMMAND...``."""

from .cluster import Hosts, three_hosts, why_not

__all__ = ["Hosts", "three_hosts", "why_not"]
