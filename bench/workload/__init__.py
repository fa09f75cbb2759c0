"""Load: arrivals, keys, values and mixes.

A kind of workload is one file here that defines ``KIND``, such as :mod:`.queue`, and :mod:`.registry` lists
them. Its request types are one file in ``protocols/requests/``.
"""

from .presets import PRESETS
from .spec import Workload

__all__ = ["PRESETS", "Workload"]
