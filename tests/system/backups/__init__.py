"""Backups, restores and rehearsals, with real processes."""
