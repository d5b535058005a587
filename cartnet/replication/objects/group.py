"""State common to all state machines: group id, clock and format version.

The replicated clock ("log time") is derived from the timestamps that leaders put on
commands. It is the same on every replica and never goes back.
"""

from typing import Annotated, Final

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.layout import Since, stored
from cartnet.replication.objects.tables import Tables


@stored("machine", "id", always=True, kept=True)
class GroupRow(msgspec.Struct, frozen=True, gc=False):
    """The single row that describes the Raft group itself.

    :ivar group_id: The group's random id; null before its first command.
    :ivar log_time: The replicated clock at the last command, in Unix seconds.
    :ivar version: The group's format version; see :mod:`cartnet.base.versions`.
    :ivar ahead: The number of seconds by which ``log_time`` is ahead of the members'
        wall clocks.
    :ivar first_version: The format version at the group's first command; 0 if that was
        below 7.
    :ivar minimum_version: The format version that every process must support to use the
        group; 0 while processes of all releases may use it.
    :ivar rehearsal: A random id, the same in all groups, if the data descends from
        ``cartnet restore --rehearsal``.
    :ivar predecessor: The inventory's id in the backup that it was last restored from.
    :ivar restored_at: The time of that restore in Unix seconds, or 0.
    """

    id: int = 1
    group_id: str | None = None
    log_time: int = 0
    version: Annotated[int, Since(3)] = versions.FIRST
    ahead: Annotated[int, Since(3)] = 0
    first_version: Annotated[int, Since(7)] = 0
    minimum_version: Annotated[int, Since(7)] = 0
    rehearsal: Annotated[str | None, Since(versions.V9)] = None
    predecessor: Annotated[str | None, Since(versions.V9)] = None
    restored_at: Annotated[int, Since(versions.V9)] = 0


NOT_BOOTSTRAPPED: Final = CommandRejected(
    "unavailable", "The group is still being formed; try again in a moment."
)
"""The rejection for a command that arrives before the group is initialised. It is not
stored under the idempotency key, so a retry can succeed.
"""


def _group(tables: Tables) -> GroupRow:
    group = tables.get(GroupRow, 1)
    assert group is not None, "the row is created with the table"
    return group


def group_id(tables: Tables) -> str | None:
    """Return the group's random id, or ``None`` before its first command."""
    return _group(tables).group_id


def initialise(tables: Tables, new_id: str) -> bool:
    """Set the group's id unless it has one, and return whether it was set."""
    group = _group(tables)
    if group.group_id is not None:
        return False
    first_version = group.version if group.version >= versions.V7 else 0
    tables.put(replace(group, group_id=new_id, first_version=first_version))
    return True


def first_version(tables: Tables) -> int:
    """Return the format version that the group was created with, or 0 if below 7."""
    group = _group(tables)
    if group.group_id is None:
        NOT_BOOTSTRAPPED.raise_()
    return group.first_version


def original_id(tables: Tables) -> str | None:
    """Return the group's id from its bootstrap, without any :func:`rename` suffix."""
    known = group_id(tables)
    return known and known.partition("_")[0]


def rename(tables: Tables, suffix: str) -> None:
    """Give the group a new id that begins with its original id.

    Replicas recognise their group by the original id. A replica from before the change
    is therefore still recognised, and can be told that its data is outdated.
    """
    tables.put(replace(_group(tables), group_id=f"{original_id(tables)}_{suffix}"))


def record_restore(tables: Tables, now: int) -> None:
    """Record the group's id as its predecessor. Call this before :func:`rename`."""
    group = _group(tables)
    tables.put(replace(group, predecessor=group.group_id, restored_at=now))


def rehearsal(tables: Tables) -> str | None:
    """Return the id of the rehearsal that the group is part of, if any."""
    return _group(tables).rehearsal


def mark_as_rehearsal(tables: Tables, rehearsal_id: str) -> None:
    """Make the group part of a rehearsal."""
    tables.put(replace(_group(tables), rehearsal=rehearsal_id))


def version(tables: Tables) -> int:
    """Return the tables' format version (:mod:`cartnet.base.versions`)."""
    return _group(tables).version


def set_version(tables: Tables, new_version: int) -> None:
    """Record a new format version, after the tables have been migrated to it."""
    tables.put(replace(_group(tables), version=new_version))


def minimum_version(tables: Tables) -> int:
    """Return the format version that every process must support, or 0."""
    return _group(tables).minimum_version


def read_minimum_version(tables: Tables) -> int:
    """Return the group's minimum format version from its table.

    This bypasses the cached row, which on PostgreSQL misses other processes' changes.
    """
    tables.cursor.execute("SELECT minimum_version FROM machine")
    return int(tables.cursor.fetchone()[0])


def writers_version(tables: Tables) -> int:
    """Return a format version that every process that writes to the tables supports.

    On PostgreSQL, this costs a query while an upgrade is unfinished, because the cached
    row would not show that another process has finished it.
    """
    if not tables.is_shared:
        return version(tables)
    cached = minimum_version(tables)
    return cached if cached >= versions.NEWEST else read_minimum_version(tables)


def require_version(tables: Tables, minimum: int) -> None:
    """Record that every process must support a format version from now on."""
    group = _group(tables)
    if minimum > group.minimum_version:
        tables.put(replace(group, minimum_version=minimum))


# --- Time ----------------------------------------------------------------------------


def time_at(tables: Tables, now: int) -> int:
    """Return the replicated clock's value for a command timestamped ``now``."""
    group = _group(tables)
    return max(now + group.ahead, group.log_time)


def advance(tables: Tables, timestamp: int) -> tuple[int, bool]:
    """Advance the replicated clock to a command's timestamp, but never move it back.

    Leaders' clocks differ, so a timestamp may be earlier than the previous one.

    :return: the replicated clock's new value, and whether it advanced.
    """
    group = _group(tables)
    time = timestamp + group.ahead
    if time <= group.log_time:
        return group.log_time, False
    tables.put(replace(group, log_time=time))
    return time, True


def clock_skew(tables: Tables, now: int) -> tuple[int, int]:
    """Return how far the replicated clock is ahead of the wall clock ``now``.

    The replicated clock gets ahead if most of the members' wall clocks were once fast.
    It cannot go back, so it stands still until real time catches up, or until
    :func:`record_clock_skew` stores the difference.

    :return: the seconds of skew that are already recorded, and those that are not.
    """
    group = _group(tables)
    return group.ahead, group.log_time - group.ahead - now


def record_clock_skew(tables: Tables, seconds: int) -> None:
    """Add ``seconds`` to the recorded skew, so the replicated clock runs again."""
    group = _group(tables)
    tables.put(replace(group, ahead=group.ahead + seconds))


def to_wall_time(tables: Tables, time: int) -> int:
    """Convert a time on the replicated clock to wall-clock time, for display."""
    return time - _group(tables).ahead
