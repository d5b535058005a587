"""Calculates a refund and its tax from the prices that the customer paid.

To avoid rounding errors, each refund is the difference between two rounded running
totals: all of the order's refunds including this one, and all its earlier refunds. The
refunds of a whole order therefore add up to exactly its total and its tax, however the
order is divided.
"""

from __future__ import annotations

from collections import Counter
from operator import sub
from typing import TYPE_CHECKING, NamedTuple

from msgspec.structs import replace

from cartnet.base.arithmetic import divide, spread
from cartnet.shop.pricing.results import Breakdown, Charge, Tax
from cartnet.shop.refunds.results import Credit, RefundedLine

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence

    from cartnet.shop.orders.tables import OrderRow


class SoldLine(NamedTuple):
    quantity: int
    charge: Charge


class Refundable:
    """The parts of an order that have not been refunded yet.

    :ivar units: The units of each item that have not been refunded.
    :ivar shipping: The shipping cost, with tax, that has not been refunded.
    :ivar amount: The money that has not been refunded.
    """

    def __init__(
        self, order: OrderRow, breakdown: Breakdown | None, earlier: Sequence[Credit]
    ) -> None:
        assert order.total is not None, "the order is placed"
        if breakdown is None:
            charges = [Charge((ln.price or 0) * ln.quantity) for ln in order.lines]
            breakdown = Breakdown(tuple(charges), (Charge(order.shipping or 0),))
        self._total, self._tax, self._breakdown = order.total, order.tax, breakdown
        self._earlier = earlier
        self._lines = {
            line.item: SoldLine(line.quantity, charge)
            for line, charge in zip(order.lines, breakdown.lines, strict=True)
        }
        self.units = {item: line.quantity for item, line in self._lines.items()}
        for line in [line for credit in earlier for line in credit.lines]:
            self.units[line.item] -= line.quantity
        left = [charge.amount for charge in breakdown.shipping]
        for credit in earlier:
            left = list(map(sub, left, spread(credit.shipping, left)))
        self._shipping_left, self.shipping = left, sum(left)
        self.amount = order.total - sum([credit.amount for credit in earlier])

    def everything(self) -> Credit:
        """Calculate a refund of everything in the order that is not yet refunded."""
        units = {item: count for item, count in self.units.items() if count}
        return self.credit(units, self.shipping, self.amount)

    def credit(self, units: Mapping[str, int], shipping: int, extra: int) -> Credit:
        """Calculate a refund. Its amount is capped at the money that is left.

        :param units: The units of each item to refund; at most those in :attr:`units`.
        :param shipping: The shipping cost to refund; at most :attr:`shipping`.
        :param extra: An amount to refund on top of the lines and the shipping.
        """
        lines = tuple([self._line(item, count) for item, count in units.items()])
        wanted: Counter[str | None] = Counter()
        for line in lines:
            wanted[self._lines[line.item].charge.rate] += line.amount
        shares = spread(shipping, self._shipping_left)
        for part, share in zip(self._breakdown.shipping, shares, strict=True):
            wanted[part.rate] += share
        amount = min(wanted.total() + extra, self.amount)

        # At each tax rate, refund no more than is still unrefunded at that rate. Spread
        # any excess, and ``extra``, over the rates that have money left.
        left = self._left_by_rate()
        gross = {rate: min(wanted[rate], left[rate]) for rate in left}
        room = [left[rate] - gross[rate] for rate in left]
        for rate, share in zip(
            left, spread(amount - sum(gross.values()), room), strict=True
        ):
            gross[rate] += share
        taxes = tuple(
            [
                _tax_share(sold, left[sold.rate], gross[sold.rate])
                for sold in self._breakdown.taxes
                if gross[sold.rate]
            ]
        )
        return Credit(amount, lines, shipping, self._total_tax(amount, taxes), taxes)

    def _line(self, item: str, count: int) -> RefundedLine:
        sold, charge = self._lines[item]
        before = sold - self.units[item]
        return RefundedLine(item, count, _share(charge.amount, before, count, sold))

    def _left_by_rate(self) -> dict[str | None, int]:
        """Return the gross amount left at each tax rate. None stands for no tax."""
        left: dict[str | None, int] = {
            sold.rate: sold.net + sold.tax for sold in self._breakdown.taxes
        }
        for refunded in [each for credit in self._earlier for each in credit.taxes]:
            left[refunded.rate] -= refunded.net + refunded.tax
        return {**left, None: self.amount - sum(left.values())}

    def _total_tax(self, amount: int, taxes: Sequence[Tax]) -> int | None:
        if self._tax is None:
            return None
        if self._breakdown.taxes:
            return sum([each.tax for each in taxes])
        # An order from before format version 7 has a tax amount, but no rates.
        return _share(self._tax, self._total - self.amount, amount, self._total)


def split_credit(credit: Credit, amount: int) -> tuple[Credit, Credit]:
    """Split a calculated refund into two parts.

    The first is ``amount``, with its share of the tax. The second has the remaining
    money, and keeps all the refunded lines and the shipping.
    """
    grosses = [each.net + each.tax for each in credit.taxes]
    shares = spread(amount, [*grosses, credit.amount - sum(grosses)])
    taken = list(map(_tax_share, credit.taxes, grosses, shares))
    kept = [
        Tax(whole.rate, whole.net - part.net, whole.tax - part.tax)
        for whole, part in zip(credit.taxes, taken, strict=True)
    ]
    tax = None if credit.tax is None else sum([each.tax for each in taken])
    rest = replace(
        credit,
        amount=credit.amount - amount,
        tax=None if credit.tax is None else credit.tax - (tax or 0),
        taxes=tuple([each for each in kept if each.net or each.tax]),
    )
    return Credit(amount, (), 0, tax, tuple([t for t in taken if t.net or t.tax])), rest


def _tax_share(sold: Tax, left: int, gross: int) -> Tax:
    """Split a gross refund at one tax rate into its net amount and its tax.

    :param left: The gross amount at this rate that has not been refunded yet.
    """
    whole = sold.net + sold.tax
    tax = _share(sold.tax, whole - left, gross, whole)
    return Tax(sold.rate, gross - tax, tax)


def _share(amount: int, before: int, count: int, whole: int) -> int:
    """Return the share of ``amount`` that falls on ``count`` out of ``whole`` units.

    ``before`` is the number of units whose shares have been taken already. The shares
    of all units add up to exactly ``amount``.
    """
    if count == 0:
        return 0
    return divide(amount * (before + count), whole) - divide(amount * before, whole)
