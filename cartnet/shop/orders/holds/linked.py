"""Finds the other orders that an order's warnings name.

A command on PostgreSQL does not lock those orders, so no state machine may use this.
"""

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders.copies import (
    find_additions,
    find_first_order,
    original_of,
)
from cartnet.shop.orders.links import is_exchange
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.refunds import disputes


def find_partners(tables: Tables, order: OrderRow) -> list[OrderRow]:
    """Return an order's additions, or its first order, that await shipping."""
    if not _awaits_shipping(tables, order):
        return []
    first = find_first_order(tables, order)
    linked = find_additions(tables, order) if first is None else [first]
    return [each for each in linked if _awaits_shipping(tables, each)]


def find_disputed_originals(tables: Tables, order: OrderRow) -> list[OrderRow]:
    """Return the disputed orders that an order is an exchange for, at any depth."""
    disputed = []
    while is_exchange(order):
        order = original_of(tables, order)
        rows = disputes.rows_of(tables, order.log_index)
        if any(each.status != "won" for each in rows):
            disputed.append(order)
    return disputed


def _awaits_shipping(tables: Tables, order: OrderRow) -> bool:
    """Return whether an order is unshipped and uncancelled, and has units to pack."""
    if order.stage == "pending" or not order.is_unshipped:
        return False
    return not order.refunds or bool(to_response(tables, order).unrefunded_units())
