"""Checks that an exchange or an addition suits the shipping method that will carry it.

Pricing cannot do that: it exempts a method whose price staff have set from the rules
about classes, and it does not know the other goods in an addition's parcel.
"""

from collections import Counter
from typing import Final, NamedTuple

from cartnet.base.errors import ApiError
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.tables import Tables
from cartnet.shop.api.call import BoundCall
from cartnet.shop.api.sender import send
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.copies import find_additions
from cartnet.shop.orders.responses import to_response
from cartnet.shop.pricing.results import Quote
from cartnet.shop.pricing.shipping_rules import can_carry, fits_classes, surcharge_for
from cartnet.shop.staff_orders.calls import StaffOrderArgs
from cartnet.shop.swaps.shipping import find_method, get_items

_DECLINING_CODES: Final = ("bad_request", "conflict", "not_found", "too_large")


class Parcel(NamedTuple):
    """The parcel of an exchange or an addition. Units are counted by item.

    :ivar method: The id of its shipping method, or None if pricing is to choose one.
    :ivar units: Its contents, including the new order's.
    :ivar paid_units: The units whose surcharges the buyer does not owe again.
    """

    method: str | None
    units: Counter[str]
    paid_units: Counter[str]


def find_parcel(tables: Tables, args: StaffOrderArgs) -> Parcel:
    """Return the parcel of a new exchange or addition."""
    method = args.shipping_method
    new = Counter({line.item: line.quantity for line in args.lines})
    if args.ships_with is None:
        returned = Counter({line.item: line.quantity for line in args.returned})
        return Parcel(method, new, returned)
    original = orders.by_id(tables, args.ships_with)
    assert original is not None, "the caller has checked the original"
    rows = original, *find_additions(tables, original)
    partners = [to_response(tables, row) for row in rows]
    earlier: Counter[str] = Counter()
    for each in partners:
        earlier.update({line.item: units for line, units in each.unrefunded_units()})
    # As in the file for labels, the first order that has a method decides.
    methods = (each.shipping_method.id for each in partners if each.shipping_method)
    return Parcel(next(methods, method), earlier + new, earlier)


async def find_default_method(
    inventory: Client, pricing: BoundCall[Quote], deadline: float
) -> str | None:
    """Return the id of the method that pricing chooses for an order, if any."""
    try:
        quote = await send(inventory.call, pricing, resend=True, deadline=deadline)
    except ApiError as error:
        if error.code in _DECLINING_CODES:
            return None  # The order itself is refused for the same reason.
        raise
    return quote.shipping_method


async def find_refusal(
    inventory: Client, args: StaffOrderArgs, parcel: Parcel, deadline: float
) -> ApiError | None:
    """Return the error if the method cannot carry the parcel, or costs more for it.

    Today's methods and items count. A method or an item that is gone has no rules.
    """
    if parcel.method is None:
        return None
    if (method := await find_method(inventory, parcel.method, deadline)) is None:
        return None
    items = await get_items(
        inventory, tuple(parcel.units | parcel.paid_units), deadline
    )
    ordered = {line.item for line in args.lines}
    if not any(item.requires_shipping for item in items if item.id in ordered):
        return None
    goods, paid = (
        [(item, units[item.id]) for item in items if units[item.id]]
        for units in (parcel.units, parcel.paid_units)
    )
    # Pricing refuses an order that is too heavy by itself, whatever staff accept.
    fits = can_carry if args.ships_with else fits_classes
    if not fits(method, goods):
        return ApiError(
            "conflict",
            f'The shipping method "{method.name}" cannot carry this parcel. To create'
            " the order anyway, send any_shipping.",
            {"reason": "not_shippable"},
        )
    extra = surcharge_for(method, goods) - surcharge_for(method, paid)
    if args.shipping_price is not None and extra > args.shipping_price:
        return ApiError(
            "conflict",
            f'The shipping method "{method.name}" has a surcharge for the new items.'
            " Charge it in shipping_price, or send any_shipping to waive it.",
            {"reason": "surcharge_differs", "surcharge": extra},
        )
    return None
