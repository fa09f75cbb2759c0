"""Consul: its key-value store and locks, and its gossip."""
