"""Orders, refunds and the books on PostgreSQL."""
