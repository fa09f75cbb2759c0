"""Runs many trials: one loop, the plans that feed it, and the executors that it hands trials to."""
