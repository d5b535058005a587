"""The simulator's own clock, disks and network."""
