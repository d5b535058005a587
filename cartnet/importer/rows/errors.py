"""The error that rejects a whole file."""


class UnreadableFile(Exception):
    """The file cannot be used. The message explains why to the user."""
