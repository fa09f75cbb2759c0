"""What watching costs a live trial: ``python -m tests.benchmarks.watch_cost LOAD [SECONDS]``.

It runs pairs of trials for so many seconds, one of each pair watched as ``bench run`` does, and prints the medians.
The order within a pair alternates, so that a machine that slows down affects both sides alike.
"""

import itertools
import sys
import tempfile
import time
from contextlib import ExitStack, nullcontext
from pathlib import Path
from statistics import quantiles
from typing import Any

import msgspec

from bench import make_trial
from bench.cli.progress import watched
from bench.run import open_session, run_trial

LOADS: dict[str, tuple[str, dict[str, Any]]] = {
    "raft-open": ("raft", {"rate": 500}),
    "raft-peak": ("raft", {"clients": 64}),
    "etcd-peak": ("etcd", {"clients": 16}),
}
DURATION_S = 2


def spread(values: list[float]) -> str:
    """The median and the quartiles."""
    low, median, high = quantiles(values, method="inclusive")
    return f"{median:,.2f} ({low:,.2f} to {high:,.2f})"


def main(load: str, seconds: str = "45") -> None:
    protocol, options = LOADS[load]
    template = make_trial(protocol, runtime="ray", duration=DURATION_S, **options)
    found: dict[bool, list[tuple[float, float]]] = {False: [], True: []}
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        session = stack.enter_context(open_session()) if protocol == "raft" else None
        if session is not None:
            run_trial(template, session=session, floor=False)  # it starts the actors
        ends = time.monotonic() + float(seconds)
        for seed in itertools.takewhile(lambda seed: seed < 3 or time.monotonic() < ends, itertools.count(1)):
            trial = msgspec.structs.replace(template, seed=seed)
            for watching in (False, True) if seed % 2 else (True, False):
                with watched(trial, folder, lambda text: None) if watching else nullcontext():
                    result, _ = run_trial(trial, session=session, floor=False)
                assert result.served_s.p99 is not None
                found[watching].append((1e3 * result.served_s.p99, result.throughput_ops_s))
    print(f"{load}: {len(found[True])} pairs of {DURATION_S} s; median (quartiles)")
    for column, name in enumerate(("p99, ms", "throughput/s")):
        plain, seen = ([row[column] for row in found[watching]] for watching in (False, True))
        ratios = [one / other for one, other in zip(seen, plain, strict=True)]
        print(f"  {name}: not watched {spread(plain)}; watched {spread(seen)}; ratio within a pair {spread(ratios)}")


if __name__ == "__main__":
    main(*sys.argv[1:])
