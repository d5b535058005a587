"""Finds the oldest mail that is waiting to be sent.

Only the inventory's tables are read, so elections and restarts reset nothing.
"""

from typing import Final

from cartnet.base.limits import ENTRIES_LOST_MAX
from cartnet.config.notifications import CUSTOMERS, OWNER
from cartnet.replication.objects.group import to_wall_time
from cartnet.replication.objects.tables import Tables
from cartnet.shop.notifications import document_rules
from cartnet.shop.notifications.rules import QUEUED
from cartnet.shop.notifications.subscriber_rules import all_subscribers
from cartnet.shop.notifications.tables import SubscriberRow, UndeliveredMailRow
from cartnet.shop.orders.feed_offsets import last_offset

MAIL_BACKLOG_SECONDS: Final = 300
"""Staff are warned once a mail has been waiting for this long."""

LATE_ORDERS_MIN: Final = 3
"""Deferred mails to customers are a problem once they concern this many orders. Fewer
are probably caused by the customers' own mailboxes.
"""

UNANSWERED: Final = "the server has not answered yet"

_ROWS_READ_MAX: Final = 100


def count_events(tables: Tables, subscriber: SubscriberRow) -> int:
    """Return the number of order events that a subscriber has not received yet."""
    # A recovery makes the offsets jump by a multiple of ENTRIES_LOST_MAX. The modulo
    # keeps that jump from being counted as waiting events.
    return (last_offset(tables) - subscriber.place) % ENTRIES_LOST_MAX


def oldest_waiting_since(tables: Tables) -> int:
    """Return the wall time since which the oldest mail has waited; 0 if none waits."""
    times = [waiting_since(tables, each) for each in all_subscribers(tables)]
    return min(filter(None, times), default=0)


def waiting_since(tables: Tables, subscriber: SubscriberRow) -> int | None:
    """Return the wall time since which a subscriber's oldest mail has waited."""
    name, failing_since = subscriber.name, subscriber.failing_since
    if name not in (CUSTOMERS, OWNER):
        return None
    times = [failing_since and to_wall_time(tables, failing_since)]
    if count_events(tables, subscriber):
        times.append(subscriber.waiting_since)
    unsent = "name = ? AND failed = 0 AND why <> ? ORDER BY place LIMIT ?"
    rows = tables.select(UndeliveredMailRow, unsent, name, QUEUED, _ROWS_READ_MAX)
    mails: list[tuple[str, int, str | None]] = [
        (mail.order_id, to_wall_time(tables, mail.first_tried_at), mail.why)
        for mail in rows
    ]
    if name == CUSTOMERS:
        documents = document_rules.unsent(tables, _ROWS_READ_MAX)
        mails += [(mail.order_id, mail.queued_at, mail.why) for mail in documents]
    deferred = {order for order, _, why in mails if why not in (None, UNANSWERED)}
    is_general = name == OWNER or len(deferred) >= LATE_ORDERS_MIN
    times += [at for _, at, why in mails if is_general or why in (None, UNANSWERED)]
    return min(filter(None, times), default=None)
