"""Tests of ``cartnet doctor``."""
