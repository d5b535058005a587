"""Puts an order and its additions into one parcel, for the file of addresses."""

from collections.abc import Iterable, Mapping, Sequence

from cartnet.shop.orders.holds.kinds import holds_of
from cartnet.shop.orders.links import is_addition
from cartnet.shop.orders.results import Order
from cartnet.web.files import shipment_orders
from cartnet.web.files.shop_client import ShopClient


async def load_partners(shop: ShopClient, orders: Sequence[Order]) -> dict[str, Order]:
    """Return some orders, and all those that ship with them, by id."""
    known = {order.id: order for order in orders}
    # An addition names only its original, which in turn names the other additions.
    for _ in range(2):
        names = {
            hold.number or hold.order: None
            for order in known.values()
            for hold in holds_of(order)
            if hold.kind == "ships_with" and hold.order and hold.order not in known
        }
        found = await shipment_orders.look_up(shop, names)
        known |= {order.id: order for order in found.values()}
    return known


def list_parcel_orders(order: Order, known: Mapping[str, Order]) -> list[Order]:
    """Return the orders that belong in one parcel with an order, the original first.

    :param known: The result of :func:`load_partners`.
    """
    original = order
    if is_addition(order):
        original = next(iter(_list_partners(order, known)), order)
    # The orders were read at different moments, so the original may not list this one.
    linked = (original, *_list_partners(original, known), order)
    distinct = {each.id: each for each in linked}.values()
    return [
        each for each in distinct if each is order or _can_share_parcel(order, each)
    ]


def _list_partners(order: Order, known: Mapping[str, Order]) -> Iterable[Order]:
    ids = [hold.order for hold in holds_of(order) if hold.kind == "ships_with"]
    partners = [known[each] for each in ids if each and each in known]
    # One of them may have been shipped since the holds were read.
    return [each for each in partners if each.stage != "shipped"]


def _can_share_parcel(one: Order, other: Order) -> bool:
    methods = one.shipping_method, other.shipping_method
    return (
        _destination_of(one) == _destination_of(other)
        and (one.currency, one.decimals) == (other.currency, other.decimals)
        and not any(method and method.pickup for method in methods)
    )


def _destination_of(order: Order) -> object:
    if order.address is not None or order.contact is None:
        return order.address
    return order.contact.name, order.contact.address
