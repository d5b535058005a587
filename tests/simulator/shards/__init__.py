"""Shards that are added, down or lost, in simulated time."""
