"""Consent to marketing, and the requests for reviews that depend on it."""
