"""Tests of the review that follows a restore."""
