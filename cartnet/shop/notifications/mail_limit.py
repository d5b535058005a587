"""Limits the mails about orders that were never paid or shipped.

Anyone can place such orders with a stranger's address. Mails are counted for each
mailbox, and for each client address that placed the orders. The counts are in the
inventory group's state machine, so they cover all shards and survive a change of
leader.

An *unpaid notice* tells the owner of a new order that awaits a bank transfer. All such
notices share one count, as if they had a mailbox of their own.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.config.notifications import CUSTOMERS, OWNER
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.results import NoResult
from cartnet.shop.notifications.commands import CountMail
from cartnet.shop.notifications.tables import RecentMailRow, SubscriberRow
from cartnet.shop.orders.results import Order

UNPAID_MAILS_PER_HOUR_MAX: Final = 10
"""The most mails that one mailbox gets in an hour about orders that were never paid or
shipped. Further ones are listed as undelivered. The owner gets as many about new orders
that await a bank transfer, and further ones are left out.
"""

_HOUR_SECONDS: Final = 3600

_NOTICES_MAILBOX: Final = "unpaid notices"

_EXPIRED_AT_ONCE_MAX: Final = 16
"""The most expired rows that one log entry deletes."""

BUSY_MAILBOX: Final = (
    "held back to prevent spam, because this address got "
    f"{UNPAID_MAILS_PER_HOUR_MAX} emails about unpaid orders within an hour"
)
BUSY_CLIENT: Final = (
    "held back to prevent spam, because unpaid orders from the same network address "
    "caused too many emails within an hour"
)
HELD_BACK_REASONS: Final = (BUSY_MAILBOX, BUSY_CLIENT)
"""Stored mails are recognised as held back by these texts, so do not reword them."""


def applies_to(order: Order) -> bool:
    """Return whether a customer placed an order that was never paid or shipped."""
    return not (order.staff_entry or order.payment) and order.first_shipped_at() is None


def is_unpaid_notice(subscriber: str, event: str) -> bool:
    """Return whether a subscriber's mail about a kind of event is an unpaid notice."""
    return (subscriber, event) == (OWNER, "unpaid")


def count_notice(offset: int) -> CountMail:
    """Return the command that counts the unpaid notice about an event of the feed.

    The offset is negated, because the customer's mail about that event is counted under
    the positive one. A negative offset also advances no subscriber. The command names
    the customers' subscriber, so that all counts take the same lock on PostgreSQL.
    """
    return CountMail(CUSTOMERS, -offset, _NOTICES_MAILBOX)


def are_notices_used_up(tables: Tables, now: int) -> bool:
    """Return whether a further unpaid notice would exceed the limit."""
    condition, since = "mailbox = ? AND sent_at >= ?", now - _HOUR_SECONDS
    recent = tables.select(RecentMailRow, condition, _NOTICES_MAILBOX, since)
    return len(recent) >= UNPAID_MAILS_PER_HOUR_MAX


def count(tables: Tables, now: int, command: CountMail) -> NoResult | CommandRejected:
    """Count an attempt to send a mail, or reject it if a limit has been reached.

    Repeated attempts to send the same mail count once, at the time of the latest
    attempt. The mail subscriber's position in the order feed is also advanced to just
    before the mail's event, so that a new leader does not repeat any earlier mail.
    """
    since = now - _HOUR_SECONDS
    expired = "sent_at < ? ORDER BY sent_at, place LIMIT ?"
    for mail in tables.select(RecentMailRow, expired, since, _EXPIRED_AT_ONCE_MAX):
        tables.remove(mail)
    others = "mailbox = ? AND sent_at >= ? AND place <> ?"
    recent = tables.select(RecentMailRow, others, command.mailbox, since, command.place)
    if len(recent) >= UNPAID_MAILS_PER_HOUR_MAX:
        return CommandRejected("rate_limited", BUSY_MAILBOX)
    if command.client is not None:
        others = "client = ? AND sent_at >= ? AND place <> ?"
        recent = tables.select(
            RecentMailRow, others, command.client, since, command.place
        )
        if len(recent) >= command.client_max:
            return CommandRejected("rate_limited", BUSY_CLIENT)
    tables.put(RecentMailRow(command.place, command.mailbox, now, command.client))
    subscriber = tables.get(SubscriberRow, command.name)
    if subscriber is not None:
        tables.put(replace(subscriber, place=max(subscriber.place, command.place - 1)))
    return NoResult()
