"""The error that rejects a whole file."""

from __future__ import annotations


class UnreadableFile(Exception):
    """The file cannot be read as a catalogue. The message explains why to the user."""
