"""serf."""
