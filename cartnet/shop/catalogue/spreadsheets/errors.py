"""How a file is refused as a whole."""

from __future__ import annotations


class Unreadable(Exception):
    """A file that is no catalogue; the message is one sentence that says why."""
