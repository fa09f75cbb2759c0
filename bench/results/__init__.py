"""What is kept of many trials: rows of a grid, their files, and what follows from them whatever a script makes of it."""
