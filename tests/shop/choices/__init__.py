"""Choices without stock, such as the grinds of one coffee."""
