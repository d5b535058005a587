"""Keeps commands from contacting outside services on behalf of a rehearsal."""

from cartnet.config.configuration import Configuration
from cartnet.config.sections import ConfigurationError
from cartnet.ops.errors import ToolError
from cartnet.ops.rehearsal import ask_database, is_unreadable, with_rehearsal


def is_rehearsal(configuration: Configuration) -> bool | None:
    """Return whether the shop is a rehearsal, or None if its data cannot be read.

    The shop need not be running. This blocks.
    """
    if configuration.engine is not None:
        rehearsal, has_failed = ask_database(configuration.engine)
        return None if has_failed else rehearsal is not None
    try:
        if with_rehearsal(configuration).rehearsal is not None:
            return True
    except ConfigurationError:
        return True  # Some of the files are a rehearsal's.
    return None if is_unreadable(configuration.data) else False


def refuse_in_rehearsal(configuration: Configuration, action: str) -> None:
    """Raise ToolError if the shop is known to be a rehearsal."""
    if is_rehearsal(configuration):
        raise ToolError(
            f"This shop is a rehearsal, so it does not {action}. Run the command for"
            " the real shop."
        )
