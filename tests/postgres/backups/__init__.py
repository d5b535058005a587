"""Backups, restores and copies of a shop on PostgreSQL."""
