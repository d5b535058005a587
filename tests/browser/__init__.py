"""Tests of the web pages in a real browser against a real cluster."""
