"""Records the prices that items were offered at, and finds their prior prices.

The prior price is the lowest price in the 30 days before a reduction began (Article 6a
of Directive 98/6/EC). An item's row holds its prices up to its last edit. Later prices
follow from the row and the sales, so a sale need not write to any item.
"""

from __future__ import annotations

from bisect import bisect
from itertools import pairwise
from operator import attrgetter
from typing import TYPE_CHECKING, Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.shop.catalogue import sale_prices
from cartnet.shop.catalogue.tables import CURRENT_SALES, IMPORT_SALES, SalesRow

if TYPE_CHECKING:
    from collections.abc import Iterable, Iterator

    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.catalogue.sale_prices import Schedule
    from cartnet.shop.catalogue.tables import ItemRow

PRIOR_PRICE_SECONDS: Final = 30 * 24 * 3600
"""The length of the time before a reduction in which the lowest price is sought."""

PRICE_PERIODS_MAX: Final = 16
"""The most earlier prices that an item keeps. Older ones merge to the lower price."""


class Period(NamedTuple):
    """An item's price from the end of the previous period until just before ``until``.

    :ivar price: None if the item was not in the catalogue.
    """

    until: int
    price: int | None


class History(NamedTuple):
    """The contents of ``ItemRow.price_history``.

    :ivar changed_at: The time of the last edit that changed the price to pay, or 0.
    """

    changed_at: int = 0
    periods: tuple[Period, ...] = ()

    @property
    def until(self) -> int:
        return self.periods[-1].until if self.periods else 0


_decode = msgspec.json.Decoder(History).decode
_price_inputs = attrgetter(
    "price", "compare_at_price", "category", "extra_categories", "item_group", "removed"
)


def prior_price(row: ItemRow, schedule: Schedule) -> int:
    """Return a stored item's lowest price in the 30 days before its reduction began.

    If no earlier price is known, return its current price.
    """
    history = _history_of(row)
    sale = sale_prices.first_match(row, schedule.running)
    began = max(history.changed_at, 0 if sale is None else sale.starts_at)
    since = began - PRIOR_PRICE_SECONDS
    later = _replay(row, schedule, max(since, history.until), began)
    lowest = _lowest(
        period
        for previous, period in pairwise((Period(0, None), *history.periods, *later))
        if previous.until < began and period.until > since
    )
    return sale_prices.reduced(row, schedule).price if lowest is None else lowest


def with_history(old: ItemRow | None, new: ItemRow, schedule: Schedule) -> ItemRow:
    """Return ``new``, with the prices that ``old`` had until ``schedule.at``."""
    if old is None:
        # Without a history, the item would seem to have been offered before the sales
        # that have already begun, and during them.
        begun = (each for each in schedule.sales if each.starts_at < schedule.at)
        if not any(sale_prices.is_selected(new, each.selection) for each in begun):
            return new
        old = replace(new, removed=1)
    if _price_inputs(old) == _price_inputs(new):
        return new
    history = _history_of(old)
    # On PostgreSQL, commands may be applied slightly out of the order of their times.
    now, changed_at = max(schedule.at, history.until), history.changed_at
    if _price_to_pay(old, schedule) != _price_to_pay(new, schedule):
        changed_at = now
    # No reduction can begin before `changed_at` any more.
    since = changed_at - PRIOR_PRICE_SECONDS
    periods = [each for each in history.periods if each.until > since]
    periods += _replay(old, schedule, max(since, history.until), now)
    encoded = msgspec.json.encode(History(changed_at, _compact(periods, changed_at)))
    return replace(new, price_history=encoded.decode())


def _history_of(row: ItemRow) -> History:
    return History() if row.price_history is None else _decode(row.price_history)


def _price_to_pay(row: ItemRow, schedule: Schedule) -> int | None:
    return None if row.removed else sale_prices.reduced(row, schedule).price


def _replay(row: ItemRow, schedule: Schedule, start: int, end: int) -> Iterator[Period]:
    """Yield the prices of an item that was not edited between two times."""
    if start >= end:
        return
    if row.removed:
        yield Period(end, None)
        return
    sales = [
        (sale, sale.end_for(row) or end)
        for sale in schedule.sales
        if sale.starts_at < end
        and sale.state_at(start) != "ended"
        and sale_prices.is_selected(row, sale.selection)
    ]
    times = {time for sale, ends_at in sales for time in (sale.starts_at, ends_at)}
    ends = [*sorted(time for time in times if start < time < end), end]
    prices = [row.price] * len(ends)
    for sale, ends_at in reversed(sales):  # A sale with precedence overwrites others.
        first, stop = bisect(ends, sale.starts_at), bisect(ends, ends_at)
        prices[first:stop] = [sale.reduce(row.price)] * (stop - first)
    yield from map(Period, ends, prices)


def _compact(periods: Iterable[Period], changed_at: int) -> tuple[Period, ...]:
    """Drop periods that affect no prior price, and merge old ones if many remain."""
    kept: list[Period] = []
    for period in periods:
        while kept and _supersedes(period, kept[-1], changed_at):
            kept.pop()
        kept.append(period)
    if len(kept) > PRICE_PERIODS_MAX:
        # The first period is left alone: if it kept growing, it would never expire.
        old = slice(1, 2 - PRICE_PERIODS_MAX)
        kept[old] = [Period(kept[old][-1].until, _lowest(kept[old]))]
    return tuple(kept)


def _supersedes(later: Period, earlier: Period, changed_at: int) -> bool:
    """Return whether a period can absorb the previous one and change no prior price."""
    if later.until > changed_at or later.price is None or earlier.price is None:
        return later.price == earlier.price
    # The 30 days end at `changed_at` or later, so they never include only `earlier`.
    return later.price <= earlier.price


def _lowest(periods: Iterable[Period]) -> int | None:
    return min((each.price for each in periods if each.price is not None), default=None)


# --- Recording -----------------------------------------------------------------------


def start_recording(tables: Tables) -> SalesRow:
    """Return the ``SalesRow``. The first call creates it, and so dates the history."""
    row = tables.get(SalesRow, CURRENT_SALES)
    if row is None:
        now = sale_prices.command_time(tables)
        row = SalesRow(CURRENT_SALES, shown_at=now, recorded_since=now)
        tables.put(row)
    return row


def _may_record(tables: Tables) -> bool:
    # On PostgreSQL, the version may have been raised since the command read it.
    return (
        versions.PRICE_HISTORY.is_available(group.writers_version(tables))
        or tables.get(SalesRow, CURRENT_SALES) is not None
    )


def record_edit(tables: Tables, old: ItemRow | None, new: ItemRow) -> ItemRow:
    """Return the row to store for an edit by the current command."""
    if old is not None:
        if _price_inputs(old) == _price_inputs(new) or not _may_record(tables):
            return new
        start_recording(tables)
    now = sale_prices.command_time(tables)
    return with_history(old, new, sale_prices.schedule(tables, now))


def record_commit(tables: Tables) -> None:
    """Keep a copy of the sales as they are at the commit of an import job.

    The job's items then get the same history, whenever they are read or merged.
    """
    if _may_record(tables):
        now = sale_prices.command_time(tables)
        tables.put(replace(start_recording(tables), id=IMPORT_SALES, shown_at=now))


def with_import_history(tables: Tables, old: ItemRow | None, new: ItemRow) -> ItemRow:
    """Return the row ``new`` of the latest import job, with the prices until then."""
    row = tables.get(SalesRow, IMPORT_SALES)
    return new if row is None else with_history(old, new, sale_prices.to_schedule(row))
