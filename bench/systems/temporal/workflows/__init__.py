"""The saga of a shop as a Temporal workflow, and the ledger on which its steps act.

The system :mod:`bench.systems.temporal.system` starts workers, each a process of its own that can be killed.
"""
