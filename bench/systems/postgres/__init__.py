"""PostgreSQL, and two applications on it: idempotency keys and a transactional outbox."""
