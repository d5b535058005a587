"""The shop's features under simulated faults."""
