"""Application processes on PostgreSQL, which the systems ``pgoutbox`` and ``pgkeys`` start and kill.

:mod:`.relay` publishes an outbox to one of the :mod:`.brokers`, :mod:`.consumer` applies it through an inbox, and
:mod:`.charges` is an HTTP service with idempotency keys. All their state is in the :mod:`.database`.
Only :mod:`...kafka.group_member`, the consumer of ``kafka-groups``, has no database.
"""
