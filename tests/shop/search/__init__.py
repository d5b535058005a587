"""Tests of search and listing."""
