"""A model of stock, refunds and the uses of codes. It shares no code with the shop.

A method that can fail returns every reason for which the shop may refuse the call, and
changes nothing unless that set is empty.
"""

from collections import Counter
from dataclasses import dataclass, field
from fractions import Fraction
from typing import NamedTuple

from cartnet.verification.price_model import Amounts, price_order, round_half_up

SWAPS_MAX = ADDITIONS_MAX = 5


def share(amount, before, part, whole):
    """Return a part's share of an amount: the difference of two rounded totals."""
    up_to = round_half_up(Fraction(amount * (before + part), whole))
    return up_to - round_half_up(Fraction(amount * before, whole))


class Line(NamedTuple):
    """:ivar paid: The line's amount after its discount, and with tax."""

    quantity: int
    price: int
    discount: int
    paid: int
    rate: Fraction

    def split(self, units):
        """Return the part that some units take with them, and the rest."""
        added_tax = self.paid - (self.price * self.quantity - self.discount)
        discount = share(self.discount, 0, units, self.quantity)
        paid = self.price * units - discount + share(added_tax, 0, units, self.quantity)
        part = self._replace(quantity=units, discount=discount, paid=paid)
        return part, self.plus(part, -1)

    def can_absorb(self, other):
        return (self.price, self.rate) == (other.price, other.rate)

    def plus(self, other, sign=1):
        return self._replace(
            quantity=self.quantity + sign * other.quantity,
            discount=self.discount + sign * other.discount,
            paid=self.paid + sign * other.paid,
        )


@dataclass(eq=False)
class Order:
    """An order. Its counters are by item.

    :ivar refunds: The net amount and the tax of each refund, by rate.
    :ivar discarded: The units that refunds or the cancellation have not restocked.
    :ivar back: The units that have come back, for whatever reason.
    :ivar returned: If it is an exchange, the units of the original that came back.
    """

    lines: dict[str, Line]
    amounts: Amounts
    code: str | None
    is_paid: bool = False
    is_shipped: bool = False
    is_cancelled: bool = False
    is_addition: bool = False
    has_refunded_shipping: bool = False
    swaps: int = 0
    refunds: list[dict[Fraction, tuple[int, int]]] = field(default_factory=list)
    refunded: Counter[str] = field(default_factory=Counter)
    discarded: Counter[str] = field(default_factory=Counter)
    back: Counter[str] = field(default_factory=Counter)
    returned: Counter[str] = field(default_factory=Counter)
    exchanges: list[Order] = field(default_factory=list)
    additions: list[Order] = field(default_factory=list)

    @property
    def units(self):
        return Counter({item: line.quantity for item, line in self.lines.items()})

    @property
    def unrefunded(self):
        return self.units - self.refunded

    @property
    def with_customer(self):
        """The units that are neither refunded nor in a standing exchange."""
        standing = [each.returned for each in self.exchanges if each.unrefunded]
        return self.unrefunded - sum(standing, Counter())

    def take_back(self, units):
        """Take back units, and return those that had not come back before."""
        at_home = self.units - self.back
        owed = self.with_customer - at_home
        self.back += (arriving := (units - owed) & at_home)
        return arriving

    @property
    def shipping(self):
        """The shipping cost with its tax, by rate."""
        left = Counter({rate: sum(parts) for rate, parts in self.amounts.taxes.items()})
        for line in self.lines.values():
            left[line.rate] -= line.paid
        return +left


class Model:
    """The catalogue, with its stock, and all orders.

    :ivar seen: Counts the rare situations that have occurred.
    """

    def __init__(self, items, codes):
        self.settings, self.codes = {}, codes
        self.items = {each["id"]: dict(each) for each in items}
        self.stock = Counter({each["id"]: each["stock"] for each in items})
        self.orders, self.seen = [], Counter()

    def uses(self, code):
        """Count the orders with a code, unless all units are refunded and back."""
        using = [order for order in self.orders if order.code == code]
        return sum(bool(order.unrefunded or order.discarded) for order in using)

    def draft(self, units, code=None, *, price=None, **choice):
        """Return a new order at today's prices, or with one ``price`` for all units."""
        items = [self.items[item] for item in units]
        if price is not None:
            items = [each | {"price": price} for each in items]
        wanted = list(zip(items, units.values(), strict=True))
        choice = {"country": "DE", "shipping_method": "parcel", **choice}
        amounts = price_order(wanted, self.settings, choice, self.codes.get(code))
        lines = {
            item["id"]: Line(quantity, item["price"], discount, paid, rate)
            for (item, quantity), (paid, rate, discount) in zip(
                wanted, amounts.lines, strict=True
            )
        }
        return Order(lines, amounts, code)

    def place(self, order):
        if reasons := self._shortage(order.units):
            return reasons
        self.stock.subtract(order.units)
        self.orders.append(order)
        return set()

    def add(self, original, addition):
        standing = [each for each in original.additions if not each.is_cancelled]
        reasons = _true(
            shipped=original.is_shipped,
            cancelled=original.is_cancelled,
            is_addition=original.is_addition,
            too_large=len(standing) >= ADDITIONS_MAX,
        )
        if not (reasons := reasons or self.place(addition)):
            addition.is_addition = True
            original.additions.append(addition)
        return reasons

    def exchange(self, original, returned, free_order, *, restock):
        if not (reasons := self.place(free_order)):
            self._take_back(original, returned, restock=restock)
            free_order.returned = returned
            original.exchanges.append(free_order)
        return reasons

    def swap(self, order, swaps, *, any_price):
        """:param swaps: Triples of the old item, a quantity and the new item."""
        reasons = _true(
            cancelled=order.is_cancelled,
            shipped=order.is_shipped,
            has_refunds=order.refunds,
            too_large=order.swaps >= SWAPS_MAX,
        )
        lines, taken, given, seen = dict(order.lines), Counter(), Counter(), Counter()
        for item, units, to in swaps:
            old, new = self.items[item], self.items[to]
            part, lines[item] = lines[item].split(units)
            reasons |= _true(
                tax_differs=old["tax_class"] != new["tax_class"],
                price_differs=old["price"] != new["price"] and not any_price,
                line_exists=to in lines and not lines[to].can_absorb(part),
            )
            seen.update(_true(split=lines[item].quantity, merge=to in lines))
            lines[to] = lines[to].plus(part) if to in lines else part
            taken[to] += units
            given[item] += units
        if not (reasons := reasons | self._shortage(taken)):
            order.lines = {item: line for item, line in lines.items() if line.quantity}
            order.swaps += 1
            self.stock.subtract(taken)
            self.stock.update(given)
            self.seen += seen
        return reasons

    def refund(self, order, units, *, shipping, restock):
        gross = order.shipping if shipping else Counter()
        for item, count in units.items():
            line, before = order.lines[item], order.refunded[item]
            gross[line.rate] += share(line.paid, before, count, line.quantity)
        taxes = {}
        for rate, amount in (+gross).items():
            net, tax = order.amounts.taxes[rate]
            before = sum(sum(each.get(rate, ())) for each in order.refunds)
            refunded_tax = share(tax, before, amount, net + tax)
            taxes[rate] = amount - refunded_tax, refunded_tax
        if taxes and order.is_paid:
            order.refunds.append(taxes)
            self.seen.update(_true(refund_after_swap=order.swaps))
        order.discarded += self._take_back(order, units, restock=restock)
        order.refunded += units
        order.has_refunded_shipping |= shipping

    def cancel(self, order, *, restock):
        shipping = not order.has_refunded_shipping
        self.refund(order, order.unrefunded, shipping=shipping, restock=restock)
        order.is_cancelled = True

    def _take_back(self, order, units, *, restock):
        """Take back units, and return those that are thrown away."""
        arriving = order.take_back(units)
        self.stock.update(arriving if restock else ())
        self.seen.update(_true(already_back=arriving != units))
        return Counter() if restock else arriving

    def _shortage(self, units):
        return _true(out_of_stock=any(self.stock[i] < n for i, n in units.items()))


def _true(**facts):
    return {name for name, is_true in facts.items() if is_true}
