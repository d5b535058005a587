"""Orders, payments and invoices, in a real browser."""
