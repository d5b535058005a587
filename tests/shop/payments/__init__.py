"""Tests of card payments and unmatched payments."""
