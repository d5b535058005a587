"""Argparse types for numeric options."""

from __future__ import annotations

import argparse
import re
from collections.abc import Callable


def integer_between(minimum: int, maximum: int) -> Callable[[str], int]:
    """Return an argparse type for integers within inclusive bounds."""

    def parse(text: str) -> int:
        if not re.fullmatch("[0-9]{1,20}", text) or not minimum <= int(text) <= maximum:
            raise argparse.ArgumentTypeError(
                f"{text!r} is not a whole number from {minimum} to {maximum}"
            )
        return int(text)

    return parse
