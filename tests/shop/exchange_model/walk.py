"""Exchanges, refunds and cancels at random, and compares the shop with the model."""

from collections import Counter
from random import Random

from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.shop.exchange_model.model import Model, Order, Unit, by_item

STOCK = dict.fromkeys(("s", "m", "l"), 5_000)
BUYER = {
    "address": ADDRESS,
    "contact": {"email": "ada@example.com"},
    "shipping_method": "parcel",
}
PAYMENT_METHODS = [*GERMANY["payment_methods"], {"id": "on_delivery"}]

SITUATIONS = {
    *("exchange_of_exchange", "exchange_of_equal_units", "exchange_of_owed"),
    *("mixed_refund", "partly_refunded_exchange", "surcharge_left_alone"),
    *("exchange_cancelled", "chain_cancelled", "unpaid_original", "code_returned"),
}
"""A walk of 1,000 steps must come across all of these."""


class Walk:
    """One random history of a shop.

    :param ask: Makes a call with a new idempotency key. It is asynchronous.
    :param operator: The operator's session.
    :ivar cancels_without_restock: Whether the goods of a cancellation may be lost.
    """

    cancels_without_restock = True

    def __init__(self, ask, operator, seed):
        self._ask, self._operator, self._random = ask, operator, Random(seed)
        self.model = Model(STOCK)
        self._ids = {}

    async def open_shop(self):
        version = (await self._staff("get_settings"))["version"]
        settings = GERMANY | {"payment_methods": PAYMENT_METHODS}
        await self._staff("change_settings", expected_version=version, **settings)
        for item, stock in STOCK.items():
            await self._staff("put_item", item=item, name=item, price=999, stock=stock)
        await self._staff("put_discount", code="THIRD", percent="33.3")

    async def take(self, steps):
        weights = {
            self._sell: 9,
            self._ship: 12,
            self._exchange: 34,
            self._refund: 14,
            self._refund_exchanged: 14,
            self._cancel: 12,
        }
        while steps:
            (step,) = self._random.choices([*weights], [*weights.values()])
            if (order := await step()) is not None:
                await self._compare(order)
                steps -= 1
        for order in self.model.orders:
            await self._compare_order(order)

    # --- Steps. Each returns the order that it concerns, or None if it is impossible.

    async def _sell(self):
        units = self._some_of(dict.fromkeys(STOCK, 5))
        has_code, is_paid = self._chance(0.6), self._chance(0.75)
        order = await self._create(
            units,
            lines=_listed(units),
            discount_code="THIRD" if has_code else None,
            payment_method="bank_transfer" if is_paid else "on_delivery",
        )
        order.has_code = has_code
        self.model.place(order)
        if is_paid:
            await self._pay(order)
        return await self._ship(order)

    async def _ship(self, order=None):
        if order := order or self._pick(lambda it: not it.is_shipped):
            order.is_shipped = True
            await self._staff("mark_order", order=self._ids[order], delivery="shipped")
        return order

    async def _exchange(self):
        original = self._pick(lambda it: it.is_shipped and it.sold + it.owed)
        if original is None:
            return None
        returned, units = (
            self._some_of(by_item(original.sold + original.owed)),
            Counter(),
        )
        for count in returned.values():
            units[self._random.choice([*STOCK])] += count
        restock = self._random.choice((None, True, False))
        free = await self._create(
            units,
            lines=[line | {"price": 0} for line in _listed(units)],
            copied_from=self._ids[original],
            returned=_listed(returned),
            shipping_price=300 if self._chance(0.15) else 0,
            payment_method="bank_transfer",
            **({} if restock is None else {"restock_returned": restock}),
        )
        self.model.exchange(original, returned, free, restock=restock is not False)
        if free.total:
            await self._pay(free)
        return free

    async def _refund(self):
        order = self._pick(lambda it: _is_charged(it) and it.sold + it.owed)
        if order is not None:
            units = self._some_of(by_item(order.sold + order.owed))
            self.model.refund(order, units, restock=(restock := self._chance(0.85)))
            await self._send_refund(order, units, restock=restock)
        return order

    async def _refund_exchanged(self):
        if order := self._pick(lambda it: _is_charged(it) and it.free_orders):
            free = self._random.choice(order.free_orders)
            units = by_item(order.exchanged_for(free))
            units = units if self._chance(0.6) else self._some_of(units)
            restock = self._restocks_cancellation()
            self.model.refund_exchanged(order, units, free, restock=restock)
            exchange = self._ids[free]
            await self._send_refund(order, units, restock=restock, exchange=exchange)
        return order

    async def _cancel(self):
        if order := self._pick(lambda it: it.unrefunded):
            self.model.cancel(order, restock=(restock := self._restocks_cancellation()))
            named = self._ids[order]
            await self._staff(
                "cancel_order", order=named, restock=restock, returned=True
            )
        return order

    # --- Random choices ---------------------------------------------------------------

    def _chance(self, probability):
        return self._random.random() < probability

    def _restocks_cancellation(self):
        return not self.cancels_without_restock or self._chance(0.8)

    def _pick(self, fits):
        """Choose among the few newest uncancelled orders that fit, if there are any."""
        orders = [it for it in self.model.orders if not it.is_cancelled and fits(it)]
        return self._random.choice(orders[-4:]) if orders else None

    def _some_of(self, units):
        items = self._random.sample(
            [*units], self._random.randint(1, min(2, len(units)))
        )
        return Counter({item: self._random.randint(1, units[item]) for item in items})

    # --- Calls and comparisons --------------------------------------------------------

    def _staff(self, call, **args):
        return self._ask(call, self._operator, **args)

    async def _create(self, units, **args):
        shown = await self._staff("create_order", **BUYER, **args)
        paid = {
            line["item"]: line.get("total", line["price"] * line["quantity"])
            for line in shown["lines"]
        }
        order = Order([*map(Unit, units.elements())], paid, shown["total"])
        self._ids[order] = shown["id"]
        return order

    async def _pay(self, order):
        order.is_paid = True
        paid = {"amount": order.total, "reference": "bank"}
        await self._staff("confirm_payment", order=self._ids[order], **paid)

    async def _send_refund(self, order, units, **args):
        lines = _listed(units)
        await self._staff("refund_order", order=self._ids[order], lines=lines, **args)

    async def _compare(self, touched):
        """Compare the stock, the uses of the code, and an order with its original."""
        items = (await self._staff("get_items", ids=[*STOCK]))["items"]
        stock = {each["id"]: each["stock"] for each in items}
        assert stock == dict(self.model.stock), (stock, self.model.stock)
        (code,) = (await self._staff("list_discounts"))["discounts"]
        assert code["used"] == self.model.code_uses, code
        for order in filter(None, (touched, touched.original)):
            await self._compare_order(order)

    async def _compare_order(self, order):
        shown = await self._staff("get_order", order=self._ids[order])
        assert (shown["status"] == "cancelled") == order.is_cancelled, shown
        amounts = [each["amount"] for each in shown.get("refunds", ())]
        assert [*filter(None, amounts)] == order.refunds, (shown, order.refunds)
        for count in shown.get("unit_counts", ()):
            item = count["item"]
            expected = {
                self._ids[free]: units
                for free in order.free_orders
                if (units := by_item(order.exchanged_for(free))[item])
            }
            assert count["sold"] == by_item(order.sold)[item], shown
            assert count["owed"] == by_item(order.owed)[item], shown
            exchanged = {each["order"]: each["quantity"] for each in count["exchanged"]}
            assert exchanged == expected, shown


def _is_charged(order):
    return order.is_paid or not order.total


def _listed(units):
    return [{"item": item, "quantity": count} for item, count in units.items()]
