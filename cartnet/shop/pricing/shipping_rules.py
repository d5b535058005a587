"""Decides whether a shipping method can carry some goods, and what they cost extra.

Lines that need no shipping are ignored. ``web_console/js/lib/shipping_rules.js`` has
the same rules, for the notes below prices.
"""

from collections.abc import Sequence
from typing import Protocol

from cartnet.shop.settings.entries import ShippingMethod


class ShippedItem(Protocol):
    """The fields of an item that affect its shipping."""

    @property
    def id(self) -> str: ...

    @property
    def requires_shipping(self) -> int: ...

    @property
    def weight_grams(self) -> int | None: ...

    @property
    def shipping_class(self) -> str | None: ...

    @property
    def lead_days(self) -> int | None: ...


Lines = Sequence[tuple[ShippedItem, int]]
"""Pairs of item and quantity."""


def can_carry(method: ShippingMethod, lines: Lines) -> bool:
    """Return whether a method accepts the goods' weight and their classes."""
    return fits_weight(method, lines) and fits_classes(method, lines)


def fits_weight(method: ShippingMethod, lines: Lines) -> bool:
    """Return whether the goods are within a method's weight limit."""
    limit = method.max_weight_grams
    return limit is None or limit >= sum(
        [
            (item.weight_grams or 0) * quantity
            for item, quantity in lines
            if item.requires_shipping
        ]
    )


def fits_classes(method: ShippingMethod, lines: Lines) -> bool:
    """Return whether the goods meet a method's rules about shipping classes."""
    only, required = method.only_classes, method.required_classes
    if not (only or required or method.excluded_classes):
        return True
    classes = {item.shipping_class for item, _ in lines if item.requires_shipping}
    return (
        (not only or classes.issubset(only))
        and not (required and classes.isdisjoint(required))
        and classes.isdisjoint(method.excluded_classes)
    )


def surcharge_for(method: ShippingMethod, lines: Lines) -> int:
    """Return the highest surcharge per order, plus all surcharges per unit."""
    per_order = per_unit = 0
    for surcharge in method.surcharges:
        for item, quantity in lines:
            if (
                item.requires_shipping
                and item.shipping_class == surcharge.shipping_class
            ):
                if surcharge.per_unit:
                    per_unit += surcharge.amount * quantity
                else:
                    per_order = max(per_order, surcharge.amount)
    return per_order + per_unit


def longest_lead_days(lines: Lines) -> int:
    """Return the working days until all the goods are made."""
    days = [item.lead_days or 0 for item, _ in lines if item.requires_shipping]
    return max(days, default=0)
