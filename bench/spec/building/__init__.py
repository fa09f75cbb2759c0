"""From the options of one cell to its trial. Only :mod:`bench.spec.resolving` builds trials with this package."""
