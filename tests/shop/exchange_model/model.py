"""A model that follows each unit of an order. It imports nothing from cartnet."""

from collections import Counter
from dataclasses import dataclass, field
from decimal import ROUND_HALF_UP, Decimal


@dataclass(eq=False)
class Unit:
    """One ordered unit.

    :ivar is_with_customer: False once it has come back, in whatever way.
    :ivar free_order: The standing exchange for which it came back, if any.
    """

    item: str
    is_with_customer: bool = True
    is_refunded: bool = False
    free_order: Order | None = None


@dataclass(eq=False)
class Order:
    """An order.

    :ivar paid: The amount of each line.
    :ivar is_all_back: False once a unit has been refunded and thrown away.
    :ivar refunds: The amounts of its refunds, except those of 0.
    """

    units: list[Unit]
    paid: dict[str, int]
    total: int
    has_code: bool = False
    original: Order | None = None
    is_paid: bool = False
    is_shipped: bool = False
    is_cancelled: bool = False
    is_all_back: bool = True
    refunds: list[int] = field(default_factory=list)

    @property
    def unrefunded(self):
        return [unit for unit in self.units if not unit.is_refunded]

    @property
    def sold(self):
        return [unit for unit in self.unrefunded if unit.is_with_customer]

    @property
    def owed(self):
        back = [unit for unit in self.unrefunded if not unit.is_with_customer]
        return [unit for unit in back if unit.free_order is None]

    def exchanged_for(self, free_order):
        return [unit for unit in self.unrefunded if unit.free_order is free_order]

    @property
    def free_orders(self):
        """The exchanges that still have unrefunded units of this order."""
        return [*dict.fromkeys(filter(None, (u.free_order for u in self.unrefunded)))]


def by_item(units):
    return Counter(unit.item for unit in units)


def _choose(candidates, wanted):
    """Return the first of some units that make up the wanted numbers."""
    return [
        unit
        for item, count in wanted.items()
        for unit in [each for each in candidates if each.item == item][:count]
    ]


class Model:
    """The stock and all orders.

    :ivar seen: Counts the rare situations that have occurred.
    """

    def __init__(self, stock):
        self.stock, self.orders, self.seen = Counter(stock), [], Counter()

    @property
    def code_uses(self):
        using = [order for order in self.orders if order.has_code]
        return sum(bool(order.unrefunded) or not order.is_all_back for order in using)

    def place(self, order):
        self.stock.subtract(by_item(order.units))
        self.orders.append(order)

    def exchange(self, original, returned, free_order, *, restock):
        free_order.original = original
        self.place(free_order)
        self._note(
            exchange_of_exchange=original.original,
            exchange_of_equal_units=returned == by_item(free_order.units),
            exchange_of_owed=returned & by_item(original.owed),
        )
        for unit in _choose(original.owed + original.sold, returned):
            self.stock[unit.item] += restock and unit.is_with_customer
            unit.is_with_customer, unit.free_order = False, free_order

    def refund(self, order, wanted, *, restock):
        units = _choose(order.owed + order.sold, wanted)
        self._note(mixed_refund=len({unit.is_with_customer for unit in units}) == 2)
        self._pay_back(order, self._price(order, units))
        self._take_back(order, units, restock=restock)

    def refund_exchanged(self, order, wanted, free_order, *, restock):
        units = _choose(order.exchanged_for(free_order), wanted)
        self._pay_back(order, self._price(order, units))
        self._take_back(order, units, restock=restock)
        if order.exchanged_for(free_order):
            self._note(partly_refunded_exchange=True)
        else:
            self._end_exchange(free_order, restock=restock)

    def cancel(self, order, *, restock):
        has_exchanges = any(each.original is order for each in self.orders)
        self._note(unpaid_original=has_exchanges and order.total and not order.is_paid)
        self._pay_back(order, order.total - sum(order.refunds) if order.is_paid else 0)
        order.is_cancelled = True
        self._take_back(order, order.unrefunded, restock=restock)

    def _end_exchange(self, free_order, *, restock):
        if free_order.total:
            self._note(surcharge_left_alone=True)
            return
        children = [
            each
            for each in self.orders
            if each.original is free_order and each.unrefunded
        ]
        self._note(exchange_cancelled=True, chain_cancelled=children)
        self.cancel(free_order, restock=restock)
        for each in children:
            self._end_exchange(each, restock=restock)

    def _take_back(self, order, units, *, restock):
        for unit in units:
            if unit.is_with_customer:
                self.stock[unit.item] += restock
                order.is_all_back &= restock
            unit.is_with_customer, unit.is_refunded = False, True
        if order.unrefunded:
            return
        has_exchanges = any(each.original is order for each in self.orders)
        self._note(code_returned=has_exchanges and order.has_code and order.is_all_back)
        for unit in order.original.exchanged_for(order) if order.original else ():
            unit.free_order = None

    def _price(self, order, units):
        """Return the price of some units, so that a line's refunds add up exactly."""
        ordered, left = by_item(order.units), by_item(order.unrefunded)
        price = 0
        for item, count in by_item(units).items():
            before = ordered[item] - left[item]
            for sign, refunded in (1, before + count), (-1, before):
                share = Decimal(order.paid[item] * refunded) / ordered[item]
                price += sign * int(share.quantize(1, ROUND_HALF_UP))
        return price

    def _pay_back(self, order, amount):
        if amount:
            order.refunds.append(amount)

    def _note(self, **facts):
        self.seen.update(name for name, is_true in facts.items() if is_true)
