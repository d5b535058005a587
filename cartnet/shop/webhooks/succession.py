"""Passes a webhook's waiting events to a new one with the same URL and topic.

An app that gets a new key registers its webhooks again, before or after the old key is
revoked. Events are passed on only once, so that a later webhook does not repeat them.
"""

from collections.abc import Mapping
from hashlib import sha256
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines import old_rules
from cartnet.shop.webhooks.tables import WebhookListRow, WebhookRow

BOOKMARK_SECONDS: Final = 7 * 24 * 3600
"""A webhook that was removed with its owner can pass on its events for this long."""

_BOOKMARKS_MAX: Final = 100


class _Bookmark(NamedTuple):
    """A removed webhook's progress. ``address`` is hashed, as URLs contain secrets."""

    address: str
    place: int
    ends_at: int


def take_over(
    tables: Tables, now: int, new: WebhookRow, others: Mapping[WebhookRow, int]
) -> int | None:
    """Return the offset from which a new webhook continues, if it has a predecessor.

    :param others: The other stored webhooks, each with its offset in the order feed.
    """
    if not old_rules.WEBHOOK_SUCCESSORS.is_available(group.version(tables)):
        return None
    address, bookmarks = _address(new), _read(tables, now)
    places = [each.place for each in bookmarks if each.address == address]
    _write(tables, [each for each in bookmarks if each.address != address])
    for row, place in others.items():
        if _address(row) == address and not row.has_successor:
            tables.put(replace(row, has_successor=1))
            places.append(place)
    return min(places, default=None)


def keep_bookmark(tables: Tables, now: int, row: WebhookRow, place: int) -> None:
    """Remember the progress of a webhook that has lost its owner."""
    is_available = old_rules.WEBHOOK_SUCCESSORS.is_available(group.version(tables))
    if is_available and not row.has_successor:
        new = _Bookmark(_address(row), place, now + BOOKMARK_SECONDS)
        _write(tables, [*_read(tables, now), new][-_BOOKMARKS_MAX:])


def _address(row: WebhookRow) -> str:
    return sha256(f"{row.topic} {row.url}".encode()).hexdigest()


def _read(tables: Tables, now: int) -> list[_Bookmark]:
    listed = tables.get(WebhookListRow, 1) or WebhookListRow()
    stored = msgspec.json.decode(listed.bookmarks or "[]", type=list[_Bookmark])
    return [each for each in stored if now < each.ends_at]


def _write(tables: Tables, bookmarks: list[_Bookmark]) -> None:
    listed = tables.get(WebhookListRow, 1) or WebhookListRow()
    encoded = msgspec.json.encode(bookmarks).decode() if bookmarks else None
    tables.put(replace(listed, bookmarks=encoded))
