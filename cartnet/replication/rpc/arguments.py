"""The arguments of a replica's built-in calls, and the base class of all arguments."""

from typing import Literal

import msgspec

from cartnet.base.limits import LOG_LINES_DEFAULT
from cartnet.replication.rpc.field_types import (
    CommandName,
    Hash,
    Index,
    LogLines,
    ReplicaAddress,
    ReplicaName,
    RequestId,
)


class Arguments(
    msgspec.Struct, frozen=True, forbid_unknown_fields=True, omit_defaults=True
):
    """Base class of every call's arguments."""


class Cancel(Arguments, frozen=True):
    id: RequestId


class TakeCopy(Arguments, frozen=True):
    """Starts a copy of the group's tables, or polls whether that copy is ready."""

    copy: Hash


class ReadCopy(TakeCopy, frozen=True):
    part: Index


class ReadLog(Arguments, frozen=True):
    """Reads the committed entries after the index ``after``.

    Without ``after``, the response only says where the log ends.
    """

    after: Index | None = None


class HoldLog(Arguments, frozen=True):
    """Temporarily prevents compaction of the log entries after a given index."""

    reader: Hash
    after: Index


class RemoveReplica(Arguments, frozen=True):
    """Removes the replica ``name`` from the group."""

    name: ReplicaName


class AddReplica(Arguments, frozen=True):
    """Adds a replica to the group. ``name`` must be the group's next unused name."""

    name: ReplicaName
    address: ReplicaAddress


class RequireVersion(Arguments, frozen=True):
    """Makes the group refuse processes that do not support the format ``version``."""

    version: Index


class CheckoutReport(Arguments, frozen=True):
    """One process's report on whether its checkouts, or its card payments, fail.

    :ivar sender: A random id of the process.
    :ivar text: The problem, or the empty string if the process sees none.
    :ivar can_mail: Whether the process could mail an alert now.
    :ivar has_mailed: Whether it has mailed the problem's beginning, but not its end.
    :ivar kind: The kind of problem.
    """

    sender: str
    text: str
    can_mail: bool
    has_mailed: bool
    kind: Literal["checkouts", "stripe"] = "checkouts"


class Supervise(Arguments, frozen=True):
    """A command for the supervisor of the process that runs this replica.

    :ivar target: For ``transfer``, the replica that is to become leader.
    :ivar lines: For ``log``, the number of lines to return.
    :ivar checkouts: For ``report``, the calling process's report.
    """

    command: CommandName
    replica: ReplicaName | None = None
    target: ReplicaName | None = None
    lines: LogLines = LOG_LINES_DEFAULT
    checkouts: CheckoutReport | None = None
