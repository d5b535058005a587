"""The error and exit statuses shared by the command-line tools."""

from typing import Final

CANNOT_CHECK: Final = 2
"""The exit status of a check that could not be carried out, for any reason."""

INTERRUPTED: Final = 130
"""The conventional exit status after Ctrl-C (128 + SIGINT)."""


class ToolError(Exception):
    """Ends a command with an error message and the exit status ``status``."""

    status = 1
