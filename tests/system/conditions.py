"""Polls for a condition with a timeout."""

import time
from collections.abc import Callable

CONDITION_SECONDS_MAX = 90.0
"""The timeout for any condition. It is generous because the machine may be busy."""

POLL_SECONDS = 0.02
POLL_SECONDS_MAX = 0.1

BACKOFF_FRACTION = 0.05
"""The share of the time waited so far that is added to each pause."""


def eventually[T](
    condition: Callable[[], T | None], description: str, pause: float | None = None
) -> T:
    """Poll ``condition`` until its result is true, and return that result.

    Without ``pause``, polling slows down during a long wait. It would otherwise take
    processor time from the servers that it waits for.
    """
    began = time.monotonic()
    while True:
        found = condition()
        if found:
            return found
        waited = time.monotonic() - began
        assert waited < CONDITION_SECONDS_MAX, (
            f"timed out after {CONDITION_SECONDS_MAX} s waiting for: {description}"
        )
        backoff = min(POLL_SECONDS + BACKOFF_FRACTION * waited, POLL_SECONDS_MAX)
        time.sleep(backoff if pause is None else pause)
