"""Checks that the items after a swap suit the order's shipping, which never changes."""

from collections import Counter
from collections.abc import Sequence

from cartnet.base.errors import ApiError
from cartnet.base.limits import ITEM_IDS_MAX
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.catalogue.calls import GET_ITEMS
from cartnet.shop.catalogue.results import Item
from cartnet.shop.orders.results import Order
from cartnet.shop.pricing.shipping_rules import can_carry, surcharge_for
from cartnet.shop.settings.calls import GET_SETTINGS
from cartnet.shop.settings.entries import ShippingMethod
from cartnet.shop.swaps.commands import RequestedSwap


async def find_refusal(
    inventory: Client, order: Order, swaps: Sequence[RequestedSwap], deadline: float
) -> ApiError | None:
    """Return the error if the order's method cannot carry the result, or costs more.

    Today's methods and items count. A method or an item that is gone has no rules.
    """
    if order.shipping_method is None:
        return None
    before = Counter({line.item: line.quantity for line in order.lines})
    after = before.copy()
    for swap in swaps:
        after.update({swap.item: -swap.quantity, swap.to: swap.quantity})
    if min(after.values()) < 0:
        return None  # The shard refuses to swap units that the order does not have.
    method = await find_method(inventory, order.shipping_method.id, deadline)
    if method is None:
        return None
    items = await get_items(inventory, tuple(after), deadline)
    old, new = (
        [(item, units[item.id]) for item in items if units[item.id]]
        for units in (before, after)
    )
    added = [(item, units) for item, units in new if units > before[item.id]]
    # If the order did not suit its method before, only the new items are judged.
    if not can_carry(method, new if can_carry(method, old) else added):
        return ApiError(
            "conflict",
            f'The shipping method "{method.name}" cannot carry the new items. To swap'
            " them anyway, send any_shipping.",
            {"reason": "not_shippable"},
        )
    if (extra := surcharge_for(method, new) - surcharge_for(method, old)) > 0:
        return ApiError(
            "conflict",
            f'The shipping method "{method.name}" costs more for the new items. To swap'
            " them without charging that, send any_shipping.",
            {"reason": "surcharge_differs", "surcharge": extra},
        )
    return None


async def find_method(
    inventory: Client, method_id: str, deadline: float
) -> ShippingMethod | None:
    """Return a shipping method as it is saved now, or None if it is gone."""
    saved = await send(inventory.call, GET_SETTINGS(), resend=True, deadline=deadline)
    return next((each for each in saved.shipping_methods if each.id == method_id), None)


async def get_items(
    inventory: Client, ids: tuple[str, ...], deadline: float
) -> list[Item]:
    """Return those of the items that are in the catalogue, including hidden ones."""
    items: list[Item] = []
    for start in range(0, len(ids), ITEM_IDS_MAX):
        lookup = GET_ITEMS(ids=ids[start : start + ITEM_IDS_MAX], all=True)
        found = await send(inventory.call, lookup, resend=True, deadline=deadline)
        items += found.items
    return items
