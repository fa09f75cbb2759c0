"""XA transactions over PostgreSQL, MariaDB and ActiveMQ, and their coordinator."""
