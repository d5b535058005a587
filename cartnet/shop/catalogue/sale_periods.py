"""Finds the period of an item's running sale, or else of its next one."""

from __future__ import annotations

from functools import cache, partial
from typing import TYPE_CHECKING, Final

from cartnet.shop.catalogue import price_history, sale_prices
from cartnet.shop.catalogue.results import SalePeriod

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.catalogue.tables import ItemRow

_CHANGES_MAX: Final = 20
"""The number of coming starts and ends that are examined for each item."""


class SalePeriods:
    """Finds the periods of many items during one read."""

    def __init__(self, tables: Tables) -> None:
        self._shown = shown = sale_prices.schedule(tables)
        self._sales = [s for s in shown.sales if s.state_at(shown.at) != "ended"]
        self._schedule_at = cache(partial(sale_prices.schedule, tables))

    def find(self, row: ItemRow) -> SalePeriod | None:
        """Return the period of a stored item, or None if no sale will reduce it."""
        sales = [sale for sale in self._sales if sale.applies_to(row)]
        if not sales:
            return None
        running = sale_prices.first_match(row, self._shown.running)
        starts_at = running.starts_at if running else min(s.starts_at for s in sales)
        schedule = self._schedule_at(max(starts_at, self._shown.at))
        price = sale_prices.reduced(row, schedule).price
        times = {time for sale in sales for time in (sale.starts_at, sale.ends_at or 0)}
        changes = sorted(time for time in times if time > schedule.at)[:_CHANGES_MAX]
        rises = (
            time
            for time in changes
            if sale_prices.reduced(row, self._schedule_at(time)).price > price
        )
        prior = (
            price_history.prior_price(row, schedule) if schedule.prior_prices else None
        )
        return SalePeriod(price, starts_at, next(rises, None), prior)
