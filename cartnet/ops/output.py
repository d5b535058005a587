"""Helpers for the lines that commands print."""

from collections.abc import Callable

Progress = Callable[[str], object]
"""Shows the user a line, such as the current step or a warning."""


def count(number: int, noun: str, plural: str | None = None) -> str:
    """Format a number with its noun, such as ``1 entry`` or ``2,000 entries``."""
    return f"{number:,} {noun if number == 1 else plural or noun + 's'}"
