"""Raft groups of real replicas, in simulated time."""
