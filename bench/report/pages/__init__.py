"""Whole pages and files: the first screen, the index, Markdown, and the server that shows them."""
