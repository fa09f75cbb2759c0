"""MongoDB: a replica set, or a sharded cluster."""
