"""Runs a live command of ``bench`` for :mod:`.wall_time`, and appends the seconds of its phases to a file as JSON.

It is run as a script by the Python of some checkout, so it uses only what earlier commits have too.
"""

import functools
import json
import pkgutil
import sys
import time
from collections import defaultdict
from collections.abc import Callable
from typing import Any

DRIVER = "bench.runtime.ray.driver"
PHASES = {
    "bench.runtime.ray.workers.cluster:Cluster.__init__": "Ray",
    f"{DRIVER}.session:RaySession.close": "Ray",
    f"{DRIVER}.session:RaySession.floor": "floor",
    f"{DRIVER}.session:RaySession.prepare_for": "actors",
    f"{DRIVER}.pool:Pool.started": "actors",
    f"{DRIVER}.pool:Pool.take": "actors",
    f"{DRIVER}.supervisor:Supervisor.take_processes": "actors",
    f"{DRIVER}.liverun:LiveRun.start": "boot",
    f"{DRIVER}.liverun:LiveRun.settle": "boot",
    f"{DRIVER}.liverun:LiveRun.load": "load",
    f"{DRIVER}.liverun:LiveRun._liveness": "healing",
    f"{DRIVER}.liverun:LiveRun._collect": "other",
    "bench.execution.lanes:Lanes.collect": "side by side",
}


class Stopwatch:
    """Charges each moment to the innermost phase. The floor's own trials count as the floor."""

    def __init__(self) -> None:
        self.spent: defaultdict[str, float] = defaultdict(float)
        self._phases = ["other"]
        self._since = time.monotonic()

    def charge(self) -> None:
        now = time.monotonic()
        self.spent[self._phases[-1]] += now - self._since
        self._since = now

    def timed(self, function: Callable[..., Any], phase: str) -> Callable[..., Any]:
        @functools.wraps(function)
        def call(*arguments: Any, **keywords: Any) -> Any:
            self.charge()
            self._phases.append("floor" if "floor" in self._phases and phase != "actors" else phase)
            try:
                return function(*arguments, **keywords)
            finally:
                self.charge()
                self._phases.pop()

        return call


def main(out: str, *words: str) -> None:
    watch = Stopwatch()
    for name, phase in PHASES.items():
        owner, _, method = name.rpartition(".")
        setattr(pkgutil.resolve_name(owner), method, watch.timed(pkgutil.resolve_name(name), phase))
    sys.argv = ["bench", *words]
    try:
        pkgutil.resolve_name("bench.cli:main")()
    finally:
        watch.charge()
        with open(out, "a") as file:
            print(json.dumps(watch.spent), file=file)


if __name__ == "__main__":
    main(*sys.argv[1:])
