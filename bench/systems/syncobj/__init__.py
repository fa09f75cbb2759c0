"""PySyncObj."""
