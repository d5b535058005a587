"""Takes a returning customer's details for a draft from her earlier orders."""

from collections.abc import Iterable, Sequence
from typing import Any, Final

from cartnet.shop.orders.results import Order
from cartnet.shop.overview.sold import is_sale
from cartnet.shop.staff_orders.results import AddressSet

ADDRESS_SETS_MAX: Final = 6
"""The most earlier addresses that a draft offers."""


def trust_in(order: Order) -> int:
    """Rank how likely an order's details are the customer's own, from 0 to 2.

    Anybody can order under another's email address, but is unlikely to pay. So a paid
    or shipped order ranks highest, and a cancelled one lowest.
    """
    if order.has_left or is_sale(order):
        return 2
    return 0 if order.stage == "cancelled" else 1


def list_address_sets(orders: Sequence[Order]) -> tuple[AddressSet, ...]:
    """Return the distinct addresses of the most trusted orders, latest first.

    A handover or a pickup may have only a billing address. Those come last, because no
    parcel is known to have gone there.
    """
    trusted = _most_trusted(orders)
    sets = [
        AddressSet(each.address, each.billing_address, each.vat_id)
        for each in trusted
        if each.address
    ]
    sets += [
        AddressSet(each.billing_address, None, each.vat_id)
        for each in trusted
        if each.billing_address and not each.address
    ]
    return tuple(dict.fromkeys(sets))[:ADDRESS_SETS_MAX]


def draft_customer(orders: Sequence[Order], email: str | None) -> dict[str, Any]:
    """Return the arguments of ``create_order`` that name the buyer of some orders.

    :param orders: Her orders, latest first.
    :param email: Her email address, unless it is to be taken from the orders.
    """
    trusted = _most_trusted(orders)
    contacts = [order.contact for order in trusted if order.contact]
    sets = list_address_sets(orders)
    chosen = sets[0] if sets else AddressSet(vat_id=_first(o.vat_id for o in trusted))
    # After a sale at a stall, only an unpaid order may have her name.
    named = [*contacts, *[o.contact for o in orders if o.contact and trust_in(o)]]
    contact = {
        "name": chosen.address.name
        if chosen.address
        else _first(c.name for c in named),
        "email": email or _first(each.email for each in contacts),
        "phone": _first(each.phone for each in contacts),
    }
    arguments = {
        "contact": {name: text for name, text in contact.items() if text},
        "address": chosen.address,
        "billing_address": chosen.billing_address,
        "vat_id": chosen.vat_id,
    }
    return {name: value for name, value in arguments.items() if value}


def _most_trusted(orders: Sequence[Order]) -> list[Order]:
    trust = max(map(trust_in, orders), default=0)
    return [order for order in orders if trust_in(order) == trust]


def _first(texts: Iterable[str | None]) -> str | None:
    return next(filter(None, texts), None)
