"""How a real system is declared: programs, roles, typed settings and capabilities, on one cluster and one router.

``docs/add-a-system.md`` is the guide, and :mod:`..redis.system` a short example.
"""

from ..interface import Asked, Refused, Unsure
from .cluster import Cluster
from .description import Capabilities
from .pool import Bound, Pool
from .roles import Member, Options, Program, Role, found, listens
from .router import Errors, Router, Rule
from .settings import Settings
from .system import Declared

__all__ = [
    "Asked",
    "Bound",
    "Capabilities",
    "Cluster",
    "Declared",
    "Errors",
    "Member",
    "Options",
    "Pool",
    "Program",
    "Refused",
    "Role",
    "Router",
    "Rule",
    "Settings",
    "Unsure",
    "found",
    "listens",
]
