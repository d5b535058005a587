"""Items, their prices and their search on PostgreSQL."""
