"""Polls for a condition with a timeout."""

from __future__ import annotations

import time
from collections.abc import Callable
from typing import TypeVar

T = TypeVar("T")

CONDITION_SECONDS_MAX = 90.0
"""The timeout for any condition. It is generous because the machine may be busy."""

POLL_SECONDS = 0.02


def eventually(
    condition: Callable[[], T | None], description: str, pause: float = POLL_SECONDS
) -> T:
    """Poll ``condition`` until its result is true, and return that result."""
    deadline = time.monotonic() + CONDITION_SECONDS_MAX
    while True:
        found = condition()
        if found:
            return found
        assert time.monotonic() < deadline, (
            f"timed out after {CONDITION_SECONDS_MAX} s waiting for: {description}"
        )
        time.sleep(pause)
