"""Draws the sample catalogue's pictures: ``python -m tests.artwork [NAME...]``."""
