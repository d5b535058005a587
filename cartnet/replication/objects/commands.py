"""Base types of the commands in a log, and the commands that every group has."""

from typing import Any, ClassVar, NoReturn

import msgspec

from cartnet.base import versions
from cartnet.base.errors import ApiError, Code


class Command(
    msgspec.Struct,
    frozen=True,
    forbid_unknown_fields=True,
    tag_field="do",
    omit_defaults=True,
):
    """Base class of all commands. The tag identifies the command in the log.

    Fields that have their default value are not encoded. A follower on an older release
    can therefore decode a command with a new optional field, as long as that field is
    unused.

    :cvar since: The first format version that supports the command.
    """

    since: ClassVar[int] = versions.FIRST


class InitGroup(Command, frozen=True, tag="found"):
    """A group's first command, which sets its random id and initial state."""

    group_id: str


class RecordClockSkew(Command, frozen=True, tag="note_ahead"):
    """Record that the replicated clock is another ``by`` seconds ahead of real time."""

    by: int


class TimestampedCommand[C](
    msgspec.Struct, frozen=True, array_like=True, forbid_unknown_fields=True
):
    """The payload of a log entry: a command and its leader's clock in Unix seconds."""

    time: int
    command: C


class CommandRejected(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The result of a command that the state machine rejected. Nothing was changed.

    :ivar code: The error code for the caller.
    :ivar message: One human-readable sentence.
    :ivar details: Machine-readable data about the error; it must be JSON-encodable.
    """

    code: Code
    message: str
    details: dict[str, Any] = {}

    def to_error(self) -> ApiError:
        """Convert the rejection to the exception that callers receive."""
        error = ApiError(self.code, self.message, dict(self.details))
        error.rejection = self
        return error

    def caused(self, error: ApiError) -> bool:
        """Return whether an error was made from this very rejection, in this process.

        A handler recognises a rule's constant with this, whatever its wording. An error
        from another process needs a ``reason`` in its details instead.
        """
        return error.rejection is self

    def raise_(self) -> NoReturn:
        """Raise the rejection as :class:`~cartnet.base.errors.ApiError`."""
        raise self.to_error()
