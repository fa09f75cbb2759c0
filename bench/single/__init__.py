"""One trial for a person: run it from its options, and print its result. The three front ends share this."""
