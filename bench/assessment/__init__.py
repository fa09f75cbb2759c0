"""Judges one trial: turns its record into a result, and says whether the harness or the machine decided it."""
