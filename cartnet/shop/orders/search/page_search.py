"""Runs a search slice by slice, in as many attempts as it needs."""

from collections.abc import Awaitable, Callable
from functools import partial
from typing import Final, NamedTuple

from msgspec.structs import replace

from cartnet.base.errors import ApiError
from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.search import conditions, finder
from cartnet.shop.orders.search.criteria import OrderFilter

COMMIT_SECONDS_MAX: Final = 60
"""On PostgreSQL, an event can commit this long after one with a higher number."""


class _Progress(NamedTuple):
    """A search's page so far, and the relevant events at the time of its first read.

    :ivar events: None if the search needed only that read.
    """

    page: finder.Page
    events: set[int] | None


class PageSearch:
    """A search for one page of orders.

    A later attempt continues the earlier ones. It starts again only if an order has
    changed that is on the page, or that may now belong there.
    """

    def __init__(self, criteria: OrderFilter, now: int) -> None:
        self._criteria = replace(criteria, now=now)
        self._now = now
        self._events_since = now - COMMIT_SECONDS_MAX
        self._progress: _Progress | None = None

    async def run(
        self, read: Callable[[Callable[[Tables], _Progress]], Awaitable[_Progress]]
    ) -> finder.Page:
        """Complete the page. ``read`` runs a query, or fails if the time is up."""
        progress = self._progress = await read(self._resume_or_start)
        while progress.page.is_partial:
            progress = self._progress = await read(partial(self._advance, progress))
        return progress.page

    def _advance(self, earlier: _Progress, tables: Tables) -> _Progress:
        page = finder.find(tables, self._criteria, earlier.page, now=self._now)
        return _Progress(page, earlier.events)

    def _resume_or_start(self, tables: Tables) -> _Progress:
        earlier = self._progress
        if (
            earlier is not None
            and earlier.events == self._read_events(tables)
            and self._are_unchanged(tables, earlier.page.orders)
        ):
            return earlier
        try:
            page = finder.find(tables, self._criteria, now=self._now)
        except ValueError:
            raise ApiError("not_found", "There is no such page of orders.") from None
        return _Progress(page, self._read_events(tables) if page.is_partial else None)

    def _read_events(self, tables: Tables) -> set[int]:
        """Return the numbers of the recent events of the orders that may match."""
        criteria = self._criteria
        tests, values = conditions.sql_conditions(tables, replace(criteria, text=None))
        if text := (criteria.buyer or criteria.text or "").strip():
            by_text, text_values = conditions.join(
                "OR", [conditions.with_text(text), conditions.may_mention(text)]
            )
            tests.append(by_text)
            values += text_values
        # The conditions are constant SQL, and their values are bound parameters.
        tables.cursor.execute(
            "SELECT number FROM order_events AS recent WHERE at >= ? AND"  # noqa: S608
            f" (SELECT {' AND '.join(tests)} FROM orders"
            " WHERE log_index = recent.order_index)",
            [self._events_since, *values],
        )
        return {number for (number,) in tables.cursor.fetchall()}

    def _are_unchanged(self, tables: Tables, page: tuple[Order, ...]) -> bool:
        rows = [row for order in page if (row := orders.by_id(tables, order.id))]
        return page == tuple(finder.to_found(tables, rows, self._now))
