"""Finds the period of an item's running sale, or else of its next one."""

from functools import cache, partial
from operator import attrgetter
from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import fields, price_history, sale_prices
from cartnet.shop.catalogue.results import SalePeriod
from cartnet.shop.catalogue.tables import ItemRow
from cartnet.shop.settings.rules import sale_notice_days

_DAY_SECONDS: Final = 24 * 3600


class SalePeriods:
    """Finds the periods of many items, from the sales that are public at ``now``."""

    def __init__(self, tables: Tables, now: int) -> None:
        shown = sale_prices.schedule(tables)
        self._shown_at, self._now = shown.at, max(now, shown.at)
        self._notice_days = sale_notice_days(tables)
        self._sales = [
            each
            for each in shown.sales
            if each.state_at(shown.at) != "ended" and self._is_public(each.starts_at)
        ]
        self._at = cache(partial(sale_prices.schedule, tables))

    def _is_public(self, starts_at: int) -> bool:
        return starts_at <= self._now + self._notice_days * _DAY_SECONDS

    def find(self, row: ItemRow) -> SalePeriod | None:
        """Return the period of a stored item, or None if no sale will reduce it."""
        running, future = self._periods_of(row)
        if running:
            first = min(running, key=attrgetter("price"))
        elif future:
            first = min(future, key=attrgetter("starts_at", "price"))
            first = replace(first, prior_price=self._prior_price(row, first.starts_at))
        else:
            return None
        ends_at = first.ends_at
        for each in [*running, *sorted(future, key=attrgetter("starts_at"))]:
            if ends_at is None or each.starts_at > ends_at:
                break
            if each.price <= first.price:
                ends_at = each.ends_at and max(each.ends_at, ends_at)
        return replace(first, ends_at=ends_at)

    def _periods_of(self, row: ItemRow) -> tuple[list[SalePeriod], list[SalePeriod]]:
        """Return the period of each running sale, and of each public future one."""
        running: list[SalePeriod] = []
        future: list[SalePeriod] = []
        for sale in self._sales:
            if sale.applies_to(row):
                period = SalePeriod(
                    sale.reduce(row.price), sale.starts_at, sale.ends_at
                )
                (running if sale.starts_at <= self._shown_at else future).append(period)
        own = fields.scheduled_sale(row)
        if own is not None and own.price < row.price:
            if own.starts_at is None:
                # The start is not kept. Midnight keeps the feed the same all day.
                midnight = self._now - self._now % _DAY_SECONDS
                running.append(SalePeriod(own.price, midnight, own.ends_at))
            elif self._is_public(own.starts_at):
                future.append(SalePeriod(own.price, own.starts_at, own.ends_at))
        return running, future

    def _prior_price(self, row: ItemRow, time: int) -> int | None:
        """Return the prior price that an item will state at a future time, if any."""
        then = self._at(time)
        if not then.prior_prices:
            return None
        started = price_history.with_history(row, fields.with_sale_at(row, time), then)
        return price_history.prior_price(started, then)
