"""Tests of the shop on PostgreSQL."""
