"""Adds up the inventory's visits, and joins them with the shards' orders by source."""

import heapq
from collections import defaultdict
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field
from datetime import date
from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.overview.results import (
    BY_STAFF,
    UNKNOWN,
    CurrencyKey,
    DayVisits,
    ListedSource,
    Revenue,
    SalesPart,
    SourceFigures,
    Sources,
    VisitSums,
)
from cartnet.shop.visits.sources import OTHER, Source, decode_source, encode_source

SOURCES_LISTED_MAX: Final = 100
"""The most sources and campaigns that the overview lists. The rest count as Other."""

VISITED_SOURCES_MAX: Final = 1000
"""The most sources whose visits the overview tells apart. The visits of smaller ones
count as Other.
"""

_VISITS_BY_DAY: Final = (
    "SELECT day, SUM(visits) FROM visit_counts WHERE day BETWEEN ? AND ? GROUP BY day"
)
_VISITS_BY_SOURCE: Final = """SELECT name, medium, campaign, SUM(visits)
FROM visit_counts WHERE day BETWEEN ? AND ? GROUP BY name, medium, campaign
ORDER BY SUM(visits) DESC, name, medium, campaign LIMIT ?"""


def sum_visits(tables: Tables, since: date, until: date) -> VisitSums:
    """Add up the visits between two dates, including both."""
    cursor, period = tables.cursor, (since.isoformat(), until.isoformat())
    cursor.execute(_VISITS_BY_DAY, period)
    days = {day: int(visits) for day, visits in cursor.fetchall()}
    cursor.execute(_VISITS_BY_SOURCE, (*period, VISITED_SOURCES_MAX))
    sources = [
        (name, medium, campaign, int(visits))
        for name, medium, campaign, visits in cursor.fetchall()
    ]
    return VisitSums(days, tuple(sources))


@dataclass(slots=True)
class _Totals:
    visits: int = 0
    orders: int = 0
    amounts: dict[CurrencyKey, int] = field(default_factory=lambda: defaultdict(int))

    def revenue(self) -> tuple[Revenue, ...]:
        revenue = [Revenue(amount, *key) for key, amount in self.amounts.items()]
        revenue.sort(key=lambda each: (each.currency or "", each.decimals or 0))
        return tuple(revenue)

    def to_figures(self) -> SourceFigures:
        return SourceFigures(self.visits, self.orders, self.revenue())

    def to_listed(self, source: Source) -> ListedSource:
        return ListedSource(
            name=source.name,
            medium=source.medium,
            campaign=source.campaign,
            visits=self.visits,
            orders=self.orders,
            revenue=self.revenue(),
        )


def join_sources(
    dates: Sequence[date], visits: VisitSums, parts: Iterable[SalesPart]
) -> Sources:
    """Build a period's table of sources, in which each visit and order counts once."""
    totals = _add_up(visits, parts)
    unknown, staff = totals.pop(UNKNOWN, _Totals()), totals.pop(BY_STAFF, _Totals())
    other = totals.pop(encode_source(OTHER), _Totals())
    largest = heapq.nsmallest(
        SOURCES_LISTED_MAX,
        totals,
        key=lambda source: (-totals[source].orders, -totals[source].visits, source),
    )
    listed = [totals.pop(source).to_listed(decode_source(source)) for source in largest]
    other.visits = sum(visits.days.values()) - sum(each.visits for each in listed)
    for rest in totals.values():
        other.orders += rest.orders
        for currency, amount in rest.amounts.items():
            other.amounts[currency] += amount
    days = [DayVisits(day, visits.days.get(day, 0)) for day in map(str, dates)]
    return Sources(
        tuple(days),
        tuple(listed),
        other.to_figures(),
        unknown.to_figures(),
        staff.to_figures(),
    )


def _add_up(visits: VisitSums, parts: Iterable[SalesPart]) -> dict[str, _Totals]:
    """Return the totals by the source's JSON, so that few sources need decoding."""
    totals: dict[str, _Totals] = defaultdict(_Totals)
    for name, medium, campaign, count in visits.sources:
        source = Source(name, medium or None, campaign or None)
        totals[encode_source(source)].visits = count
    for part in parts:
        for each in part.sources:
            total = totals[each.source]
            total.orders += each.orders
            total.amounts[each.currency, each.decimals] += each.amount
    return totals
