"""The inventory's queue for the mails that the owner gets at most once a day.

Each kind of notice has its own mail, which
:mod:`cartnet.shop.notifications.daily_job` sends. The tables exist since version 14.
"""

from typing import Final

import msgspec

from cartnet.replication.objects.commands import Command, CommandRejected
from cartnet.replication.objects.layout import stored
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.locks import Lock

LOW_STOCK: Final = "low_stock"
"""The kind of notice whose key is an item, and whose mark is a sale's log index."""

UNSUBSCRIBED: Final = "unsubscribed"
"""The kind of notice whose key is an address, and whose mark is an order number."""

_CLAIM_CHANGED: Final = CommandRejected(
    "conflict", "Another process has claimed this daily mail."
)


@stored("daily_notices", "kind", "key")
class DailyNoticeRow(msgspec.Struct, frozen=True, gc=False):
    """An entry that waits for the next daily mail of its kind.

    :ivar mark: A number that changes if the entry is queued again. A mail that was
        composed before that then does not dequeue it.
    """

    kind: str
    key: str
    mark: int


@stored("daily_mails", "kind")
class DailyMailRow(msgspec.Struct, frozen=True, gc=False):
    """The wall-clock time at which a leader last set out to send a daily mail."""

    kind: str
    claimed_at: int


class ClaimDailyMail(Command, frozen=True, tag="claim_daily_mail"):
    """Set the time of a daily mail to ``at``, if it is still ``previous``.

    Only the proposer that succeeds may send the mail. It gives the claim back by
    proposing the same times in reverse.
    """

    locks = (Lock.PRODUCT_REVIEWS,)

    kind: str
    previous: int
    at: int


class ClearDailyNotices(Command, frozen=True, tag="clear_daily_notices"):
    """Dequeue the notices of one kind that still have these keys and marks."""

    # Every command that queues a notice holds one of these locks.
    locks = (Lock.SETTINGS, Lock.PRODUCT_REVIEWS)

    kind: str
    notices: tuple[tuple[str, int], ...]


def queue(tables: Tables, kind: str, key: str, mark: int) -> None:
    """Queue a notice, or replace the mark of one that is waiting."""
    tables.put(DailyNoticeRow(kind, key, mark))


def remove(tables: Tables, kind: str, key: str) -> None:
    """Dequeue a notice, if it is waiting."""
    if (notice := tables.get(DailyNoticeRow, (kind, key))) is not None:
        tables.remove(notice)


def list_waiting(tables: Tables, kind: str) -> list[DailyNoticeRow]:
    """Return the notices of one kind, sorted by key."""
    return tables.select(DailyNoticeRow, "kind = ? ORDER BY key", kind)


def read_claim(tables: Tables, kind: str) -> int:
    """Return the time of the last claim of a daily mail, or 0 if there was none."""
    row = tables.get(DailyMailRow, kind)
    return 0 if row is None else row.claimed_at


def claim(
    tables: Tables, index: int, now: int, command: ClaimDailyMail
) -> CommandRejected | None:
    if read_claim(tables, command.kind) != command.previous:
        return _CLAIM_CHANGED
    tables.put(DailyMailRow(command.kind, command.at))
    return None


def clear(tables: Tables, index: int, now: int, command: ClearDailyNotices) -> None:
    tables.load(DailyNoticeRow, [(command.kind, key) for key, _ in command.notices])
    for key, mark in command.notices:
        notice = tables.get(DailyNoticeRow, (command.kind, key))
        if notice is not None and notice.mark == mark:
            tables.remove(notice)
