"""A coordinator of XA transactions over real databases, as a process of its own that can be killed.

It runs each request as one transaction on every database that holds a row of it, by two-phase commit: all prepare, the
decision is logged and synced, then all commit. After its death the next one finishes what was prepared by that log
alone. The system :mod:`bench.systems.xa.system` starts it; nothing here imports the rest of ``bench``, so that a
restart is quick.
"""
