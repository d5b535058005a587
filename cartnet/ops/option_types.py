"""Argparse types for numeric options."""

from __future__ import annotations

import argparse
import re
from collections.abc import Callable


def whole(least: int, most: int) -> Callable[[str], int]:
    """Return an argparse type for integers from ``minimum`` to ``maximum`` inclusive."""

    def number(text: str) -> int:
        if not re.fullmatch("[0-9]{1,20}", text) or not least <= int(text) <= most:
            raise argparse.ArgumentTypeError(
                f"{text!r} is no number from {least} to {most}"
            )
        return int(text)

    return number
