"""The functions for servers that speak a known protocol."""
