"""Reads the shipments and the orders for review requests from a shard's tables."""

from typing import Final

import msgspec

from cartnet.replication.objects.tables import Tables
from cartnet.shop.orders import contacts, events
from cartnet.shop.orders.responses import to_response
from cartnet.shop.orders.results import Order
from cartnet.shop.orders.rules import by_id
from cartnet.shop.orders.tables import OrderEventRow, OrderRow
from cartnet.shop.product_reviews.requests.commands import Shipment

_EVENTS_PER_PAGE: Final = 100


class Shipments(msgspec.Struct, frozen=True):
    """A page of a shard's shipments, oldest first."""

    shipments: tuple[Shipment, ...]
    has_more: bool


class ConsentingOrder(msgspec.Struct, frozen=True):
    """A whole order with its private link, or None if it has no consent."""

    order: Order | None


def list_shipments(tables: Tables, after: tuple[int, int], until: int) -> Shipments:
    """Return the shipments that follow a time and an order's index, up to a time."""
    found = tables.select(
        OrderEventRow,
        "(at, order_index) > (?, ?) AND at <= ? AND what = 'shipped'"
        " ORDER BY at, order_index LIMIT ?",
        *after,
        until,
        _EVENTS_PER_PAGE,
    )
    tables.load(OrderRow, [event.order_index for event in found])
    shipments = tuple(_to_shipment(tables, event) for event in found)
    return Shipments(shipments, has_more=len(found) == _EVENTS_PER_PAGE)


def _to_shipment(tables: Tables, event: OrderEventRow) -> Shipment:
    order = tables.get(OrderRow, event.order_index)
    if order is not None and _has_consent(order):
        first = next(e for e in events.history(tables, order) if e.what == "shipped")
        if first.at == event.at:
            return Shipment(event.at, event.order_index, order.order_id)
    return Shipment(event.at, event.order_index)


def read_consenting_order(tables: Tables, order_id: str) -> ConsentingOrder:
    order = by_id(tables, order_id)
    if order is None or not _has_consent(order):
        return ConsentingOrder(None)
    return ConsentingOrder(to_response(tables, order))


def _has_consent(order: OrderRow) -> bool:
    return contacts.decode_stored(order.contact).marketing_consent is not None
