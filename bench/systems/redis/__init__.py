"""Redis: one server, Sentinel, Redis Cluster and Redlock."""
