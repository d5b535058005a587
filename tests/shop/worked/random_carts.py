"""Hypothesis strategies for carts and refunds, and an order placed from such a cart."""

from dataclasses import dataclass
from fractions import Fraction
from math import floor

from hypothesis import strategies as st

from cartnet.base.limits import CART_LINES_MAX, PRICE_MAX, QUANTITY_MAX
from cartnet.shop.catalogue.results import Item
from cartnet.shop.discounts.results import Discount
from cartnet.shop.orders.tables import OrderLineRow, OrderRow
from cartnet.shop.pricing.quote import quote
from cartnet.shop.pricing.results import Breakdown, Choice
from cartnet.shop.refunds.amounts import Refundable
from cartnet.shop.settings.entries import ShippingMethod, TaxRate
from cartnet.shop.settings.model import Settings

HALF = Fraction(1, 2)


def rounded(exact):
    """Round to a whole unit. Halves are rounded up."""
    return floor(exact + HALF)


@dataclass(frozen=True)
class Cart:
    """A cart and a shop's terms, with the figures that the manual gives them.

    :ivar rates: The rate of each tax class at the address; empty for an export.
    """

    lines: list[tuple[Item, int]]
    rates: dict[str, str]
    includes_tax: bool
    shipping_price: int
    free_from: int | None = None
    shipping_tax: str = "goods"
    code: Discount | None = None

    def quote(self):
        """Return the prices that cartnet calculates."""
        rates = [
            TaxRate(country="DE", tax_class=name, rate=rate)
            for name, rate in self.rates.items()
        ]
        parcel = ShippingMethod("p", "P", self.shipping_price, ("*",), self.free_from)
        settings = Settings(
            prices_include_tax=self.includes_tax,
            tax_rates=(TaxRate(country="DK", tax_class="standard", rate="25"), *rates),
            shipping_tax=self.shipping_tax,
            shipping_methods=(parcel,),
        )
        return quote(self.lines, settings, Choice("DE"), self.code)

    @property
    def values(self):
        return [item.price * quantity for item, quantity in self.lines]

    @property
    def subtotal(self):
        return sum(self.values)

    @property
    def discount(self):
        if self.code is None:
            return 0
        if self.code.percent:
            return rounded(self.subtotal * Fraction(self.code.percent) / 100)
        return min(self.code.amount or 0, self.subtotal)

    @property
    def shipping(self):
        if not any(item.requires_shipping for item, _ in self.lines):
            return None
        if self.code and self.code.free_shipping:
            return 0
        if self.free_from is None or self.subtotal - self.discount < self.free_from:
            return self.shipping_price
        return 0

    def class_rate(self, name):
        return self.rates.get(name, self.rates.get("standard"))

    def item_rate(self, item):
        return (item.tax or self.class_rate(item.tax_class)) if self.rates else None

    def tax_on(self, amount, rate):
        percent = Fraction(rate)
        return rounded(amount * percent / (100 + percent if self.includes_tax else 100))


def amounts(most):
    """Draw amounts that cause ties and halves, usual amounts, and the extremes."""
    return st.sampled_from([400, 100, 50, 3, 2, 1, 0, most]) | st.integers(0, most)


RATES = st.sampled_from(["19", "7", "8.875", "20", "50", "0", "0.0001", "99.9999"])
LINES = st.tuples(
    st.builds(
        Item,
        id=st.just(""),
        name=st.just(""),
        price=amounts(PRICE_MAX),
        stock=st.just(0),
        tax=st.sampled_from([None, None, None, "0", "7", "13"]),
        tax_class=st.sampled_from([None, "reduced", "reduced", "unknown"]),
        requires_shipping=st.sampled_from([True, True, False]),
    ),
    st.sampled_from([1, 2, 3, 7, QUANTITY_MAX]),
)
CODES = st.sampled_from(
    [
        None,
        Discount("C", free_shipping=True),
        *(Discount("C", percent=each) for each in ("0.01", "12.5", "50", "100")),
        *(Discount("C", amount=each) for each in (1, 5, 499, PRICE_MAX)),
    ]
)
CARTS = st.builds(
    Cart,
    lines=st.lists(LINES, min_size=1, max_size=5),
    rates=st.fixed_dictionaries({"standard": RATES, "reduced": RATES})
    | st.sampled_from([{"standard": "19"}, {}]),
    includes_tax=st.booleans(),
    shipping_price=amounts(5000),
    free_from=st.sampled_from([None, None, None, 100, 400]),
    shipping_tax=st.sampled_from(["goods", "goods", "none", "standard", "reduced"]),
    code=CODES,
)

LARGEST = Cart(
    [(Item("", "", PRICE_MAX - n, 0), QUANTITY_MAX - n) for n in range(CART_LINES_MAX)],
    {"standard": "99.9999"},
    includes_tax=False,
    shipping_price=591,
    code=Discount("C", percent="0.01"),
)
FREE = Cart(
    [(Item("", "", 0, 0), 1), (Item("", "", 0, 0, tax="7"), 2)],
    {"standard": "19"},
    includes_tax=False,
    shipping_price=591,
    code=Discount("C", amount=5),
)


class PlacedCart:
    """The order for a cart, and its refunds so far. An item's id is its position."""

    def __init__(self, cart):
        prices = self.prices = cart.quote()
        lines = [
            OrderLineRow(1, str(at), quantity, price=item.price)
            for at, (item, quantity) in enumerate(cart.lines)
        ]
        self._row = OrderRow(
            1, "s-1", "ada", total=prices.total, tax=prices.tax, lines=tuple(lines)
        )
        self.credits = []

    @property
    def left(self):
        prices = self.prices
        breakdown = Breakdown(prices.lines, prices.shipping_charges, prices.taxes)
        return Refundable(self._row, breakdown, self.credits)

    def refund(self, units, shipping=0, extra=0, fee=0):
        self.credits.append(self.left.credit(units, shipping, extra, fee))
        return self.credits[-1]

    def refunded_at(self, rate):
        """Return the net amount and the tax that have been refunded at a rate."""
        taxes = [t for credit in self.credits for t in credit.taxes if t.rate == rate]
        return sum(each.net for each in taxes), sum(each.tax for each in taxes)


PORTIONS = st.sampled_from([Fraction(n, 12) for n in (4, 1, 6, 11, 12, 0, 0)])
REFUNDS = st.lists(
    st.tuples(st.lists(PORTIONS, max_size=5), PORTIONS, PORTIONS),
    min_size=1,
    max_size=5,
)
"""The portions of the remaining lines, shipping and money that each refund asks for."""
