"""Searches one shard's orders for staff, newest first."""

from __future__ import annotations

import re
from itertools import chain
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import msgspec
from msgspec.structs import replace

from cartnet.base import versions
from cartnet.replication.objects import group
from cartnet.replication.objects.tables import padded
from cartnet.shop.order_index import slices
from cartnet.shop.orders import contacts
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.contacts import buyer_email, fold_email, fold_term, normalise
from cartnet.shop.orders.references import parse_order_number
from cartnet.shop.orders.responses import prefetch
from cartnet.shop.orders.tables import NOT_INDEXED, OrderRow
from cartnet.shop.refunds.shipping_hold import held_orders

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.order_index.slices import Sql
    from cartnet.shop.orders.results import Order


class OrderFilter(msgspec.Struct, frozen=True):
    """The criteria of a search. A null field matches every order.

    :ivar text: An order's number, id or transfer reference, a document's number, a SKU,
        a payment reference or any tracking number that the order has had; or part of a
        username or of the contact details; or a phone number in any format.
    :ivar exact: Whether ``text`` must be a whole value, such as an email address.
    :ivar since: The earliest time of placement. ``until`` is the exclusive upper bound.
    :ivar refund: Whether to select only the orders whose whole payment is due to be
        refunded.
    :ivar any_refund: Whether to select only the orders for which any refund is due.
    :ivar owed_on_delivery: Whether to select only the orders that are to be paid on
        delivery, and are not paid, cancelled or returned.
    :ivar before: The :class:`OrderPosition` after which the page starts, as a string.
    """

    status: str | None = None
    delivery: str | None = None
    user: str | None = None
    text: str | None = None
    since: int | None = None
    until: int | None = None
    refund: bool = False
    any_refund: bool = False
    owed_on_delivery: bool = False
    limit: int = 100
    before: str | None = None
    numbers: tuple[int, ...] = ()
    shipping_method: str | None = None
    on_hold: bool | None = None
    exact: bool = False
    buyer: str | None = None


HAS_REFUND_DUE: Final = (
    "log_index IN (SELECT log_index FROM payments WHERE due = 1 UNION ALL"
    " SELECT order_index FROM refunds WHERE status <> 'done' AND status = 'due')"
)
"""The SQL condition that selects the orders for which staff owe a refund.

It repeats the condition of the partial index on ``refunds``, so that SQLite uses it.
"""

_IS_OWED_ON_DELIVERY: Final = (
    "status IS NULL AND total > 0 AND COALESCE(delivery, '') <> 'returned'"
    """ AND breakdown LIKE '%"payment_method":{"id":"on_delivery"%'"""
    " AND NOT EXISTS"
    " (SELECT 1 FROM payments WHERE payments.log_index = orders.log_index)"
)

_IS_UNSHIPPED: Final = (
    "COALESCE(status, '') <> 'cancelled' AND COALESCE(delivery, 'packed') = 'packed'"
)

_MENTIONS: Final = "found_by LIKE ? ESCAPE '~'"

_DOCUMENT_NUMBER: Final = re.compile(r"[a-z0-9#/._-]*[0-9]")

_POSITION: Final = re.compile(r"[0-9]{1,15}-[^-]+-[0-9]{1,15}")


class OrderPosition(NamedTuple):
    """An order's sort key across all shards. Newer orders compare greater."""

    placed_at: int
    group_id: str
    log_index: int

    @classmethod
    def of(cls, order: Order) -> OrderPosition:
        return cls.parse(f"{order.placed_at or 0}-{order.id}")

    @classmethod
    def parse(cls, text: str) -> OrderPosition:
        """Parse the string form of a position, or raise ValueError."""
        if not _POSITION.fullmatch(text):
            raise ValueError(text)
        placed_at, group_id, index = text.split("-")
        return cls(int(placed_at), group_id, int(index))

    def bound_in(self, group_id: str) -> tuple[int, int]:
        """Return the time and log index below which a shard's orders are older."""
        # Orders placed in the same second are sorted by group id, then by log index.
        if group_id == self.group_id:
            return self.placed_at, self.log_index
        return self.placed_at, orders.INDEX_MAX if group_id < self.group_id else 0

    def __str__(self) -> str:
        return "-".join(map(str, self))


class Page(NamedTuple):
    """The orders that a search has found so far.

    :ivar next: The position after which more orders follow, or null.
    :ivar is_partial: Whether the search must continue there to complete this page.
    """

    orders: tuple[Order, ...]
    next: str | None
    is_partial: bool = False


def find(tables: Tables, criteria: OrderFilter, earlier: Page | None = None) -> Page:
    """Examine one slice, for the newest matching orders that fit in one response.

    :param earlier: The partial page that the previous slice returned.
    :raises ValueError: ``before`` is not a valid position.
    """
    known, before, _ = earlier or Page((), criteria.before)
    room = criteria.limit - len(known)
    found, end = find_rows(tables, replace(criteria, before=before, limit=room + 1))
    prefetch(tables, found)
    page = orders.page_by_size(
        chain(known, (orders.to_response(tables, order) for order in found[:room]))
    )
    if len(page) < len(known) + len(found):
        return Page(tuple(page), str(OrderPosition.of(page[-1])))
    return Page(tuple(page), end, is_partial=end is not None)


def find_rows(
    tables: Tables, criteria: OrderFilter
) -> tuple[list[OrderRow], str | None]:
    """Return the matches in one slice, and its end unless it is the last slice."""
    version, own_id = group.version(tables), group.group_id(tables) or ""
    before = orders.INDEX_MAX, 0
    if criteria.before is not None:
        before = OrderPosition.parse(criteria.before).bound_in(own_id)
    text = None if criteria.text is None else criteria.text.strip()
    exact = text if criteria.exact else None
    ending = contacts.phone_ending(text) if text and exact is None else None
    by_digits = [_with_digits(ending)] if ending else []
    conditions, values = sql_conditions(replace(criteria, text=None), version)
    parts, end = [(" AND ".join(conditions), values)], None
    if criteria.status == "pending":
        parts.append(("(COALESCE(placed_at, 0), log_index) < (?, ?)", [*before]))
    elif text is not None or criteria.buyer is not None:
        buyer = criteria.buyer
        likely = _with_text(text or "") if buyer is None else _with_part(buyer)
        likely = _join("OR", [likely, *by_digits])
        sources, scans = [], {"TRUE": _join("AND", [*parts, likely])}
        if versions.ORDER_LOOKUPS.is_available(version):
            sources = slices.indexed_sources(buyer, text or "")
            scans = {NOT_INDEXED: likely}
            if exact is None and buyer is None:
                by_part = _join("OR", [_with_part(text or ""), *by_digits])
                scans["TRUE"] = _join("AND", [*parts, by_part])
        indexes, end = slices.read(tables, sources, scans, before)
        parts.append(_among(indexes))
    elif criteria.before is not None:
        parts.append(("(placed_at, log_index) < (?, ?)", [*before]))
    if criteria.buyer is not None:
        parts.append(_with_email(tables, criteria.buyer, _join("AND", parts)))
    if exact is not None:
        by_email = _with_email(tables, exact, _join("AND", parts))
        parts.append(_join("OR", [by_email, *_whole_values(exact)]))
    elif text is not None:
        by_phone = [_with_phone(tables, ending, parts)] if ending else []
        parts.append(_join("OR", [_with_text(text), *by_phone]))
    where, values = _join("AND", parts)
    # Adding 0 keeps the database from preferring the index of times to a narrower one.
    is_narrow = criteria.numbers or criteria.text or criteria.buyer
    time = "placed_at + 0" if is_narrow else "placed_at"
    where += f" ORDER BY {time} DESC, log_index DESC LIMIT ?"
    found = tables.select(OrderRow, where, *values, criteria.limit)
    return found, end and str(OrderPosition(end[0], own_id, end[1]))


def sql_conditions(criteria: OrderFilter, version: int) -> tuple[list[str], list[Any]]:
    """Return a search's conditions on the table ``orders``, and their parameters.

    They ignore ``before``, ``exact`` and ``buyer``, and find a phone number only as it
    was written.
    """
    conditions = ["placed_at IS NOT NULL"]
    values: list[Any] = []
    match criteria.status:
        case "pending":
            conditions = ["placed_at IS NULL"]
        case "placed":
            conditions.append("status IS NULL")
        case str(status):
            conditions.append("status = ?")
            values.append(status)
    match criteria.delivery:
        case "open":
            conditions.append("delivery IS NULL")
        case str(delivery):
            conditions.append("delivery = ?")
            values.append(delivery)
    is_to_pack = (criteria.status, criteria.delivery) == ("placed", "open")
    if is_to_pack and not criteria.on_hold:
        # This search lists the orders to pack, so leave out those on hold.
        conditions.append(f"log_index NOT IN ({held_orders(version)})")
    if criteria.on_hold:
        conditions += [_IS_UNSHIPPED, f"log_index IN ({held_orders(version)})"]
    if criteria.user is not None:
        conditions.append("username = ?")
        values.append(criteria.user)
    if criteria.since is not None:
        conditions.append("placed_at >= ?")
        values.append(criteria.since)
    if criteria.until is not None:
        conditions.append("placed_at < ?")
        values.append(criteria.until)
    if criteria.status == "unpaid":
        # Every unpaid order has a hold, and that table is small, so this avoids a full
        # scan.
        conditions.append("log_index IN (SELECT log_index FROM holds)")
    if criteria.refund:
        conditions.append("log_index IN (SELECT log_index FROM payments WHERE due = 1)")
    if criteria.any_refund:
        conditions.append(HAS_REFUND_DUE)
    if criteria.owed_on_delivery:
        conditions.append(_IS_OWED_ON_DELIVERY)
    if criteria.numbers:
        numbers = padded(criteria.numbers)
        marks = ", ".join("?" * len(numbers))
        conditions.append(f"number IS NOT NULL AND number IN ({marks})")
        values += numbers
    if criteria.shipping_method is not None:
        # Unlike LIKE, REPLACE tells upper from lower case.
        conditions.append("REPLACE(breakdown, ?, '') <> breakdown")
        values.append(f'"shipping_method":{{"id":"{criteria.shipping_method}"')
    if criteria.text is not None:
        text = criteria.text.strip()
        has_lookups = versions.ORDER_LOOKUPS.is_available(version)
        condition, texts = (_with_indexed_text if has_lookups else _with_text)(text)
        conditions.append(condition)
        values += texts
    return conditions, values


def _join(operator: str, conditions: list[Sql]) -> Sql:
    joined = f" {operator} ".join([sql for sql, _ in conditions])
    return f"({joined})", [value for _, values in conditions for value in values]


def _among(indexes: list[int]) -> Sql:
    values = padded(indexes or [0])
    return f"log_index IN ({', '.join('?' * len(values))})", values


def _with_email(tables: Tables, email: str, scope: Sql) -> Sql:
    """Return the condition for a buyer's orders in a scope. SQL cannot fold case."""
    tables.cursor.execute(
        f"SELECT log_index, contact FROM orders WHERE {scope[0]} AND {_MENTIONS}",  # noqa: S608
        [*scope[1], containing(normalise(email))],
    )
    rows, folded = tables.cursor.fetchall(), fold_email(email)
    return _among([index for index, contact in rows if buyer_email(contact) == folded])


def _with_phone(tables: Tables, ending: str, scope: list[Sql]) -> Sql:
    """Return the condition for the orders in a scope that have a phone number."""
    where, values = _join("AND", [*scope, _with_digits(ending)])
    sql = f"SELECT log_index, contact FROM orders WHERE {where}"  # noqa: S608
    tables.cursor.execute(sql, values)
    found = {i: contacts.decode_stored(each) for i, each in tables.cursor.fetchall()}
    return _among([i for i, each in found.items() if contacts.has_phone(each, ending)])


def _with_digits(digits: str) -> Sql:
    """Select the contacts that have the digits in order, with anything between them."""
    return _MENTIONS, [f"%{'%'.join(digits)}%"]


def may_mention(typed: str) -> Sql:
    """Select the contacts that have a text, or may have it as their phone number."""
    ending = contacts.phone_ending(typed)
    by_part = _MENTIONS, [containing(normalise(typed))]
    return _with_digits(ending) if ending else by_part


def _with_text(typed: str) -> Sql:
    return _join("OR", [_with_part(typed), *_whole_values(typed)])


def _with_indexed_text(typed: str) -> Sql:
    """Match like :func:`_with_text`, but faster if no lookup has the text."""
    by_number, by_id, *by_children = _whole_values(typed)
    may_match = (
        f"({NOT_INDEXED} OR"  # noqa: S608
        " (SELECT 1 FROM order_lookups WHERE term IN (?, ?) LIMIT 1) = 1)",
        [fold_term(typed), normalise(typed)],
    )
    by_term = _join("AND", [may_match, _join("OR", by_children)])
    return _join("OR", [_with_part(typed), by_number, by_id, by_term])


def _with_part(typed: str) -> Sql:
    pattern = containing(normalise(typed))
    return f"(username LIKE ? ESCAPE '~' OR {_MENTIONS})", [pattern, pattern]


def _whole_values(typed: str) -> list[Sql]:
    """Return the conditions by which a whole value other than an address can match."""
    text, term = normalise(typed), fold_term(typed)
    children = {
        "order_lines WHERE log_index = orders.log_index AND LOWER(item) = ?": term,
        "payments WHERE log_index = orders.log_index AND LOWER(reference) = ?": term,
        "order_events WHERE order_index = log_index AND LOWER(tracking) = ?": term,
    }
    if _DOCUMENT_NUMBER.fullmatch(text):
        # No user's text can imitate this field, because JSON escapes its quotes.
        children[
            "documents WHERE order_index = orders.log_index"
            " AND content LIKE ? ESCAPE '~'"
        ] = containing(f'"number":"{text}"')
    # With EXISTS, PostgreSQL may read the whole table to build a hash.
    return [
        ("number = ?", [parse_order_number(typed)]),
        ("order_id = ?", [text]),
        *[(f"(SELECT 1 FROM {sql} LIMIT 1) = 1", [v]) for sql, v in children.items()],  # noqa: S608
    ]


def containing(text: str) -> str:
    """Return the pattern for ``LIKE ? ESCAPE '~'`` that finds a text in another."""
    return "%" + "".join(f"~{c}" if c in "~%_" else c for c in text) + "%"
