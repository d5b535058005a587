"""Computes the prices of items during dated sales.

A sale never changes an item's row. Prices are reduced when they are read, so a sale
starts and ends for all its items at once. All times are wall-clock Unix seconds.

An item can also have a sale of its own, whose start and end are written to its row
(:mod:`cartnet.shop.sales.item_sales`). Sales never add up: the lowest price applies.
"""

from collections.abc import Iterable, Mapping
from functools import lru_cache
from typing import Annotated, Final, Literal, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.base.arithmetic import parse_percent, percent_of
from cartnet.base.categories import category_path, path_and_ancestors
from cartnet.replication.objects import group
from cartnet.replication.objects.layout import Since
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue.details import ItemChange
from cartnet.shop.catalogue.tables import CURRENT_SALES, ItemRow, SalesRow
from cartnet.shop.discounts.selection import Selection
from cartnet.shop.machines import old_rules, owner_notices

SaleState = Literal["scheduled", "running", "ended"]

SALES_BYTES_MAX: Final = 256 * 1024
"""The largest encoded size of all sales together, with their selections."""

_LATE_WRITE_BACK_SECONDS: Final = 24 * 3600
_NOTICE_INTERVAL_SECONDS: Final = 3600


class Exclusion(msgspec.Struct, frozen=True):
    """Items that a sale has not reduced since ``starts_at``, which lies in the past."""

    starts_at: int
    selection: Selection


class DatedSale(msgspec.Struct, frozen=True, omit_defaults=True):
    """A percentage off some items, from ``starts_at`` until just before ``ends_at``."""

    sale: str
    percent: str
    starts_at: int
    ends_at: int | None
    selection: Selection
    exclusions: Annotated[tuple[Exclusion, ...], Since(versions.V10)] = ()

    def applies_to(self, row: ItemRow) -> bool:
        """Return whether the sale selects a stored item, and does not exclude it."""
        return is_selected(row, self.selection) and self._excluded_at(row) is None

    def end_for(self, row: ItemRow) -> int | None:
        """Return when the sale ends for a selected item, or None if it has no end.

        For an item that was excluded from the beginning, that is ``starts_at``.
        """
        excluded_at = self._excluded_at(row)
        return self.ends_at if excluded_at is None else max(excluded_at, self.starts_at)

    def _excluded_at(self, row: ItemRow) -> int | None:
        for exclusion in self.exclusions:
            if is_selected(row, exclusion.selection):
                return exclusion.starts_at
        return None

    def state_at(self, time: int) -> SaleState:
        if time < self.starts_at:
            return "scheduled"
        return "running" if self.ends_at is None or time < self.ends_at else "ended"

    def reduce(self, price: int) -> int:
        return price - percent_of(price, self.percent)


class Schedule(NamedTuple):
    """The shop's sales as of the time ``at``.

    :ivar sales: All sales, in order of precedence: the highest percentage first, and
        among equal ones the earliest start.
    :ivar running: The sales that run at that time, in the same order.
    :ivar prior_prices: Whether reduced items state their prior price.
    :ivar offers_since: See :class:`SalesRow`, also for ``dropped_until``.
    """

    at: int = 0
    sales: tuple[DatedSale, ...] = ()
    running: tuple[DatedSale, ...] = ()
    prior_prices: bool = False
    offers_since: int | None = None
    dropped_until: int = 0

    def page_size(self, usual: int) -> int:
        """Scale a number of items down, since each sale makes pricing them slower."""
        selections = sum(1 + len(sale.exclusions) for sale in self.sales)
        return max(1, usual // (1 + selections // 10))

    def with_sales(self, sales: Iterable[DatedSale], at: int) -> Schedule:
        """Return a schedule with other sales, as of the time ``at``."""
        ordered = sorted(sales, key=_precedence)
        running = tuple(each for each in ordered if each.state_at(at) == "running")
        return self._replace(at=at, sales=tuple(ordered), running=running)


def _precedence(sale: DatedSale) -> tuple[int, int]:
    return -parse_percent(sale.percent), sale.starts_at


_NO_SALES: Final = Schedule()

_decode_paths = msgspec.json.Decoder(tuple[str, ...]).decode


def schedule(tables: Tables, at: int | None = None) -> Schedule:
    """Return the sales as of a time, by default the stored time that reads use."""
    row = tables.get(SalesRow, CURRENT_SALES)
    return _NO_SALES if row is None else to_schedule(row, at)


@lru_cache(maxsize=8)
def to_schedule(row: SalesRow, at: int | None = None) -> Schedule:
    """Return a row's sales as of a time, by default the row's own."""
    time, sales = row.shown_at if at is None else at, _decode_sales(row.sales)
    running = tuple(each for each in sales if each.state_at(time) == "running")
    return Schedule(
        time,
        sales,
        running,
        bool(row.prior_prices),
        row.offers_since,
        row.dropped_until,
    )


@lru_cache(maxsize=4)
def _decode_sales(text: str) -> tuple[DatedSale, ...]:
    sales = msgspec.json.decode(text, type=list[DatedSale])
    sales.sort(key=_precedence)
    return tuple(sales)


def command_time(tables: Tables) -> int:
    """Return the wall-clock time of the command that is being applied."""
    return group.to_wall_time(tables, group.time_at(tables, 0))


def is_reduced(row: ItemRow) -> bool:
    return max(row.price, row.compare_at_price or 0) > row.own_price


def is_selected(row: ItemRow, selection: Selection) -> bool:
    """Return whether the selection of a sale or discount code includes an item."""
    paths = _ancestry(row.category, row.extra_categories)
    return selection.matches(row.item, row.item_group, paths, is_reduced(row))


@lru_cache(maxsize=512)
def _ancestry(category: str | None, extra: str | None) -> frozenset[str]:
    paths = filter(None, (category, *_decode_paths(extra or "[]")))
    return frozenset(a for p in paths for a in path_and_ancestors(category_path(p)))


def first_match(row: ItemRow, sales: Iterable[DatedSale]) -> DatedSale | None:
    """Return the first of ``sales`` that applies to a stored item, if any."""
    for sale in sales:
        if sale.applies_to(row):
            return sale
    return None


def reduced(row: ItemRow, schedule: Schedule) -> ItemRow:
    """Return an item with the prices that customers see. Never store the result.

    If no running sale applies to the item, the result is ``row`` itself.
    """
    sale = first_match(row, schedule.running)
    price = row.own_price
    if sale is not None:
        price = min(price, sale.reduce(row.price))
    elif price == row.price:
        return row
    usual = max(row.price, row.compare_at_price or 0)
    return replace(row, price=price, compare_at_price=usual or None)


def resolve[C: ItemChange](tables: Tables, old: ItemRow | None, change: C) -> C:
    """Return a change with the prices to store, and without ``regular_price``.

    A program that writes back an item that it has read during a sale must not make the
    reduction permanent, so a price that a running sale produces is ignored. So is the
    price of a sale that has just ended: see :func:`report_ignored`. Call this only once
    for a change: a second call could ignore its ``regular_price`` too.

    A ``scheduled_sale`` whose start or end has passed is started or emptied.
    """
    if sale := change.scheduled_sale:
        change = replace(change, scheduled_sale=sale.at(command_time(tables)))
    price, regular, usual = change.price, change.regular_price, change.compare_at_price
    if price is None:
        price = regular
    elif (
        old is not None
        and not old.removed
        and (
            _is_sale_price(tables, old, price)
            or (regular is not None and _was_own_sale_price(tables, old, price))
            or (_ignores_late_prices(tables) and _find_ended_sale(tables, old, price))
        )
    ):
        price = regular
        if usual == (old.price if regular is None else regular):
            usual = None
    return replace(change, price=price, compare_at_price=usual, regular_price=None)


def _is_sale_price(tables: Tables, row: ItemRow, price: int) -> bool:
    if price == row.own_price < row.price:
        return True
    # Reads follow a sale's start or end a moment later than commands do.
    sales = schedule(tables).running + schedule(tables, command_time(tables)).running
    return any(
        sale.reduce(row.price) == price and sale.applies_to(row) for sale in sales
    )


def with_ended_sale(tables: Tables, old: ItemRow | None, new: ItemRow) -> ItemRow:
    """Return the row ``new``. If it ends the item's own sale, record that in it."""
    if old is None or old.own_price >= min(old.price, new.own_price):
        return new
    now = command_time(tables)
    return replace(new, ended_sale_price=old.own_price, sale_ended_at=now)


def _was_own_sale_price(tables: Tables, row: ItemRow, price: int) -> bool:
    """Return whether a price is that of an item's own sale that has just ended."""
    if price != row.ended_sale_price or row.sale_ended_at is None:
        return False
    return command_time(tables) - row.sale_ended_at < _LATE_WRITE_BACK_SECONDS


def _ignores_late_prices(tables: Tables) -> bool:
    return old_rules.LATE_WRITE_BACKS_IGNORED.is_available(
        group.writers_version(tables)
    )


def _find_ended_sale(tables: Tables, old: ItemRow, price: int) -> str | None:
    """Return the name of a sale that gave an item a price, and has just ended."""
    if price >= old.price or (row := tables.get(SalesRow, CURRENT_SALES)) is None:
        return None
    now = command_time(tables)
    ended = (
        sale.sale
        for sale in to_schedule(row).sales
        if is_selected(old, sale.selection)
        and (end := sale.end_for(old)) is not None
        and now - _LATE_WRITE_BACK_SECONDS < end <= row.shown_at
        and sale.reduce(old.price) == price
        and (end > sale.starts_at or sale.applies_to(old))
    )
    return next(ended, old.name if _was_own_sale_price(tables, old, price) else None)


def report_ignored(
    tables: Tables, rows: Mapping[str, ItemRow | None], given: Iterable[ItemChange]
) -> None:
    """Notify the owner if :func:`resolve` has ignored the price of an ended sale.

    :param rows: The items before an accepted command.
    :param given: Its changes as the client sent them.
    """
    if _ignores_late_prices(tables):
        for change in given:
            _report(tables, "sale_price_ignored", rows.get(change.item), change.price)


def report_stored(tables: Tables, old: ItemRow | None, price: int | None) -> None:
    """Notify the owner if the price of an ended sale becomes the regular price.

    Only format versions before 16 store such a price.
    """
    if not _ignores_late_prices(tables):
        _report(tables, "sale_price_stored", old, price)


def _report(tables: Tables, kind: str, old: ItemRow | None, price: int | None) -> None:
    """Queue at most one notice an hour, since a program may write back every item."""
    if old is None or old.removed or price is None or price >= old.price:
        return
    row, now = tables.get(SalesRow, CURRENT_SALES), command_time(tables)
    if row is None or abs(now - row.notified_at) < _NOTICE_INTERVAL_SECONDS:
        return
    if name := _find_ended_sale(tables, old, price):
        tables.put(replace(row, notified_at=now))
        details = {"sale": name, "item": old.item, "price": str(old.price)}
        owner_notices.queue(tables, group.time_at(tables, 0), kind, str(now), details)
