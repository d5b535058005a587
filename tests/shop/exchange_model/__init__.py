"""Compares a shop with an independent model of exchanges, refunds and stock."""
