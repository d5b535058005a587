"""Finds the period of an item's running sale, or else of its next one."""

from __future__ import annotations

from functools import cache, partial
from operator import attrgetter
from typing import TYPE_CHECKING

from cartnet.shop.catalogue import price_history, sale_prices
from cartnet.shop.catalogue.results import SalePeriod
from cartnet.shop.settings.rules import sale_notice_days

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.catalogue.tables import ItemRow


class SalePeriods:
    """Finds the periods of many items, from the sales that are public at ``now``."""

    def __init__(self, tables: Tables, now: int) -> None:
        shown = sale_prices.schedule(tables)
        self._now = shown.at
        self._sales = [s for s in shown.sales if s.state_at(shown.at) != "ended"]
        if (days := sale_notice_days(tables)) is not None:
            latest = max(now, shown.at) + days * 24 * 3600
            self._sales = [each for each in self._sales if each.starts_at <= latest]
        self._at = cache(partial(sale_prices.schedule, tables))

    def find(self, row: ItemRow) -> SalePeriod | None:
        """Return the period of a stored item, or None if no sale will reduce it."""
        sales, now = [sale for sale in self._sales if sale.applies_to(row)], self._now
        if not sales:
            return None
        # Among sales that run now, or start together, the order of precedence decides.
        first = min(sales, key=lambda sale: max(sale.starts_at, now))
        price, prior = first.reduce(row.price), None
        if first.starts_at > now and (then := self._at(first.starts_at)).prior_prices:
            prior = price_history.prior_price(row, then)
        ends_at = first.ends_at
        for sale in sorted(sales, key=attrgetter("starts_at")):
            if ends_at is None or sale.starts_at > ends_at:
                break
            if sale.state_at(ends_at) == "running" and sale.reduce(row.price) <= price:
                ends_at = sale.ends_at
        return SalePeriod(price, first.starts_at, ends_at, prior)
