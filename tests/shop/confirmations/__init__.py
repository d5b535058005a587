"""Tests of sending an order's confirmation again."""
