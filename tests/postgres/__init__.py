"""The shop with PostgreSQL in place of its own replicas."""
