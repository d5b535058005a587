"""Off-site backups and restored shops, in simulated time."""
