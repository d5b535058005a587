"""The one calculation of an order's total, shipping cost and tax.

A balancer uses it to price a cart, and the inventory group uses it to decide a
checkout, so the two agree. The order stores the result, and receipts show the stored
amounts.

The calculation runs in a state machine, so it uses only integers. Replicas on different
releases must get the same result for the same log entry.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple, Protocol

from cartnet.config.shop import parse_tax_rate

if TYPE_CHECKING:
    from collections.abc import Iterable

_HUNDRED_PER_CENT = 10_000


class PricedItem(Protocol):
    """The fields of an item that affect a quote."""

    @property
    def price(self) -> int:
        """The price of one unit in minor units, including tax."""

    @property
    def tax(self) -> str | None:
        """The item's tax percentage, such as ``8.10``, if it overrides the shop's."""


class PricingTerms(Protocol):
    """The shop's settings that affect a quote."""

    @property
    def shipping(self) -> int | None:
        """The shipping cost of an order, or None if none is configured."""

    @property
    def shipping_free_from(self) -> int | None:
        """The subtotal from which shipping is free, or None."""

    @property
    def tax(self) -> int | None:
        """The default tax rate in hundredths of a per cent, or None."""


class Quote(NamedTuple):
    """The amounts of a cart or an order, in minor units.

    :ivar total: The amount to pay, including shipping and tax.
    :ivar shipping: The shipping cost; None if the shop configures none.
    :ivar tax: The tax included in ``total``; None if no tax rate applies.
    """

    total: int
    shipping: int | None
    tax: int | None


def quote(lines: Iterable[tuple[PricedItem, int]], terms: PricingTerms) -> Quote:
    """Calculate the amounts for pairs of item and quantity.

    Shipping is taxed at the default rate. Tax is rounded once for each rate.
    """
    subtotal = 0
    gross_by_rate: dict[int, int] = {}
    for item, quantity in lines:
        amount = quantity * item.price
        subtotal += amount
        rate = terms.tax if item.tax is None else parse_tax_rate(item.tax)
        if rate is not None:
            gross_by_rate[rate] = gross_by_rate.get(rate, 0) + amount
    shipping = _shipping_cost(subtotal, terms)
    if terms.tax is not None:
        gross_by_rate[terms.tax] = gross_by_rate.get(terms.tax, 0) + (shipping or 0)
    taxes = [_included_tax(gross, rate) for rate, gross in gross_by_rate.items()]
    return Quote(subtotal + (shipping or 0), shipping, sum(taxes) if taxes else None)


def _shipping_cost(subtotal: int, terms: PricingTerms) -> int | None:
    free_from = terms.shipping_free_from
    if terms.shipping is None or free_from is None or subtotal < free_from:
        return terms.shipping
    return 0


def _included_tax(gross: int, rate: int) -> int:
    """Return the tax contained in a gross amount, rounded to the nearest minor unit."""
    divisor = _HUNDRED_PER_CENT + rate
    return (gross * rate + divisor // 2) // divisor
