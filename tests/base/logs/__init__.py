"""Tests of cartnet.base.logs."""
