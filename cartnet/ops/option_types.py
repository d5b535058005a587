"""Argparse types for numbers and times."""

import argparse
import re
from collections.abc import Callable
from datetime import datetime


def integer_between(minimum: int, maximum: int) -> Callable[[str], int]:
    """Return an argparse type for integers within inclusive bounds."""

    def parse(text: str) -> int:
        if not re.fullmatch("[0-9]{1,20}", text) or not minimum <= int(text) <= maximum:
            raise argparse.ArgumentTypeError(
                f"{text!r} is not a whole number from {minimum} to {maximum}"
            )
        return int(text)

    return parse


def unix_time(text: str) -> int:
    """Parse a time in ISO 8601 that has a time zone, and return it in Unix seconds."""
    try:
        time = datetime.fromisoformat(re.sub(" ?UTC$", "Z", text.strip()))
    except ValueError:
        time = None
    if time is None or time.tzinfo is None:
        raise argparse.ArgumentTypeError(
            f"{text!r} is not a time with a time zone, such as 2026-12-31T17:59+01:00"
            " or 2026-12-31T16:59Z"
        )
    return int(time.timestamp())
