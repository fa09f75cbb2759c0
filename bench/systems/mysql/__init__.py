"""MySQL, with Group Replication or semisynchronous replicas."""
