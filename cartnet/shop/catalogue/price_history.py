"""Records the prices that items were offered at, and finds their prior prices.

The prior price is the lowest price in the 30 days before a reduction began (Article 6a
of Directive 98/6/EC). A reduction begins when customers see another offer than the one
they saw last: another price, or the same price newly marked as reduced. They see no
offer while an item is hidden, removed or not available yet. A compare-at price that is
set within a day of the price belongs to the same reduction.

An item's row holds its prices up to its last edit. Later prices follow from the row and
the sales, so a dated sale need not write to any item. The start and the end of an
item's own sale count as edits.

Until ``Schedule.offers_since`` is set, the rules of format version 9 apply: hidden
items count as offered, and only a sale's start or an edit of the price begins a
reduction. Both rules store one format, because two releases may share PostgreSQL.
"""

from bisect import bisect
from collections.abc import Iterable, Iterator, Sequence
from itertools import pairwise
from operator import attrgetter
from typing import Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import sale_prices
from cartnet.shop.catalogue.sale_prices import Schedule
from cartnet.shop.catalogue.tables import CURRENT_SALES, IMPORT_SALES, ItemRow, SalesRow
from cartnet.shop.machines import old_rules

PRIOR_PRICE_SECONDS: Final = 30 * 24 * 3600
"""The length of the time before a reduction in which the lowest price is sought."""

COMPARE_AT_GRACE_SECONDS: Final = 24 * 3600
"""A compare-at price this soon after a new price belongs to the same reduction."""

PRICE_PERIODS_MAX: Final = 16
"""The most earlier prices that an item keeps. Older ones merge to the lower price."""


class Period(NamedTuple):
    """An item's price from the end of the previous period until just before ``until``.

    :ivar price: None if the item was not offered.
    """

    until: int
    price: int | None


class History(NamedTuple):
    """The contents of ``ItemRow.price_history``.

    :ivar changed_at: The earliest time at which its present reduction can have begun.
    """

    changed_at: int = 0
    periods: tuple[Period, ...] = ()

    @property
    def until(self) -> int:
        return self.periods[-1].until if self.periods else 0


_decode = msgspec.json.Decoder(History).decode
_price_inputs = attrgetter(
    *("price", "own_price", "compare_at_price"),
    *("category", "extra_categories", "item_group", "removed"),
)


def prior_price(row: ItemRow, schedule: Schedule) -> int:
    """Return a stored item's lowest price in the 30 days before its reduction began.

    If it was not offered in those days, return its current price.
    """
    history, price = _history_of(row), sale_prices.reduced(row, schedule).price
    sale = sale_prices.first_match(row, schedule.running)
    began = max(history.changed_at, 0 if sale is None else sale.starts_at)
    if sale is None and schedule.offers_since is not None:
        ended = (s for s in schedule.sales if s.state_at(schedule.at) == "ended")
        began = max([began, *(each.ends_at or 0 for each in ended)])
    # If the reduction did begin at that time, older sales need no replay.
    for start in (max(began - PRIOR_PRICE_SECONDS, history.until), history.until):
        periods = [*history.periods, *_replay(row, schedule, start, schedule.at)]
        if schedule.offers_since is not None:
            began = _offered_since(price, periods, _earliest_start(history, schedule))
        if start <= max(began - PRIOR_PRICE_SECONDS, history.until):
            break
    lowest = _lowest(
        period
        for start, period in _with_starts(periods)
        if start < began and period.until > began - PRIOR_PRICE_SECONDS
    )
    return price if lowest is None else lowest


def with_history(
    old: ItemRow | None, new: ItemRow, schedule: Schedule, *, has_grace: bool = True
) -> ItemRow:
    """Return ``new``, with the prices that ``old`` had until ``schedule.at``.

    :param has_grace: Whether ``old_rules.COMPARE_AT_GRACE`` applies.
    """
    follows_offers = schedule.offers_since is not None
    if old is None:
        # Without a history, the item would seem to have been offered before the sales
        # that have already begun, and during them.
        begun = (each for each in schedule.sales if each.starts_at < schedule.at)
        is_draft = follows_offers and _is_withheld(new)
        if not is_draft and not any(
            sale_prices.is_selected(new, each.selection) for each in begun
        ):
            return new
        old = replace(new, removed=1)
    if not _changes_offer(old, new, follows_offers):
        return new
    history = _history_of(old)
    # On PostgreSQL, commands may be applied slightly out of the order of their times.
    now = max(schedule.at, history.until)
    later = [*_replay(old, schedule, history.until, now)]
    periods, price = [*history.periods, *later], _price_to_pay(new, schedule)
    if follows_offers:
        usual = max(old.price, old.compare_at_price or 0)
        unreduced = [each.until for each in later if each.price == usual]
        if has_grace and unreduced and _is_within_grace(usual, periods, unreduced[-1]):
            unreduced = []
        earliest = max([_earliest_start(history, schedule), *unreduced])
        changed_at, periods = _continued(price, periods, earliest)
    else:
        changed_at = (
            history.changed_at if _price_to_pay(old, schedule) == price else now
        )
    # No reduction can begin before `changed_at` any more.
    kept = [each for each in periods if each.until > changed_at - PRIOR_PRICE_SECONDS]
    encoded = msgspec.json.encode(History(changed_at, _compact(kept, changed_at)))
    return replace(new, price_history=encoded.decode())


def _is_within_grace(price: int, periods: Sequence[Period], until: int) -> bool:
    """Return whether the price of the period that ends at ``until`` was still new."""
    earlier = [each for each in periods if each.until <= until]
    return until - _offered_since(price, earlier, 0) <= COMPARE_AT_GRACE_SECONDS


def _changes_offer(old: ItemRow, new: ItemRow, follows_offers: bool) -> bool:
    """Return whether an edit may change what an item costs, now or in a sale."""
    is_toggled = follows_offers and _is_withheld(old) != _is_withheld(new)
    return is_toggled or _price_inputs(old) != _price_inputs(new)


def _is_withheld(row: ItemRow) -> bool:
    """Return whether an item is hidden, or waits for its opening to be written."""
    return bool(row.hidden or row.available_from)


def _history_of(row: ItemRow) -> History:
    return History() if row.price_history is None else _decode(row.price_history)


def _price_to_pay(row: ItemRow, schedule: Schedule) -> int | None:
    if row.removed or (_is_withheld(row) and schedule.offers_since is not None):
        return None
    return sale_prices.reduced(row, schedule).price


def _with_starts(periods: Sequence[Period]) -> list[tuple[int, Period]]:
    return [(a.until, b) for a, b in pairwise((Period(0, None), *periods))]


def _earliest_start(history: History, schedule: Schedule) -> int:
    """Return the earliest time at which an item's reduction may be taken to begin."""
    if history.until >= schedule.dropped_until:
        return history.changed_at
    # A sale that can no longer be replayed may have interrupted the reduction.
    return max(history.changed_at, schedule.dropped_until + PRIOR_PRICE_SECONDS)


def _offered_since(price: int | None, periods: Sequence[Period], earliest: int) -> int:
    """Return the time from which customers have seen no price but ``price``."""
    since = periods[-1].until if periods else earliest
    for start, period in reversed(_with_starts(periods)):
        if period.until <= earliest or period.price not in (price, None):
            break
        if period.price is not None:
            since = max(start, earliest)
    return since


def _continued(
    price: int | None, periods: list[Period], earliest: int
) -> tuple[int, list[Period]]:
    """Return ``changed_at`` and the periods after an edit that leaves ``price``."""
    if price is None:
        prices = [each.price for each in periods if each.price is not None]
        last = prices[-1] if prices else None
        return _offered_since(last, periods, earliest), periods
    # Gaps between equal prices affect no later prior price, and would only take room.
    since = _offered_since(price, periods, earliest)
    closed = [
        Period(each.until, price) if each.until > since else each for each in periods
    ]
    return since, closed


def _replay(row: ItemRow, schedule: Schedule, start: int, end: int) -> Iterator[Period]:
    """Yield the prices of an item that was not edited between two times."""
    offered_until = start if row.removed else end
    if _is_withheld(row) and schedule.offers_since is not None:
        # It may have been hidden at any time before that was recorded.
        offered_until = min(offered_until, schedule.offers_since)
    if start < offered_until:
        yield from _sale_periods(row, schedule, start, offered_until)
    if max(start, offered_until) < end:
        yield Period(end, None)


def _sale_periods(
    row: ItemRow, schedule: Schedule, start: int, end: int
) -> Iterator[Period]:
    sales = [
        (sale, sale.end_for(row) or end)
        for sale in schedule.sales
        if sale.starts_at < end
        and sale.state_at(start) != "ended"
        and sale_prices.is_selected(row, sale.selection)
    ]
    times = {time for sale, ends_at in sales for time in (sale.starts_at, ends_at)}
    ends = [*sorted(time for time in times if start < time < end), end]
    prices = [row.own_price] * len(ends)
    for sale, ends_at in reversed(sales):  # A sale with precedence overwrites others.
        first, stop = bisect(ends, sale.starts_at), bisect(ends, ends_at)
        price = min(sale.reduce(row.price), row.own_price)
        prices[first:stop] = [price] * (stop - first)
    yield from map(Period, ends, prices, strict=False)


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
        row = replace(row, offers_since=now) if may_follow_offers(tables) else row
        tables.put(row)
    return row


def may_follow_offers(tables: Tables) -> bool:
    return old_rules.OFFER_HISTORY.is_available(group.version(tables))


def _has_grace(tables: Tables) -> bool:
    return old_rules.COMPARE_AT_GRACE.is_available(group.version(tables))


def _may_record(tables: Tables) -> bool:
    # On PostgreSQL, the version may have been raised since the command read it.
    return (
        old_rules.PRICE_HISTORY.is_available(group.writers_version(tables))
        or tables.get(SalesRow, CURRENT_SALES) is not None
    )


def record_edit(tables: Tables, old: ItemRow | None, new: ItemRow) -> ItemRow:
    """Return the row to store for an edit by the current command."""
    follows_offers = may_follow_offers(tables)
    if old is not None and not _changes_offer(old, new, follows_offers):
        return new
    if old is not None or (follows_offers and _is_withheld(new)):
        if not _may_record(tables):
            return new
        start_recording(tables)
    schedule = sale_prices.schedule(tables, sale_prices.command_time(tables))
    return with_history(old, new, schedule, has_grace=_has_grace(tables))


def record_commit(tables: Tables) -> None:
    """Keep a copy of the sales as they are at the commit of an import job.

    The job's items then get the same history, whenever they are read or merged.
    """
    if _may_record(tables):
        now = sale_prices.command_time(tables)
        copy = replace(start_recording(tables), id=IMPORT_SALES, shown_at=now)
        tables.put(replace(copy, has_grace=int(_has_grace(tables))))


def with_import_history(tables: Tables, old: ItemRow | None, new: ItemRow) -> ItemRow:
    """Return the row ``new`` of the latest import job, with the prices until then."""
    row = tables.get(SalesRow, IMPORT_SALES)
    if row is None:
        return new
    schedule = sale_prices.to_schedule(row)
    return with_history(old, new, schedule, has_grace=bool(row.has_grace))
