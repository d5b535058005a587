"""Added, missing and lost shards, with real processes."""
