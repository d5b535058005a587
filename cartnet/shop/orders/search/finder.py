"""Searches one shard's orders for staff, newest first."""

from collections.abc import Iterator, Sequence
from itertools import chain
from typing import Final, NamedTuple

from msgspec.structs import replace

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import Tables, among
from cartnet.shop.orders import contacts
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.copies import with_additions
from cartnet.shop.orders.exchanges import has_problem, with_problem
from cartnet.shop.orders.holds.reads import HoldReader
from cartnet.shop.orders.responses import prefetch
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.search import conditions, slices
from cartnet.shop.orders.search.conditions import join, sql_conditions
from cartnet.shop.orders.search.criteria import OrderFilter, OrderPosition
from cartnet.shop.orders.search.slices import Sql
from cartnet.shop.orders.tables import NOT_INDEXED, OrderRow
from cartnet.shop.orders.views import for_staff

_EXCHANGES_PER_SLICE: Final = 20

_PENDING_BEFORE: Final = "(COALESCE(placed_at, 0), log_index) < (?, ?)"
_PLACED_BEFORE: Final = "(placed_at, log_index) < (?, ?)"


class Page(NamedTuple):
    """The orders that a search has found so far.

    :ivar next: The position after which more orders follow, or null.
    :ivar is_partial: Whether the search must continue there to complete this page.
    """

    orders: tuple[Order, ...]
    next: str | None
    is_partial: bool = False


def find(
    tables: Tables, criteria: OrderFilter, earlier: Page | None = None, *, now: int
) -> Page:
    """Examine one slice, for the newest matching orders that fit in one response.

    :param earlier: The partial page that the previous slice returned.
    :param now: The wall-clock time.
    :raises ValueError: ``before`` is not a valid position.
    """
    known, before, _ = earlier or Page((), criteria.before)
    room = criteria.limit - len(known)
    if criteria.exchange_problem:
        found, end = _find_exchange_problems(tables, replace(criteria, before=before))
    else:
        found, end = find_rows(tables, replace(criteria, before=before, limit=room + 1))
    prefetch(tables, found)
    page = orders.page_by_size(chain(known, to_found(tables, found[:room], now)))
    if len(page) < len(known) + len(found):
        return Page(tuple(page), str(OrderPosition.of(page[-1])))
    return Page(tuple(page), end, is_partial=end is not None)


def to_found(tables: Tables, rows: Sequence[OrderRow], now: int) -> Iterator[Order]:
    """Convert order rows to a search's results, as staff see them."""
    holds = HoldReader(tables, rows, now)
    for row in rows:
        order = with_problem(tables, row, orders.to_response(tables, row))
        yield for_staff(holds.add_to(row, with_additions(tables, row, order)))


def _find_exchange_problems(
    tables: Tables, criteria: OrderFilter
) -> tuple[list[OrderRow], str | None]:
    """Return the unsettled exchanges in one slice, and its end unless it is the last.

    SQL selects only candidates, so each one is then compared with its original order.
    """
    rows, end = find_rows(tables, replace(criteria, limit=_EXCHANGES_PER_SLICE))
    if len(rows) == _EXCHANGES_PER_SLICE:
        end = str(OrderPosition.of(orders.to_response(tables, rows[-1])))
    return [row for row in rows if has_problem(tables, row)], end


def find_rows(
    tables: Tables, criteria: OrderFilter
) -> tuple[list[OrderRow], str | None]:
    """Return the matches in one slice, and its end unless it is the last slice."""
    own_id = group.group_id(tables) or ""
    before = orders.INDEX_MAX, 0
    if criteria.before is not None:
        before = OrderPosition.parse(criteria.before).bound_in(own_id)
    clauses, values = sql_conditions(tables, replace(criteria, text=None))
    filters = " AND ".join(clauses), values
    scope, end = [filters], None
    if criteria.status == "pending":
        # Pending orders are few, and need no slices.
        scope.append((_PENDING_BEFORE, [*before]))
    elif criteria.text is not None or criteria.buyer is not None:
        sources, scans = _choose_sources(criteria, filters)
        indexes, end = slices.read(tables, sources, scans, before)
        scope.append(among("log_index", indexes))
    elif criteria.before is not None:
        scope.append((_PLACED_BEFORE, [*before]))
    matching = _match_buyer_and_text(tables, criteria, scope)
    found = _select_newest(tables, criteria, matching)
    return found, end and str(OrderPosition(end[0], own_id, end[1]))


def _choose_sources(
    criteria: OrderFilter, filters: Sql
) -> tuple[list[Sql], dict[str, Sql]]:
    """Return the sources and scans of :func:`slices.read` for a buyer or a text."""
    buyer, text = criteria.buyer, (criteria.text or "").strip()
    ending = _phone_ending(criteria)
    by_digits = [conditions.with_digits(ending)] if ending else []
    by_text = (
        conditions.with_text(text) if buyer is None else conditions.with_part(buyer)
    )
    likely = join("OR", [by_text, *by_digits])
    scans = {NOT_INDEXED: likely}
    if buyer is None and not criteria.exact:
        # The index has only whole values, so a part needs a scan of all orders.
        by_part = join("OR", [conditions.with_part(text), *by_digits])
        scans["TRUE"] = join("AND", [filters, by_part])
    return slices.indexed_sources(buyer, text), scans


def _match_buyer_and_text(
    tables: Tables, criteria: OrderFilter, scope: list[Sql]
) -> Sql:
    """Narrow a scope to the orders that have the search's buyer and text, if any."""
    if criteria.buyer is not None:
        by_buyer = conditions.with_email(tables, criteria.buyer, scope)
        scope = [*scope, by_buyer]
    if criteria.text is None:
        return join("AND", scope)
    text = criteria.text.strip()
    if criteria.exact:
        by_email = conditions.with_email(tables, text, scope)
        alternatives = [by_email, *conditions.whole_values(text)]
    else:
        alternatives = [conditions.with_text(text)]
        if ending := _phone_ending(criteria):
            alternatives.append(conditions.with_phone(tables, ending, scope))
    return join("AND", [*scope, join("OR", alternatives)])


def _phone_ending(criteria: OrderFilter) -> str | None:
    """Return the digits to look for, if the search's text may be a phone number."""
    text = (criteria.text or "").strip()
    return contacts.phone_ending(text) if text and not criteria.exact else None


def _select_newest(
    tables: Tables, criteria: OrderFilter, matching: Sql
) -> list[OrderRow]:
    where, values = matching
    # Adding 0 keeps the database from preferring the index of times to a narrower one.
    is_narrow = (
        criteria.numbers
        or criteria.text
        or criteria.buyer
        or criteria.uninvoiced
        or criteria.owed_on_invoice
        or criteria.overdue
    )
    time = "placed_at + 0" if is_narrow else "placed_at"
    where += f" ORDER BY {time} DESC, log_index DESC LIMIT ?"
    return tables.select(OrderRow, where, *values, criteria.limit)
