"""The tables of reports, and their forms as files."""
