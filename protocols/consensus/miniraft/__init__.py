"""The small Raft of the tutorial. :mod:`.raft` is all of it; this adds its description and its classic mistakes."""

from dataclasses import replace

from . import raft
from .mutants import MUTANTS

family = replace(
    raft.family,
    summary="Raft in one file, as the tutorial builds it",
    paper="Ongaro, Ousterhout: In Search of an Understandable Consensus Algorithm, USENIX ATC 2014",
    mutants=MUTANTS,
    tolerated_crashes=lambda server, client, n: (n - 1) // 2,
    timescale=lambda config: config.election_timeout_s[0],
)
