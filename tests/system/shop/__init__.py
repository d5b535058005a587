"""The shop's features, with real processes."""
