"""The queues of notices for the shop's owner, in the inventory and in each shard.

A rule queues a notice in the command that makes the change, so that no change can be
stored without its notice. :mod:`cartnet.shop.notifications.notice_job` mails them.
"""

from collections.abc import Mapping
from typing import ClassVar

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.commands import Command
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.machines.locks import Lock


@stored(
    "owner_notices",
    "kind",
    "key",
    indexes=("owner_notices_by_time ON owner_notices (at)",),
)
class OwnerNoticeRow(msgspec.Struct, frozen=True, gc=False):
    """An event that the owner has not been told about yet (since version 9).

    :ivar key: Distinguishes the notices of one kind.
    :ivar at: The wall-clock time of the event.
    :ivar details: A JSON object of strings, from which the mail is written.
    """

    kind: str
    key: str
    at: int
    details: str


class RemoveOwnerNotices(Command, frozen=True, tag="remove_owner_notices"):
    """Dequeue the notices with these kinds and keys."""

    locks: ClassVar[tuple[Lock, ...]] = (Lock.ALL_SUBSCRIBERS,)

    notices: tuple[tuple[str, str], ...]


class RemoveShardNotices(RemoveOwnerNotices, frozen=True, tag="remove_shard_notices"):
    """Dequeue notices in a shard."""

    locks = ()


def can_queue(version: int) -> bool:
    """Return whether a group at a format version has the queue."""
    return old_rules.OWNER_NOTICES.is_available(version)


def queue(
    tables: Tables, now: int, kind: str, key: str, details: Mapping[str, str]
) -> None:
    """Queue a notice, unless one with this kind and key is still waiting."""
    if can_queue(group.version(tables)) and not tables.get(OwnerNoticeRow, (kind, key)):
        encoded = msgspec.json.encode(dict(details), order="sorted").decode()
        tables.put(OwnerNoticeRow(kind, key, group.to_wall_time(tables, now), encoded))


def oldest(tables: Tables, limit: int) -> list[OwnerNoticeRow]:
    """Return the oldest notices. Within a second, numeric keys are in numeric order."""
    if not can_queue(group.version(tables)):
        return []
    return tables.select(
        OwnerNoticeRow, "TRUE ORDER BY at, length(key), key, kind LIMIT ?", limit
    )


def remove(tables: Tables, index: int, now: int, command: RemoveOwnerNotices) -> None:
    for key in command.notices:
        if (notice := tables.get(OwnerNoticeRow, key)) is not None:
            tables.remove(notice)


def remove_in_shard(
    tables: Tables, index: int, now: int, command: RemoveShardNotices
) -> None:
    remove(tables, index, now, command)
