"""Tables, transactions and locks on PostgreSQL."""
