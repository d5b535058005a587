"""The part of a process's status that is about its logs."""

import msgspec


class LogStatus(msgspec.Struct, frozen=True):
    """The entries that one process could not write to its logs.

    :ivar failure: why entries are waiting in memory, or None if none are.
    :ivar lost_audit_events: the audit records that were lost since the process started.
    :ivar lost_messages: the other entries that were lost since the process started.
    """

    folder: str
    failure: str | None = None
    lost_audit_events: int = 0
    lost_messages: int = 0
