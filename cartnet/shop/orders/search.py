"""Searches one shard's orders for staff, newest first."""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Any, Final, NamedTuple

import msgspec

from cartnet.replication.objects import group
from cartnet.replication.objects.tables import padded
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.contacts import normalise
from cartnet.shop.orders.references import parse_order_number
from cartnet.shop.orders.responses import prefetch
from cartnet.shop.orders.results import Order, Orders
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.refunds.shipping_hold import held_orders

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables


class OrderFilter(msgspec.Struct, frozen=True):
    """The criteria of a search. A null field matches every order.

    :ivar text: An order's number, id or transfer reference, a document's number, a SKU,
        a payment reference or any tracking number that the order has had; or part of a
        username or of the contact details.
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

    def __str__(self) -> str:
        return "-".join(map(str, self))


def find(tables: Tables, criteria: OrderFilter) -> Orders:
    """Return the newest matching orders that fit in one response.

    :raises ValueError: ``before`` is not a valid position.
    """
    conditions, values = sql_conditions(criteria, group.version(tables))
    if criteria.before is not None:
        position = OrderPosition.parse(criteria.before)
        own_id = group.group_id(tables) or ""
        # Orders placed in the same second are sorted by group id, then by log index.
        below = position.log_index if own_id == position.group_id else 0
        if own_id < position.group_id:
            below = orders.INDEX_MAX
        conditions.append(
            "(COALESCE(placed_at, 0) < ? OR COALESCE(placed_at, 0) = ?"
            " AND log_index < ?)"
        )
        values += [position.placed_at, position.placed_at, below]
        if criteria.status != "pending":
            # Repeat the bound in a form that can use the index on `placed_at`, so that
            # later pages cost no more than the first.
            conditions.append("placed_at <= ?")
            values.append(position.placed_at)
    # Adding 0 keeps the database from preferring the index of times to that of numbers.
    time = "placed_at + 0" if criteria.numbers else "placed_at"
    found = tables.select(
        OrderRow,
        f"{' AND '.join(conditions)} ORDER BY {time} DESC, log_index DESC LIMIT ?",
        *values,
        criteria.limit + 1,
    )
    prefetch(tables, found)
    page = orders.page_by_size(
        orders.to_response(tables, order) for order in found[: criteria.limit]
    )
    return Orders(
        tuple(page), str(OrderPosition.of(page[-1])) if len(page) < len(found) else None
    )


def sql_conditions(criteria: OrderFilter, version: int) -> tuple[list[str], list[Any]]:
    """Return a search's conditions on the table ``orders``, and their parameters."""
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
        alternatives = _text_conditions(criteria.text.strip())
        conditions.append(f"({' OR '.join(alternatives)})")
        values += alternatives.values()
    return conditions, values


def _text_conditions(typed: str) -> dict[str, object]:
    """Return the SQL conditions by which a text can match, each with its parameter."""
    text = normalise(typed)
    conditions: dict[str, object] = {
        "number = ?": parse_order_number(typed),
        "order_id = ?": text,
        "username LIKE ? ESCAPE '~'": containing(text),
        "found_by LIKE ? ESCAPE '~'": containing(text),
        "log_index IN (SELECT order_index FROM order_events"
        " WHERE tracking IS NOT NULL AND LOWER(tracking) = LOWER(?))": typed,
        "log_index IN (SELECT log_index FROM order_lines"
        " WHERE LOWER(item) = LOWER(?))": typed,
        "log_index IN (SELECT log_index FROM payments"
        " WHERE LOWER(reference) = LOWER(?))": typed,
    }
    if _DOCUMENT_NUMBER.fullmatch(text):
        # No user's text can imitate this field, because JSON escapes its quotes.
        documents = "SELECT order_index FROM documents WHERE content LIKE ? ESCAPE '~'"
        conditions[f"log_index IN ({documents})"] = containing(f'"number":"{text}"')
    return conditions


def fold_term(text: str) -> str:
    """Put ASCII letters in lower case, as the databases' ``LOWER`` does."""
    return text.encode().lower().decode()


def containing(text: str) -> str:
    """Return the pattern for ``LIKE ? ESCAPE '~'`` that finds a text in another."""
    return "%" + "".join(f"~{c}" if c in "~%_" else c for c in text) + "%"
