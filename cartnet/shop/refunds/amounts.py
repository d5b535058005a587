"""Calculates a refund and its tax from the prices that the customer paid.

To avoid rounding errors, each refund is the difference between two rounded running
totals: all of the order's refunds including this one, and all its earlier refunds. The
refunds of a whole order therefore add up to exactly its total and its tax, however the
order is divided.

A return fee is a part of the price that the shop keeps, at the tax rates of the
returned goods. Later refunds leave it alone, unless an extra amount exceeds all the
other money.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from operator import sub
from typing import NamedTuple

from msgspec.structs import replace

from cartnet.base.arithmetic import divide, spread
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.results import Breakdown, Charge, Tax
from cartnet.shop.refunds.results import Credit, RefundedLine


class SoldLine(NamedTuple):
    quantity: int
    charge: Charge


class Refundable:
    """The parts of an order that have not been refunded yet.

    :ivar units: The units of each item that have not been refunded.
    :ivar shipping: The shipping cost, with tax, that has not been refunded.
    :ivar amount: The money that has not been refunded, including return fees.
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
        self._fees: Counter[str | None] = Counter()
        for credit in earlier:
            shares = spread(credit.shipping, left)
            self._fees += _split(credit.fee, self._by_rate(credit.lines, shares))
            left = list(map(sub, left, shares, strict=False))
        self._shipping_left, self.shipping = left, sum(left)
        self.amount = order.total - sum([credit.amount for credit in earlier])

    def everything(self, fees: int = 0) -> Credit:
        """Calculate a refund of all that is left of the order, except return fees.

        :param fees: The part of the return fees to refund too.
        """
        units = {item: count for item, count in self.units.items() if count}
        rest = self.amount - self._fees.total()
        extra = max(0, rest - self.credit(units, self.shipping, 0).amount)
        return self.credit(units, self.shipping, extra + fees)

    def credit(
        self, units: Mapping[str, int], shipping: int, extra: int, fee: int = 0
    ) -> Credit:
        """Calculate a refund. Its amount is capped at the money that is left.

        :param units: The units of each item to refund; at most those in :attr:`units`.
        :param shipping: The shipping cost to refund; at most :attr:`shipping`.
        :param extra: An amount to refund on top of the lines and the shipping.
        :param fee: An amount to keep; less than the refund for lines and shipping.
        """
        lines = tuple([self._line(item, count) for item, count in units.items()])
        wanted = self._by_rate(lines, spread(shipping, self._shipping_left))
        fees = _split(fee, wanted)
        wanted.subtract(fees)
        fees.update(self._fees)

        left = self._left_by_rate()
        free = left.copy()
        free.subtract(_take(min(fees.total(), self.amount), fees, left))
        amount = min(min(wanted.total(), free.total()) + extra, self.amount)
        if amount <= free.total():
            gross = _take(amount, wanted, free)
        else:
            gross = _take(amount, free, left)
        taxes = tuple(
            [
                _tax_share(sold, left[sold.rate], gross[sold.rate])
                for sold in self._breakdown.taxes
                if gross[sold.rate]
            ]
        )
        tax = self._total_tax(amount, taxes)
        return Credit(amount, lines, shipping, tax, taxes, fee)

    def _by_rate(
        self, lines: Sequence[RefundedLine], shipping: Sequence[int]
    ) -> Counter[str | None]:
        """Add up refunded lines, and shares of the shipping charges, by tax rate."""
        amounts: Counter[str | None] = Counter()
        for line in lines:
            amounts[self._lines[line.item].charge.rate] += line.amount
        for part, share in zip(self._breakdown.shipping, shipping, strict=True):
            amounts[part.rate] += share
        return amounts

    def _line(self, item: str, count: int) -> RefundedLine:
        sold, charge = self._lines[item]
        before = sold - self.units[item]
        return RefundedLine(item, count, _share(charge.amount, before, count, sold))

    def _left_by_rate(self) -> Counter[str | None]:
        """Return the gross amount left at each tax rate. None stands for no tax."""
        left: dict[str | None, int] = {
            sold.rate: sold.net + sold.tax for sold in self._breakdown.taxes
        }
        for refunded in [each for credit in self._earlier for each in credit.taxes]:
            left[refunded.rate] -= refunded.net + refunded.tax
        return Counter({**left, None: self.amount - sum(left.values())})

    def _total_tax(self, amount: int, taxes: Sequence[Tax]) -> int | None:
        if self._tax is None:
            return None
        if self._breakdown.taxes:
            return sum([each.tax for each in taxes])
        # An order from before format version 7 has a tax amount, but no rates.
        return _share(self._tax, self._total - self.amount, amount, self._total)


def _split(amount: int, weights: Mapping[str | None, int]) -> Counter[str | None]:
    """Split an amount among tax rates, in proportion to their weights."""
    shares = spread(amount, list(weights.values()))
    return Counter(dict(zip(weights, shares, strict=True)))


def _take(
    amount: int, wanted: Counter[str | None], left: Counter[str | None]
) -> Counter[str | None]:
    """Take an amount out of the money that is left at each tax rate.

    Each rate gives what is ``wanted`` of it, as far as it can. The rest of the amount
    is spread over the rates that still have money.
    """
    taken = Counter({rate: min(wanted[rate], left[rate]) for rate in left})
    room = {rate: left[rate] - taken[rate] for rate in left}
    taken.update(_split(amount - taken.total(), room))
    return taken


def split_credit(credit: Credit, amount: int) -> tuple[Credit, Credit]:
    """Split a calculated refund into two parts.

    The first is ``amount``, with its share of the tax. The second has the remaining
    money, and keeps all the refunded lines, the shipping and the return fee.
    """
    grosses = [each.net + each.tax for each in credit.taxes]
    shares = spread(amount, [*grosses, credit.amount - sum(grosses)])
    taken = list(map(_tax_share, credit.taxes, grosses, shares, strict=False))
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
