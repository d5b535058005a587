"""Crashes, overload and other faults, with real processes."""
