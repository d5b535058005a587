"""Takes random steps through a shop's API, and compares the shop with the model."""

from collections import Counter
from random import Random

from cartnet.base.errors import ApiError
from cartnet.verification.price_model import to_rate
from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.shop.swap_model.model import Line, Model

PRICES = (999, 999, 999, 1337)
CLASSES = {"standard": ("s", "m", "l", "xl"), "reduced": ("atlas", "novel")}
ITEMS = [
    {"id": item, "price": PRICES[0], "tax_class": name, "stock": 15}
    for name, items in CLASSES.items()
    for item in items
]
CODES = {"THIRD": {"percent": "33.3"}, "COINS": {"amount": 457}}
BUYER = {
    "address": ADDRESS,
    "contact": {"email": "ada@example.com"},
    "shipping_method": "parcel",
}

SITUATIONS = {
    *("split", "merge", "refund_after_swap", "already_back"),
    *("swap_items", "ships_with", "restock_returned", "returned"),
    *("out_of_stock", "price_differs", "tax_differs", "line_exists", "has_refunds"),
    *("shipped", "cancelled"),
}
"""A walk of 1,000 steps must come across all of these."""


class Walk:
    """One random history of a shop.

    :param ask: Makes a call with a new idempotency key. It is asynchronous.
    :param operator: The operator's session.
    """

    def __init__(self, ask, operator, seed):
        self._ask, self._operator, self._random = ask, operator, Random(seed)
        self.model = Model(ITEMS, CODES)
        self._ids, self._customers = {}, []

    async def run(self, steps):
        """Stock an empty shop, take the steps, and finally cancel every order."""
        await self._open_shop()
        weights = {
            self._check_out: 12,
            self._pay: 9,
            self._ship: 6,
            self._swap: 28,
            self._add: 4,
            self._exchange: 10,
            self._refund: 13,
            self._cancel: 7,
            self._receive_goods: 4,
            self._reprice: 3,
            self._switch_tax: 2,
        }
        while steps:
            (step,) = self._random.choices([*weights], [*weights.values()])
            if (touched := await step()) is not None:
                await self._compare(touched)
                steps -= 1
        for order in self.model.orders:
            if not order.is_cancelled:
                await self._cancel(order)
            await self._compare([order])
            await self._check_all_is_refunded(order)

    async def _open_shop(self):
        await self._change_settings(**GERMANY)
        for fields in map(dict, ITEMS):
            item = fields.pop("id")
            await self._staff("put_item", item=item, name=item, **fields)
        for code, terms in CODES.items():
            await self._staff("put_discount", code=code, **terms)
        for name in "ada", "bob", "cyd", "dan":
            login = {"username": name, "password": "correct horse"}
            await self._ask("create_account", None, **login)
            self._customers.append((await self._ask("login", None, **login))["session"])

    # --- Steps. Each returns the orders that it concerns, or None if it is impossible.

    async def _check_out(self):
        units, code = self._some_items(), self._random.choice((None, *CODES))
        if units - self.model.stock:
            return None
        session = self._random.choice(self._customers)
        for item, quantity in units.items():
            await self._ask("add_to_cart", session, item=item, quantity=quantity)
        order = self.model.draft(units, code)
        call = self._ask("checkout", session, discount_code=code, **BUYER)
        return await self._enter(order, self.model.place(order), call)

    async def _pay(self):
        order = self._pick(lambda it: it.amounts.total and not it.is_paid)
        if order is None:
            return None
        order.is_paid = True
        paid = {"amount": order.amounts.total, "reference": "bank"}
        await self._staff("confirm_payment", order=self._ids[order], **paid)
        return [order]

    async def _ship(self):
        order = self._pick(
            lambda it: (it.is_paid or not it.amounts.total) and not it.is_shipped
        )
        if order is None:
            return None
        order.is_shipped = True
        await self._staff("mark_order", order=self._ids[order], delivery="shipped")
        return [order]

    async def _swap(self):
        random = self._random
        has_refunds = random.random() < 0.05
        order = self._pick_mostly(
            lambda it: not it.is_shipped and bool(it.refunds) == has_refunds
        )
        if order is None:
            return None
        given, swaps = self._some_of(order.units), []
        for item, units in given.items():
            similar = self._similar(item) if random.random() < 0.9 else self.model.items
            others = [each for each in similar if each not in given]
            # The units of one item go to one new item, or to two.
            for to in random.sample(others, min(len(others), units, 2)):
                swaps.append((item, count := random.randint(1, units), to))
                if not (units := units - count):
                    break
        if not swaps:
            return None
        any_price = random.random() < 0.5
        call = self._staff(
            "swap_items",
            order=self._ids[order],
            swaps=[{"item": item, "quantity": n, "to": to} for item, n, to in swaps],
            any_price=any_price,
        )
        reasons = self.model.swap(order, swaps, any_price=any_price)
        await self._expect(reasons, call, "swap_items")
        return [order]

    async def _add(self):
        original = self._pick_mostly(lambda it: not it.is_shipped)
        if original is None:
            return None
        units, link = self._some_items(), self._ids[original]
        addition = self.model.draft(units, shipping_price=0)
        call = self._create(
            _listed(units),
            copied_from=link,
            ships_with=link,
            payment_method="bank_transfer",
        )
        reasons = self.model.add(original, addition)
        return [original, *await self._enter(addition, reasons, call, "ships_with")]

    async def _exchange(self):
        original = self._pick(lambda it: it.is_shipped and it.with_customer)
        if original is None:
            return None
        returned, units = self._some_of(original.with_customer), Counter()
        for item, count in returned.items():
            price = self.model.items[item]["price"]
            even = [i for i in self._similar(item) if self._price(i) == price]
            units[self._random.choice(even)] += count
        restock = self._random.random() < 0.7
        free = self.model.draft(units, price=0, shipping_price=0)
        call = self._create(
            [line | {"price": 0} for line in _listed(units)],
            copied_from=self._ids[original],
            returned=_listed(returned),
            expected_total=0,
            restock_returned=restock,
        )
        reasons = self.model.exchange(original, returned, free, restock=restock)
        kind = "restock_returned" if restock else "returned"
        return [original, *await self._enter(free, reasons, call, kind)]

    async def _refund(self):
        order = self._pick(lambda it: it.is_paid and it.unrefunded)
        if order is None:
            return None
        units, is_open = self._some_of(order.unrefunded), order.shipping.total() > 0
        is_open &= not order.has_refunded_shipping
        choices = {
            "shipping": is_open and self._random.random() < 0.3,
            "restock": self._random.random() < 0.8,
        }
        self.model.refund(order, units, **choices)
        lines = _listed(units)
        await self._staff(
            "refund_order", order=self._ids[order], lines=lines, **choices
        )
        return [order]

    async def _cancel(self, order=None):
        if (order := order or self._pick(lambda it: True)) is None:
            return None
        restock = self._random.random() < 0.8
        self.model.cancel(order, restock=restock)
        await self._staff(
            "cancel_order", order=self._ids[order], restock=restock, returned=True
        )
        return [order]

    async def _receive_goods(self):
        item = min(self.model.stock, key=self.model.stock.get)
        self.model.stock[item] += (units := self._random.randint(1, 12))
        await self._staff("update_inventory", item=item, quantity_change=units)
        return []

    async def _reprice(self):
        item = self._random.choice([*self.model.items])
        price = self.model.items[item]["price"] = self._random.choice(PRICES)
        await self._staff("change_item", item=item, price=price)
        return []

    async def _switch_tax(self):
        is_included = self.model.settings["prices_include_tax"]
        await self._change_settings(prices_include_tax=not is_included)
        return []

    # --- Random choices ---------------------------------------------------------------

    def _pick(self, fits):
        """Choose among the few newest uncancelled orders that fit, if there are any."""
        orders = [it for it in self.model.orders if not it.is_cancelled and fits(it)]
        return self._random.choice(orders[-5:]) if orders else None

    def _pick_mostly(self, fits):
        """Choose an order that fits or, now and then, any order."""
        if self.model.orders and self._random.random() < 0.2:
            return self._random.choice(self.model.orders[-15:])
        return self._pick(fits)

    def _some_items(self):
        return self._some_of(dict.fromkeys(self.model.items, 5), most=3)

    def _some_of(self, units, most=2):
        count = self._random.randint(1, min(most, len(units)))
        items = self._random.sample([*units], count)
        return Counter({item: self._random.randint(1, units[item]) for item in items})

    def _similar(self, item):
        return CLASSES[self.model.items[item]["tax_class"]]

    def _price(self, item):
        return self.model.items[item]["price"]

    # --- Calls and comparisons --------------------------------------------------------

    def _staff(self, call, **args):
        return self._ask(call, self._operator, **args)

    def _create(self, lines, **args):
        args |= BUYER
        return self._staff("create_order", lines=lines, shipping_price=0, **args)

    async def _change_settings(self, **changes):
        version = (await self._staff("get_settings"))["version"]
        changes["expected_version"] = version
        self.model.settings = await self._staff("change_settings", **changes)

    async def _expect(self, reasons, call, kind):
        """Make a call, which must fail for one of the reasons, if there are any."""
        try:
            response = await call
        except ApiError as error:
            reason = error.details.get("reason", error.code)
            if reason not in reasons:
                raise AssertionError((kind, reason, reasons)) from error
            self.model.seen[reason] += 1
            return None
        assert not reasons, (kind, reasons, response)
        self.model.seen[kind] += 1
        return response

    async def _enter(self, order, reasons, call, kind="checkout"):
        """Make a call that creates an order, and return the orders that it created."""
        if (response := await self._expect(reasons, call, kind)) is None:
            return []
        self._ids[order] = response["id"]
        return [order]

    async def _compare(self, orders):
        """Compare all stock, the uses of all codes, and some orders."""
        items = (await self._staff("get_items", ids=[*self.model.items]))["items"]
        stock = {each["id"]: each["stock"] for each in items}
        assert stock == dict(self.model.stock), (stock, self.model.stock)
        for each in (await self._staff("list_discounts"))["discounts"]:
            assert each["used"] == self.model.uses(each["code"]), each
        for order in orders:
            shown = await self._staff("get_order", order=self._ids[order])
            refunds = [each for each in shown.get("refunds", ()) if each["amount"]]
            lines = {line["item"]: _to_line(line) for line in shown["lines"]}
            assert len(lines) == len(shown["lines"]), shown
            assert lines == order.lines, (lines, order)
            assert shown["total"] == order.amounts.total, (shown, order)
            assert _taxes(shown) == order.amounts.taxes, (shown, order)
            assert list(map(_taxes, refunds)) == order.refunds, (refunds, order)
            amounts = [sum(map(sum, each.values())) for each in order.refunds]
            assert [each["amount"] for each in refunds] == amounts, (refunds, order)

    async def _check_all_is_refunded(self, order):
        """Check that a cancelled order's refunds and documents leave no cent."""
        shown = await self._staff("get_order", order=self._ids[order])
        if order.is_paid:
            assert _add_up(shown["refunds"]) == _add_up([shown]), shown
        documents = {"invoice": [], "credit_note": []}
        for each in shown["documents"]:
            names = {"order": shown["id"], "document": each["id"]}
            documents[each["kind"]].append(await self._staff("get_document", **names))
        assert bool(documents["invoice"]) >= order.is_paid, shown
        invoiced, credited = map(_add_up, documents.values())
        assert invoiced == credited, documents


def _listed(units):
    return [{"item": item, "quantity": count} for item, count in units.items()]


def _to_line(shown):
    quantity, price = shown["quantity"], shown["price"]
    paid, rate = shown.get("total", quantity * price), to_rate(shown.get("tax_rate"))
    return Line(quantity, price, shown.get("discount", 0), paid, rate)


def _taxes(shown):
    """Return the net amount and the tax of an order, refund or document, by rate."""
    return {
        to_rate(each["rate"]): (each["net"], each["tax"])
        for each in shown.get("taxes", ())
        if each["net"] or each["tax"]
    }


def _add_up(records):
    sums = Counter()
    for record in records:
        for rate, (net, tax) in _taxes(record).items():
            sums.update({(rate, "net"): net, (rate, "tax"): tax})
    return sums
