"""The first screen of a benchmark: what clients saw in each cell, where it ran, and what disturbed it."""
