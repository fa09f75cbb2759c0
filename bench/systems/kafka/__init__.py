"""Apache Kafka, its consumer groups, and two other servers that speak its protocol."""
