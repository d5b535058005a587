"""Shows a command's current step and its warnings on standard error."""

import sys
from collections.abc import Iterator
from contextlib import contextmanager, suppress


def show(step: str) -> None:
    """Show the current step on the terminal, overwriting the previous one."""
    if sys.stderr.isatty():
        with suppress(OSError):  # Keep working even if the terminal is closed.
            sys.stderr.write(f"\r\x1b[K{step}")
            sys.stderr.flush()


@contextmanager
def cleared() -> Iterator[None]:
    """Erase the last step from the terminal when the block ends."""
    try:
        yield
    finally:
        show("")


def warn(line: str) -> None:
    show("")
    sys.stderr.write(f"cartnet: {line}\n")
