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
        Amounts that staff gave to single lines stay on those lines.
        """
        kept = {item: values[item] for item in self.values if item in values}
        if kept == self.values:
            return dict(self.shares)
        whole, amount = sum(kept.values()), sum(self.shares.values())
        if self.percent is not None:
            return _spread(percent_of(whole, self.percent), kept)
        if self._is_in_proportion():
            return _spread(min(amount, whole), kept)
        return {item: min(self.shares[item], value) for item, value in kept.items()}

    def _is_in_proportion(self) -> bool:
        """Return whether the discount is split over the lines by their prices."""
        even = _spread(sum(self.shares.values()), self.values)
        return all(abs(even[item] - self.shares[item]) <= 1 for item in even)


def find_discount(original: Order, percent: str | None) -> CarriedDiscount:
    """Return an order's discount. It is fixed unless a percentage explains it exactly.

    :param percent: The percentage that it may be, if there is any.
    """
    values = {line.item: (line.price or 0) * line.quantity for line in original.lines}
    shares = {line.item: line.discount for line in original.lines}
    discounted = [item for item, share in shares.items() if share]
    if percent is not None and discounted:
        # A cheap line may have got no share, although the percentage applied to it.
        for items in values, discounted:
            own = _select(values, items)
            expected = _spread(percent_of(sum(own.values()), percent), own)
            if dict.fromkeys(shares, 0) | expected == shares:
                return CarriedDiscount(own, expected, percent)
    return CarriedDiscount(_select(values, discounted), _select(shares, discounted))


def _select(amounts: Mapping[str, int], items: Iterable[str]) -> dict[str, int]:
    return {item: amounts[item] for item in items}


def _spread(amount: int, values: Mapping[str, int]) -> dict[str, int]:
    return dict(zip(values, spread(amount, [*values.values()]), strict=True))
