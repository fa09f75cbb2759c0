"""Programs that several products run: servers in a JVM, message brokers, and our own applications."""
