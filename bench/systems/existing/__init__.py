"""``--connect``: a trial of a server that the user already runs.

:mod:`.address` and :mod:`.credentials` read what the user gives. A system offers the capability with a subclass of
:class:`.server.Server`, such as :mod:`..redis.existing`. :mod:`.permitted` refuses what such a trial cannot have, and
:mod:`.visit` runs it, from the first question to the removal of its data.
"""
