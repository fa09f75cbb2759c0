"""Connects the driver to a Ray cluster, sends it the harness's code, and calls its worker processes.

Read :mod:`.cluster` first, which starts a local Ray or joins a running one. :mod:`.access` checks the address and the
token, :mod:`.shipping` sends the code, and :mod:`.calls` calls several actors with a timeout.
:mod:`.forks` makes the workers of a local Ray.
"""
