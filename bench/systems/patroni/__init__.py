"""Patroni: PostgreSQL with automatic failover."""
