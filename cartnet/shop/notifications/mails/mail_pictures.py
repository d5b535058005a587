"""Adds the products' pictures to order mails.

A mail only links to its pictures, so sending it never waits for one to be read or
scaled. Orders store no pictures, so their names come from today's catalogue.
"""

from dataclasses import replace
from functools import partial
from math import inf
from typing import Final

from twisted.internet.defer import CancelledError, Deferred

from cartnet.base.escapes import describe_exception
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.catalogue.results import Item
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.mails.mail_layout import MailMessage, Table
from cartnet.shop.pictures.names import NAME
from cartnet.shop.search.calls import FIND_ITEMS, RESULTS_PER_PAGE_MAX

LOOKUP_SECONDS: Final = 0.5
"""A mail is sent without the pictures whose names were not found within this time."""

LOOKUP_RETRY_SECONDS: Final = 30.0
"""After a lookup has failed, mails go without pictures for this long."""


class MailPictures:
    """Looks up the uploaded pictures of the items that mails list."""

    def __init__(self, context: JobContext) -> None:
        self._context = context
        self._retry_at = -inf

    async def add_to(self, message: MailMessage) -> MailMessage:
        """Return the mail with the pictures that could be found in time."""
        clock, shop_url = self._context.clock, self._context.settings.config.url
        tables = [block for block in message.blocks if isinstance(block, Table)]
        ids = tuple(row.item for table in tables for row in table.rows if row.item)
        if shop_url is None or not ids or clock.seconds() < self._retry_at:
            return message
        names: dict[str, str] = {}
        lookup = Deferred.fromCoroutine(self._look_up(ids, names))
        try:
            await lookup.addTimeout(LOOKUP_SECONDS, clock)
        except CancelledError:
            raise
        except Exception as error:  # No failure is worth losing the mail for.
            self._retry_at = clock.seconds() + LOOKUP_RETRY_SECONDS
            self._context.logger.warn(
                "mails go without pictures: {why}", why=describe_exception(error)
            )
        urls = {
            item: f"{shop_url.rstrip('/')}/pictures/{name}?width=160&for=mail"
            for item, name in names.items()
            if NAME.fullmatch(name)
        }
        return replace(message, pictures=urls)

    async def _look_up(self, ids: tuple[str, ...], names: dict[str, str]) -> None:
        """Fill ``names`` by item id. A variant may borrow a sibling's picture."""
        call = self._context.inventory.call
        items = (await send(call, GET_ITEMS(ids=ids), resend=True)).items
        names |= {item.id: item.picture for item in items if item.picture}
        for item in items:
            if item.group and not item.picture:
                search = FIND_ITEMS(group=item.group, limit=RESULTS_PER_PAGE_MAX)
                found = await send(call, search, resend=True)
                pictured = [each for each in found.items if each.picture]
                closest = max(pictured, key=partial(_count_shared, item), default=item)
                names[item.id] = closest.picture or ""


def _count_shared(one: Item, other: Item) -> int:
    """Count the options, such as a colour, in which two variants agree."""
    return len((one.options or {}).items() & (other.options or {}).items())
