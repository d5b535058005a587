"""Adds ``state`` to the orders of a shard that lacks ``versions.ORDER_STATE``."""

from typing import Final

import msgspec
from msgspec.structs import replace

from cartnet.shop.api.call import AnyCall
from cartnet.shop.api.request_context import Handler, RequestContext
from cartnet.shop.orders.calls import LIST_ORDERS
from cartnet.shop.orders.merged_pages import Page
from cartnet.shop.orders.results import Order, OrdersPage, PlacedOrder
from cartnet.shop.orders.rules import page_by_size
from cartnet.shop.orders.state import customer_state_of, packer_state_of, state_of

_STATE: Final = b'"state":{'
"""Inside a string, the quotes would be escaped. So only the field itself matches."""


def wrap(call: AnyCall, route: Handler) -> Handler:
    """Wrap the route of a call that responds with one order, or with a customer's."""
    if call is not LIST_ORDERS and call.response is not PlacedOrder:
        return route

    async def add_to_response(context: RequestContext) -> object:
        response = await route(context)
        if not isinstance(response, msgspec.Raw):
            return response
        if call is LIST_ORDERS:
            return _add_to_page(response)
        return add_state(response, may_be_staff=call.right is not None)

    return add_to_response


def add_state(encoded: msgspec.Raw, *, may_be_staff: bool = True) -> msgspec.Raw:
    """Return an encoded order with the state for its audience."""
    if _STATE in bytes(encoded):
        return encoded
    order = msgspec.json.decode(encoded, type=PlacedOrder)
    if order.user is None:
        state = packer_state_of(order)
    elif may_be_staff and order.access_key is None:
        state = state_of(order)
    else:
        state = customer_state_of(order)
    return msgspec.Raw(msgspec.json.encode(replace(order, state=state)))


def _add_to_page(encoded: msgspec.Raw) -> msgspec.Raw | OrdersPage:
    listed = msgspec.json.decode(encoded, type=Page).orders
    if all(_STATE in bytes(order) for order in listed):
        return encoded
    page = msgspec.json.decode(encoded, type=OrdersPage)
    orders = page_by_size(map(_with_customer_state, page.orders))
    is_cut = len(orders) < len(page.orders)
    return replace(
        page, orders=tuple(orders), next=orders[-1].id if is_cut else page.next
    )


def _with_customer_state(order: Order) -> Order:
    return replace(order, state=customer_state_of(order))
