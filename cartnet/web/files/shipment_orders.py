"""Finds the orders of a file of shipments, and decides which of them may be shipped."""

from collections.abc import AsyncIterator, Collection, Iterable, Sequence
from typing import Any, Final

from cartnet.base.errors import ApiError
from cartnet.base.limits import INTEGER_MAX
from cartnet.shop.orders.calls import FIND_ORDERS, GET_ORDER
from cartnet.shop.orders.holds.kinds import holds_of
from cartnet.shop.orders.references import parse_order_number
from cartnet.shop.orders.results import Order, ShippingHold
from cartnet.shop.orders.tables import PREORDER_HOLDER
from cartnet.web.files.shop_client import ShopClient

_NUMBERS_PER_SEARCH: Final = 100

_REASONS: Final = {
    "pending": "The order is pending.",
    "unpaid": "The order is unpaid.",
    "cancelled": "The order is cancelled.",
    "holder": "The order was put on hold by {holders}.",
    "preorder": "The order was put on hold by {holders}.",
    "refunding": "Stripe is refunding the order.",
    "returned": "The order has been returned.",
    "disputed": "The payment is disputed.",
    "test_payment": "The payment was only a test.",
    "refunded": "The order has been refunded.",
    "exchange": "It is an exchange for items that have been refunded.",
    "withdrawal": "The customer has withdrawn from the purchase.",
    "restored": "The order may have been shipped before the shop was restored.",
    "original_disputed": "It is an exchange for an order whose payment is disputed.",
}
"""The sentence for each kind of hold that excludes an order. Others are only named."""


async def search(shop: ShopClient, **filters: Any) -> AsyncIterator[Sequence[Order]]:
    """Yield each page of the orders that match the filters of ``find_orders``."""
    while True:
        page = await shop.send(FIND_ORDERS(**filters))
        yield page.orders
        if page.next is None:
            return
        filters["before"] = page.next


async def newest_shipped(shop: ShopClient, count: int) -> list[Order]:
    """Return the newest shipped orders, from the shards that respond."""
    orders: list[Order] = []
    async for page in search(shop, delivery="shipped", partial=True):
        orders += page
        if len(orders) >= count:
            break
    return orders[:count]


def parse_name(text: str) -> int | str:
    """Return the order number in a text such as ``#12``, or else the text itself."""
    number = parse_order_number(text)
    return number if number and number <= INTEGER_MAX else text


async def look_up(
    shop: ShopClient, names: Collection[int | str]
) -> dict[int | str, Order]:
    """Return the orders that have the given numbers or ids."""
    found: dict[int | str, Order] = {}
    numbers = tuple(name for name in names if isinstance(name, int))
    for start in range(0, len(numbers), _NUMBERS_PER_SEARCH):
        some = numbers[start : start + _NUMBERS_PER_SEARCH]
        async for page in search(shop, numbers=some):
            found |= {order.number: order for order in page if order.number}
    for at, order_id in enumerate((n for n in names if isinstance(n, str)), 1):
        if at % _NUMBERS_PER_SEARCH == 0:
            await shop.pause(0)  # An invalid id is refused without a reactor turn.
        try:
            found[order_id] = await shop.send(GET_ORDER(order=order_id))
        except ApiError as error:
            if error.code not in ("bad_request", "not_found"):
                raise
    return found


def list_holders(holders: Iterable[str]) -> str:
    """Return the words that follow "put on hold by"."""
    return ", ".join(
        each.replace(PREORDER_HOLDER, "the pre-order of ", 1) for each in holders
    )


def reason_not_to_ship(order: Order, *, skip_warnings: bool = False) -> str | None:
    """Return a sentence that says why an order must not get a parcel, if that is so.

    :param skip_warnings: Whether holds of the level ``warning`` count too.
    """
    if hold := find_excluding_hold(order, skip_warnings=skip_warnings):
        kind = "returned" if order.is_returned else hold.kind
        if kind not in _REASONS:
            return f"The order is on hold ({kind})."
        return _REASONS[kind].format(holders=list_holders(order.held_by))
    if order.test:  # It has no hold, so that staff and apps can try shipping it.
        return "It is a test order."
    if not order.unrefunded_units():  # A shipped order has no holds.
        return _REASONS["refunded"]
    if order.shipping_method and order.shipping_method.pickup:
        return "The customer collects the order."
    return None


def find_excluding_hold(order: Order, *, skip_warnings: bool) -> ShippingHold | None:
    """Return the most severe of the holds that keep an order out of the files."""
    return next((e for e in holds_of(order) if _excludes(e, skip_warnings)), None)


def _excludes(hold: ShippingHold, skip_warnings: bool) -> bool:
    if hold.level != "warning":
        return True
    if hold.kind == "ships_with":  # It says how to ship the order, and not whether.
        return False
    # Anyone can send an unverified statement, so it must not keep an order back.
    return skip_warnings and (hold.kind != "withdrawal" or hold.verified)
