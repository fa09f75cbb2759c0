"""The sentences of answers and reports."""
