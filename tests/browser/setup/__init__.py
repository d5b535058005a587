"""Browser tests of a new shop: its welcome step, its setup guide, and its opening."""
