"""Reads the inventory's records of unsubscribed addresses."""

from typing import Final

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.orders.results import Order
from cartnet.shop.unsubscribes.results import Unsubscribe, Unsubscribes
from cartnet.shop.unsubscribes.tables import IS_PENDING, UnsubscribeRow

UNSUBSCRIBES_PER_PAGE: Final = 500


def to_result(row: UnsubscribeRow) -> Unsubscribe:
    return Unsubscribe(row.email, row.at, row.last_number)


def find(tables: Tables, email: str) -> Unsubscribe | None:
    """Return the record of an address, in any letter case."""
    row = tables.get(UnsubscribeRow, fold_email(email))
    return None if row is None else to_result(row)


def is_void(tables: Tables, order: Order) -> bool:
    """Return whether an order's address has unsubscribed since it was placed."""
    email = order.contact.email if order.contact else None
    record = find(tables, email) if email else None
    return record is not None and record.voids(order)


def list_page(tables: Tables, after: str | None) -> Unsubscribes:
    """Return the records that follow an address."""
    condition, size = "email > ? ORDER BY email LIMIT ?", UNSUBSCRIBES_PER_PAGE
    rows = tables.select(UnsubscribeRow, condition, after or "", size + 1)
    page = tuple(map(to_result, rows[:size]))
    return Unsubscribes(page, page[-1].email if len(rows) > size else None)


def list_pending(tables: Tables) -> list[UnsubscribeRow]:
    """Return the records for which some shard may still need a sweep."""
    return tables.select(UnsubscribeRow, f"{IS_PENDING} ORDER BY email")
