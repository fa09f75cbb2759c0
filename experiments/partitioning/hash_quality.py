"""Does the hash function matter?

Four good functions and a bad one put sequential, random and adversarial keys into 64 buckets. A chi-square test
compares the result with a uniform distribution.
"""

from __future__ import annotations

import time
from functools import cache
from typing import Any

import numpy as np
from scipy import stats

from bench.sweep import Conclusion, Sweep, SweepResult
from bench.sweep.comparisons import compared, statistic
from bench.sweep.panels import tables
from bench.sweep.subsets import only
from bench.units import listed
from protocols.partitioning.hashing import FUNCTIONS, hash_keys
from protocols.partitioning.measures import balance

BUCKETS = 64
KINDS = ("sequential", "fixed width", "random", "anagrams (adversarial)", "zipfian requests")


@cache
def key_sets(count: int, seed: int) -> dict[str, tuple[list[str], np.ndarray[Any, Any] | None]]:
    """Keys by kind, with how often each is asked for (None: once each)."""
    rng = np.random.default_rng(6 + seed)
    sequential = [f"user{i}" for i in range(count)]
    ranks = np.arange(1, count + 1, dtype=float)
    letters = np.array(list("abcdefghijklmnop"))
    # anagrams of one word: every one has the same sum of bytes
    anagrams = sorted({"".join(rng.permutation(letters)) for _ in range(count)})
    drawn = [bytes(row).hex() for row in rng.integers(0, 256, (count, 8), dtype=np.uint8)]
    fixed = [f"{i:012d}" for i in range(count)]
    sets = ((sequential, None), (fixed, None), (drawn, None), (anagrams, None), (sequential, 1 / ranks**0.99))
    return dict(zip(KINDS, sets, strict=True))


def spread(keys: int, kind: str, function: str, seed: int) -> dict[str, float]:
    """How full the fullest and the emptiest bucket are, how likely so uneven a spread is, and what the hash costs."""
    chosen, load = key_sets(keys, seed)[kind]
    began = time.thread_time()  # not wall time, which counts the waits for a shared core
    hashes = hash_keys(chosen, function)
    took = time.thread_time() - began
    buckets = (hashes % np.uint64(BUCKETS)).astype(np.int64)
    even = balance(buckets, BUCKETS, load)
    return {
        "peak": even.peak,
        "least": even.least,
        "chi_square_p": float(stats.chisquare(np.bincount(buckets, minlength=BUCKETS)).pvalue),
        "hash_ns": took / len(chosen) * 1e9,
    }


def conclude(result: SweepResult) -> Conclusion:
    """Which functions are as even as a fair die on keys that are asked for once each."""
    df = result.complete()
    once = df[df["kind"] != "zipfian requests"].groupby("function", sort=False)
    bad = {name: rows for name, rows in once if (rows["chi_square_p"] < 1e-4).any()}
    good = [name for name in df["function"].unique() if name not in bad]
    answer = [f"With {listed(good)}, keys are spread as evenly as chance allows."] if good else []
    if bad:
        peak = max(rows["peak"].max() for rows in bad.values())
        answer.append(f"Avoid {listed(list(bad))}: one bucket got up to {peak:.3g} times the mean.")
    if not len(once):
        answer = [f"Under zipfian requests the busiest bucket has at least {df['peak'].min():.2g} times the mean load."]
    columns = {
        "fullest bucket / mean, worst keys": only(statistic("peak", how="max", source="computed"), zipfian=False),
        "busiest bucket / mean, zipfian requests": only(statistic("peak", source="computed"), zipfian=True),
        "time per key": statistic("hash_ns", "ns", source="measured"),
    }
    table = compared(df.assign(zipfian=df["kind"] == "zipfian requests"), "function", columns, heading="hash function")
    panels = [
        tables(df, "kind", "function",
               {f"load of the fullest of {BUCKETS} buckets / mean": lambda rows: rows["peak"].median()},
               title="How evenly each function spreads the load", x_label="hash function", y_label="keys",
               caption="Chance alone puts the fullest bucket a little above the mean."),
        tables(df, "kind", "function", {"p-value of the chi-square test": lambda rows: rows["chi_square_p"].median()},
               title="Whether chance explains the spread of the keys", x_label="hash function", y_label="keys",
               caption="A value near 0 means a biased function. The test counts keys, not requests."),
    ]  # fmt: skip
    return Conclusion(answer=" ".join(answer), table=table, panels=panels)


sweep = Sweep(
    name="hash-quality",
    question="Does the hash function matter?",
    grid={"keys": [100_000], "kind": list(KINDS), "function": list(FUNCTIONS)},
    named=("kind", "function"),
    compute=spread,
    seeds=1,
    metric="peak",
    conclude=conclude,
    axes={
        "keys": "Number of keys that are hashed into the 64 buckets. More keys reveal a smaller bias.",
        "kind": "The keys: numbered names (sequential), zero-padded numbers (fixed width), random bytes, or anagrams "
        "of one word, which all have the same sum of bytes. With zipfian requests, sequential keys are weighted by a "
        "skewed popularity.",
        "function": "The hash function: xxHash64, MurmurHash3 as in Cassandra, MD5, BLAKE2b, or the sum of the key's "
        "bytes as a bad example.",
    },
    biases=("Times are the CPU time of one batch on this machine, so compare only their orders of magnitude.",),
)

if __name__ == "__main__":
    raise SystemExit(sweep.main())
