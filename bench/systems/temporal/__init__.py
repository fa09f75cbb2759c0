"""Temporal, and the workers that run a shop's sagas on it."""
