"""Changes, starts and ends dated sales in the inventory's state machine.

The past of a sale never changes, because prior prices are computed from it.
"""

from collections.abc import Iterable
from operator import attrgetter
from typing import Final

import msgspec
from msgspec.structs import asdict, replace

from cartnet.base.arithmetic import normalise_percent
from cartnet.base.limits import CLOCK_SKEW_SECONDS_MIN
from cartnet.replication.objects import group
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.catalogue import price_history, size
from cartnet.shop.catalogue.sale_prices import (
    SALES_BYTES_MAX,
    DatedSale,
    Schedule,
    schedule,
)
from cartnet.shop.catalogue.tables import CURRENT_SALES, ReloadRow, SalesRow
from cartnet.shop.discounts.selection import (
    EVERYTHING,
    SELECTION_ENTRIES_MAX,
    TOO_MANY_ENTRIES,
)
from cartnet.shop.machines.content_versions import OUTDATED, compute_version
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.sales import exclusions
from cartnet.shop.sales.commands import PutSale
from cartnet.shop.sales.results import ListedSale, ListedSales
from cartnet.shop.settings import rules as settings

SALES_MAX: Final = 100
"""The most sales that a shop keeps, including ended ones."""

UNKNOWN: Final = stored_rejection("not_found", "There is no such sale.")
_EXISTS: Final = stored_rejection(
    "conflict", "Another sale has this name. Choose another name.", {"field": "sale"}
)
_RUNNING: Final = stored_rejection(
    "conflict",
    "This sale is running, so only its end can change. End it, and start a new one.",
    {"state": "running"},
)
_LOSES_EXCLUSION: Final = stored_rejection(
    "conflict",
    "This sale is running, so what it excludes must stay excluded. To reduce those"
    " items too, start another sale for them.",
    {"state": "running"},
)
_ENDED: Final = stored_rejection(
    "conflict",
    "This sale has ended, and cannot change. Give a new sale another name.",
    {"state": "ended"},
)
_END_HAS_PASSED: Final = stored_rejection(
    "conflict", "The end of this sale has already passed. Choose a later one."
)
_FULL: Final = stored_rejection(
    "too_large",
    "There are too many sales, or they name too many products. Remove a scheduled"
    " sale, or try again later: ended sales are kept for at least 30 days.",
)

_by_start = attrgetter("starts_at", "sale")
_encode = msgspec.json.Encoder().encode


def find(tables: Tables, name: str) -> ListedSale | None:
    shown = schedule(tables)
    sale = _by_name(shown).get(name)
    return None if sale is None else _to_response(sale, shown.at)


def list_all(tables: Tables) -> ListedSales:
    """Return the sales, in the states that the catalogue's prices show."""
    shown, row = schedule(tables), tables.get(SalesRow, CURRENT_SALES)
    sales = sorted(shown.sales, key=_by_start)
    return ListedSales(
        tuple(_to_response(sale, shown.at) for sale in sales),
        None if row is None else row.recorded_since,
        size.is_large_during_sales(tables),
        settings.sale_notice_days(tables),
    )


def _to_response(sale: DatedSale, at: int) -> ListedSale:
    terms, excluded = (
        (sale.percent, sale.starts_at, sale.ends_at),
        exclusions.merged(sale),
    )
    return ListedSale(
        sale.sale,
        sale.state_at(at),
        *terms,
        **asdict(sale.selection),
        excluded_categories=excluded.categories,
        excluded_groups=excluded.groups,
        excluded_items=excluded.items,
        version=_version_of(sale),
    )


def _version_of(sale: DatedSale) -> int:
    selected, excluded = sale.selection, exclusions.merged(sale)
    return compute_version(
        *(sale.percent, sale.starts_at, sale.ends_at, selected.exclude_reduced),
        *(selected.categories, selected.groups, selected.items),
        *(excluded.categories, excluded.groups, excluded.items),
    )


def put(
    tables: Tables, index: int, now: int, command: PutSale
) -> CommandRejected | None:
    """Create or change a sale, or return the reason for rejecting the command."""
    at, sales = _sale_time(tables, now), _by_name(schedule(tables))
    old = sales.get(command.sale)
    new = updated(old, command, at)
    if isinstance(new, CommandRejected):
        return new
    if old and old.state_at(at) == "ended":
        return None
    sales[new.sale] = new
    may_grow = not old or at < old.starts_at or new.exclusions != old.exclusions
    dropped = _make_room(sales, at) if may_grow else []
    if dropped is None:
        return _FULL
    _store(tables, index, at, sales.values(), dropped)
    return None


def updated(
    old: DatedSale | None, command: PutSale, at: int
) -> DatedSale | CommandRejected:
    """Return a sale as a command would leave it at the time ``at``."""
    if old and command.if_absent:
        return _EXISTS
    if command.expected_version not in (None, _version_of(old) if old else 0):
        return OUTDATED
    earliest = at if old is None else min(at, old.starts_at)
    excluded = exclusions.requested(old, command)
    new = DatedSale(
        command.sale,
        normalise_percent(command.percent),
        max(command.starts_at or 0, earliest),
        command.ends_at,
        (EVERYTHING if old is None else old.selection).updated(command),
        exclusions.starting_at(0, excluded),
    )
    if max(new.selection.entry_count, excluded.entry_count) > SELECTION_ENTRIES_MAX:
        return TOO_MANY_ENTRIES
    if old is None or old.state_at(at) == "scheduled":
        return _END_HAS_PASSED if new.state_at(at) == "ended" else new
    before = exclusions.merged(old)
    added = exclusions.starting_at(at, exclusions.difference(excluded, before))
    loses_exclusion = exclusions.difference(before, excluded).entry_count > 0
    new = replace(new, exclusions=old.exclusions + added)
    if old.state_at(at) == "ended":
        return old if new == old and not loses_exclusion else _ENDED
    if new != replace(old, ends_at=new.ends_at, exclusions=new.exclusions):
        return _RUNNING
    if loses_exclusion:
        return _LOSES_EXCLUSION
    return replace(new, ends_at=at) if new.state_at(at) == "ended" else new


def _make_room(sales: dict[str, DatedSale], at: int) -> list[DatedSale] | None:
    """Drop and return old sales that no running one needs; None if too many remain."""
    dropped: list[DatedSale] = []
    starts = [s.starts_at for s in sales.values() if s.state_at(at) == "running"]
    needed_from = min(starts, default=at) - price_history.PRIOR_PRICE_SECONDS
    unneeded = [s for s in sales.values() if s.state_at(needed_from) == "ended"]
    unneeded.sort(key=_by_start, reverse=True)
    while len(sales) > SALES_MAX or len(_encode([*sales.values()])) > SALES_BYTES_MAX:
        if not unneeded:
            return None
        dropped.append(sales.pop(unneeded.pop().sale))
    return dropped


def remove(tables: Tables, index: int, now: int, name: str) -> CommandRejected | None:
    """Delete a scheduled sale, or end a running one."""
    at, sales = _sale_time(tables, now), _by_name(schedule(tables))
    sale = sales.pop(name, None)
    if sale is None:
        return UNKNOWN
    if sale.state_at(at) == "ended":
        return _ENDED
    if sale.state_at(at) == "running":
        sales[name] = replace(sale, ends_at=at)
    _store(tables, index, at, sales.values())
    return None


def is_due(tables: Tables, now: int) -> bool:
    """Return whether :func:`advance` would change anything."""
    return _has_old_rules(tables) or _is_behind(tables, now)


def _has_old_rules(tables: Tables) -> bool:
    row = tables.get(SalesRow, CURRENT_SALES)
    is_old = row is not None and row.offers_since is None
    return is_old and price_history.may_follow_offers(tables)


def _is_behind(tables: Tables, now: int) -> bool:
    """Return whether a sale has started or ended, and reads do not show that yet."""
    shown, at = schedule(tables), _sale_time(tables, now)
    return any(sale.state_at(at) != sale.state_at(shown.at) for sale in shown.sales)


def advance(tables: Tables, index: int, now: int) -> None:
    """Make reads show the sales that run now, and upgrade the price history's rules."""
    if _has_old_rules(tables):
        row = price_history.start_recording(tables)
        tables.put(replace(row, offers_since=group.to_wall_time(tables, now)))
        if row.prior_prices:
            _request_reload(tables, index)
    if _is_behind(tables, now):
        _store(tables, index, _sale_time(tables, now), schedule(tables).sales)


def follow_settings(tables: Tables, index: int) -> None:
    """Show or hide prior prices, if the saved setting ``prior_prices`` has changed."""
    saved = settings.saved(tables)
    if saved is not None and saved.prior_prices != schedule(tables).prior_prices:
        row = price_history.start_recording(tables)
        tables.put(replace(row, prior_prices=int(saved.prior_prices)))
        _request_reload(tables, index)


def _sale_time(tables: Tables, now: int) -> int:
    """Convert a time on the replicated clock to the time for changes to the sales.

    On PostgreSQL each process uses its own clock, and one that is a little slow must
    not undo a start or an end. So the time goes back only after a large correction.
    """
    at, shown_at = group.to_wall_time(tables, now), schedule(tables).at
    return shown_at if 0 < shown_at - at <= CLOCK_SKEW_SECONDS_MIN else at


def _by_name(shown: Schedule) -> dict[str, DatedSale]:
    return {sale.sale: sale for sale in shown.sales}


def _store(
    tables: Tables,
    index: int,
    at: int,
    sales: Iterable[DatedSale],
    dropped: Iterable[DatedSale] = (),
) -> None:
    row = price_history.start_recording(tables)
    before = _shown_terms(tables)
    if price_history.may_follow_offers(tables):
        ends = [sale.ends_at or 0 for sale in dropped]
        row = replace(row, dropped_until=max([row.dropped_until, *ends]))
    encoded = _encode(sorted(sales, key=_by_start)).decode()
    tables.put(replace(row, sales=encoded, shown_at=at))
    # A reload also restarts the search index's pass, so avoid a needless one.
    if _shown_terms(tables) != before:
        _request_reload(tables, index)


def _shown_terms(tables: Tables) -> list[DatedSale]:
    """Return the sales that affect what reads show. A future end affects nothing."""
    shown = schedule(tables)
    terms = [replace(sale, ends_at=None) for sale in shown.running]
    if shown.prior_prices and shown.offers_since is not None:
        terms += [each for each in shown.sales if each.state_at(shown.at) == "ended"]
    return terms


def _request_reload(tables: Tables, index: int) -> None:
    # Reads need the stored size to tell whether the additional prices still fit.
    tables.put(size.stored(tables))
    tables.put(ReloadRow(1, index))
