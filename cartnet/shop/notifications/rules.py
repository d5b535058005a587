"""The inventory group's record of mails that were deferred or have failed."""

from typing import Final

from msgspec.structs import replace

from cartnet.config.notifications import OWNER
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules, owner_notices
from cartnet.shop.machines.results import NoResult
from cartnet.shop.notifications.commands import (
    DiscardMail,
    RecordMailFailure,
    RemoveMailFailure,
    RetryMail,
)
from cartnet.shop.notifications.mail_limit import BUSY_CLIENT, HELD_BACK_REASONS
from cartnet.shop.notifications.tables import SubscriberRow, UndeliveredMailRow
from cartnet.shop.orders.results import DELAYED

DISCARDED_AT_ONCE_MAX: Final = 500
"""The most held-back mails that one log entry discards."""

QUEUED: Final = "it waits its turn among the emails about a delay"
"""The stored reason of a mail that has not been tried yet: one about a delay, or one to
the owner about an unpaid order. Nothing is wrong with such a mail, so it is not listed.
Do not reword this text.
"""

_HOLDS_UP: Final = f"failed = 0 AND (name <> '{OWNER}' OR event <> 'unpaid')"
"""The condition under which later mails about an order wait for this one. They never
wait for an unpaid notice.
"""

_IS_DUE: Final = f"""name = ? AND due_at <= ? AND NOT EXISTS (
  SELECT 1 FROM undelivered_mails other
  WHERE other.order_id = undelivered_mails.order_id
    AND other.name = undelivered_mails.name
    AND other.place < undelivered_mails.place AND {_HOLDS_UP})"""  # noqa: S608 (made of constants)


def record(tables: Tables, now: int, command: RecordMailFailure) -> NoResult:
    """Record an undelivered mail, and advance its subscriber in the order feed.

    The subscriber moves past the event that caused the mail. Both changes happen in one
    log entry, so a new leader finds the mail either among the unsent events or among
    the undelivered mails, and never sends it from both.
    """
    subscriber = tables.get(SubscriberRow, command.name)
    if subscriber is not None:
        if command.why == BUSY_CLIENT:
            _tell_owner_if_first(tables, now, command)
        tables.put(replace(subscriber, place=max(subscriber.place, command.place)))
        fields = UndeliveredMailRow.__struct_fields__
        tables.put(UndeliveredMailRow(*[getattr(command, name) for name in fields]))
    return NoResult()


def _tell_owner_if_first(tables: Tables, now: int, mail: RecordMailFailure) -> None:
    """Queue a notice, unless another mail is still held back for the same reason."""
    if old_rules.MAIL_WARNINGS.is_available(
        group.version(tables)
    ) and not tables.select(
        UndeliveredMailRow, "why = ? ORDER BY name, place LIMIT 1", mail.why
    ):
        details = {"order": str(mail.number or mail.order_id)}
        owner_notices.queue(tables, now, "mail_held_back", str(mail.place), details)


def forget(tables: Tables, command: RemoveMailFailure) -> NoResult:
    """Remove the record of an undelivered mail."""
    mail = tables.get(UndeliveredMailRow, (command.name, command.place))
    if mail is not None:
        tables.remove(mail)
    return NoResult()


def retry(tables: Tables, command: RetryMail) -> NoResult:
    """Make undelivered mails due for an immediate retry.

    A mail that has failed permanently may be out of date, so it is retried only if the
    command names the order that the mail is about.
    """
    for mail in of_order(tables, command.order):
        if command.order is not None or not mail.failed:
            tables.put(replace(mail, due_at=0, failed=0))
    return NoResult()


def discard(tables: Tables, index: int, now: int, command: DiscardMail) -> None:
    for mail in held_back(tables, command.order):
        tables.remove(mail)


def held_back(tables: Tables, order: str | None) -> list[UndeliveredMailRow]:
    """Return a batch of the mails that exceeded a limit, of one order or of all."""
    condition = "TRUE" if order is None else "order_id = ?"
    values = () if order is None else (order,)
    return tables.select(
        UndeliveredMailRow,
        f"{condition} AND failed = 1 AND why IN (?, ?) ORDER BY name, place LIMIT ?",
        *values,
        *HELD_BACK_REASONS,
        DISCARDED_AT_ONCE_MAX,
    )


def of_order(tables: Tables, order: str | None) -> list[UndeliveredMailRow]:
    """Return the undelivered mails of one order, or of all orders, oldest first."""
    if order is None:
        return tables.select(UndeliveredMailRow, "TRUE ORDER BY place, name")
    return tables.select(UndeliveredMailRow, "order_id = ? ORDER BY place, name", order)


def newest(tables: Tables, order: str | None, limit: int) -> list[UndeliveredMailRow]:
    """Return the newest undelivered mails of one order, or of all orders."""
    if order is not None:
        tried = [mail for mail in of_order(tables, order) if mail.why != QUEUED]
        return tried[::-1][:limit]
    condition = "why <> ? ORDER BY place DESC, name DESC LIMIT ?"
    return tables.select(UndeliveredMailRow, condition, QUEUED, limit)


def deferred(tables: Tables, name: str) -> list[UndeliveredMailRow]:
    """Return a subscriber's mails that are waiting for a retry, oldest first."""
    condition = "name = ? AND failed = 0 AND why <> ? ORDER BY place"
    return tables.select(UndeliveredMailRow, condition, name, QUEUED)


def count_failed(tables: Tables, name: str) -> int:
    """Count a subscriber's failed mails without loading them, as there may be many."""
    return _count(tables, "name = ? AND failed = 1", name)


def count_queued(tables: Tables, name: str) -> int:
    """Count a subscriber's mails that have not been tried yet."""
    return _count(tables, "name = ? AND why = ?", name, QUEUED)


def _count(tables: Tables, condition: str, *values: str) -> int:
    tables.flush()
    sql = f"SELECT COUNT(*) FROM undelivered_mails WHERE {condition}"  # noqa: S608 (made of constants)
    tables.cursor.execute(sql, values)
    return int(tables.cursor.fetchone()[0])


def of_subscriber(tables: Tables, name: str) -> list[UndeliveredMailRow]:
    """Return the undelivered mails of one subscriber, oldest first."""
    return tables.select(UndeliveredMailRow, "name = ? ORDER BY place", name)


def due(tables: Tables, name: str, now: int) -> list[UndeliveredMailRow]:
    """Return a subscriber's undelivered mails that are due to be retried or deleted.

    Mails that must wait for an earlier mail about the same order are left out. So are
    mails about a delay, unless another kind of mail waits for them.
    """
    condition = f"""{_IS_DUE} AND order_id IN (
      SELECT order_id FROM undelivered_mails WHERE name = ? AND event <> ?)
    ORDER BY place"""  # noqa: S608 (made of constants)
    return tables.select(UndeliveredMailRow, condition, name, now, name, DELAYED)


def due_announcements(
    tables: Tables, name: str, now: int, after: int, limit: int
) -> list[UndeliveredMailRow]:
    """Return the next due mails about a delay that follow a feed offset."""
    condition = f"{_IS_DUE} AND event = ? AND place > ? ORDER BY place LIMIT ?"
    values = name, now, DELAYED, after, limit
    return tables.select(UndeliveredMailRow, condition, *values)


def is_behind(tables: Tables, mail: UndeliveredMailRow) -> bool:
    """Return whether a mail must wait for an earlier one about the same order."""
    condition = f"order_id = ? AND name = ? AND place < ? AND {_HOLDS_UP}"
    values = mail.order_id, mail.name, mail.place
    return bool(tables.select(UndeliveredMailRow, condition, *values))
