"""What the clients of several products share: connections, batching, and the short path for frequent requests."""
