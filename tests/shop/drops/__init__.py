"""Items that can be ordered only from a set time."""
