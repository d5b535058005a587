"""Carries an order's discount over to a copy, whose lines may differ."""

from collections.abc import Iterable, Mapping
from typing import NamedTuple

from cartnet.base.arithmetic import percent_of, spread
from cartnet.shop.orders.results import Order


class CarriedDiscount(NamedTuple):
    """The discount of an original.

    :ivar values: The price of each line that it applied to, by item.
    :ivar shares: Its share of each of those lines.
    :ivar percent: The percentage, or None for a fixed amount.
    """

    values: Mapping[str, int]
    shares: Mapping[str, int]
    percent: str | None = None

    def share_out(self, values: Mapping[str, int]) -> dict[str, int]:
        """Return the discount on each of a copy's lines, given their prices by item.

        A percentage follows the lines. A fixed amount stays the same, but never exceeds
        their price. Neither applies to an item that the original's discount did not.
        """
        kept = {item: values[item] for item in self.values if item in values}
        if kept == self.values:
            return dict(self.shares)
        whole = sum(kept.values())
        if self.percent is None:
            return _spread(min(sum(self.shares.values()), whole), kept)
        return _spread(percent_of(whole, self.percent), kept)


def find_discount(original: Order, code_percent: str | None) -> CarriedDiscount:
    """Return an order's discount. It is fixed unless a percentage explains it exactly.

    :param code_percent: The percentage that the order's code has today, if any.
    """
    values = {line.item: (line.price or 0) * line.quantity for line in original.lines}
    shares = {line.item: line.discount for line in original.lines}
    discounted = [item for item, share in shares.items() if share]
    own_percent = (
        original.staff_entry.discount_percent if original.staff_entry else None
    )
    for percent in filter(None, (own_percent, code_percent)):
        # A cheap line may have got no share, although the percentage applied to it.
        for items in values, discounted:
            own = _select(values, items)
            expected = _spread(percent_of(sum(own.values()), percent), own)
            if discounted and dict.fromkeys(shares, 0) | expected == shares:
                return CarriedDiscount(own, expected, percent)
    return CarriedDiscount(_select(values, discounted), _select(shares, discounted))


def _select(amounts: Mapping[str, int], items: Iterable[str]) -> dict[str, int]:
    return {item: amounts[item] for item in items}


def _spread(amount: int, values: Mapping[str, int]) -> dict[str, int]:
    return dict(zip(values, spread(amount, [*values.values()]), strict=True))
