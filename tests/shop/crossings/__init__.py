"""Stories in which several features meet, up to an erasure or a restore."""
