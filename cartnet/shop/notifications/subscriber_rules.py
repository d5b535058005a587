"""State machine rules for the progress of the order feed's subscribers."""

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.results import NoResult
from cartnet.shop.notifications import rules as undelivered
from cartnet.shop.notifications.commands import PruneSubscribers, UpdateSubscriber
from cartnet.shop.notifications.tables import SubscriberRow
from cartnet.shop.orders.feed_offsets import last_offset

STORED_PREFIX: Final = "webhook:#"
"""The start of a stored webhook's name as a subscriber. No configured name has it."""


def update_subscriber(tables: Tables, command: UpdateSubscriber) -> NoResult:
    """Record a subscriber's progress. A new one starts at the end of the feed."""
    known = tables.get(SubscriberRow, command.name)
    if known is None:
        # A late report must not bring back a stored webhook that has been removed.
        if not command.name.startswith(STORED_PREFIX):
            tables.put(SubscriberRow(command.name, last_offset(tables)))
    else:
        place = max(command.place, known.place)
        since = command.waiting_since or known.waiting_since
        tables.put(
            SubscriberRow(
                command.name,
                place,
                command.failing_since,
                command.why,
                command.stopped,
                since if since and place < last_offset(tables) else None,
            )
        )
    return NoResult()


def prune_subscribers(tables: Tables, command: PruneSubscribers) -> NoResult:
    """Delete the subscribers not in ``command.names``, and their undelivered mails."""
    for each in configured_subscribers(tables):
        if each.name not in command.names:
            tables.remove(each)
            for mail in undelivered.of_subscriber(tables, each.name):
                tables.remove(mail)
    return NoResult()


def configured_subscribers(tables: Tables) -> list[SubscriberRow]:
    """Return the subscribers that were registered from a configuration file."""
    return [s for s in all_subscribers(tables) if not s.name.startswith(STORED_PREFIX)]


def all_subscribers(tables: Tables) -> list[SubscriberRow]:
    """Return all subscribers, sorted by name."""
    return tables.select(SubscriberRow, "TRUE ORDER BY name")
