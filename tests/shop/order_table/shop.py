"""A shop in memory that sells every kind of order, and takes every way to pay."""

from itertools import count
from unittest.mock import Mock

from cartnet.config.notifications import CUSTOMERS
from cartnet.shop.books.job import BooksJob
from cartnet.shop.withdrawals.job import WithdrawalsJob
from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.shop.market import PASSWORD
from tests.shop.payments.card_shop import CardShop
from tests.shop.staff_orders.entries import link, token

EMAIL = "ada@example.com"
BUYER = {"address": ADDRESS, "contact": {"email": EMAIL}}
REFERENCE = "TX-1"
CONSENT = "Send me news."

ITEMS = {
    "mug": {},
    "bowl": {},
    "plate": {},
    "vase": {"preorder_date": "2099-03-01"},
    "ring": {"text_field": {"label": "Engraving", "max_length": 20, "required": True}},
    "sofa": {"shipping_class": "Bulky", "lead_days": 10},
}
"""Each item costs 20.00."""

DELIVERY = {"countries": ["*"], "min_days": 2, "max_days": 4}
PARCEL = {"id": "parcel", "name": "Parcel", "price": 500, "excluded_classes": ["Bulky"]}
FREIGHT = {
    "id": "freight",
    "name": "Freight",
    "price": 800,
    "required_classes": ["Bulky"],
    "surcharges": [{"class": "Bulky", "amount": 600, "per_unit": True}],
}

WAYS = {
    "transfer": ("bank_transfer", "payment"),
    "transfer, invoice at shipment": ("bank_transfer", "shipment"),
    "on delivery": ("on_delivery", "payment"),
    "card": ("stripe", "payment"),
}
"""The ways to pay, each with its payment method and the setting ``invoice_at``."""


class TableShop(CardShop):
    """Sells ``ITEMS`` to a buyer who always pays in one way.

    :ivar method: The id of her payment method.
    :ivar payments: Stripe's id of each card payment, by order id.
    """

    def __init__(self, stripe, way):
        self.payments, self._keys = {}, count()
        super().__init__(stripe, mail_link=Mock(), receivers=(CUSTOMERS,))
        self.method, invoice_at = WAYS[way]
        deliveries = [PARCEL | DELIVERY, FREIGHT | DELIVERY]
        methods = [*GERMANY["payment_methods"], {"id": "on_delivery"}, {"id": "stripe"}]
        changes = {"shipping_methods": deliveries, "payment_methods": methods}
        self.change(**GERMANY | changes, invoice_at=invoice_at, withdrawal=True)
        for item, fields in ITEMS.items():
            name = item.title()
            self.staff("put_item", item=item, name=name, price=2000, stock=50, **fields)
        self.bank = token(self, "bank", "orders", "payments")
        context = self.job_context(self.job_log)
        self._jobs = self.job, BooksJob(context), WithdrawalsJob(context, None, None)
        for job in self._jobs:
            job.on_elected()
        self.run(1)

    def stop(self):
        for job in self._jobs:
            job.on_step_down()
        super().stop()

    def staff(self, call, **args):
        return self.ask(call, self.operator, key=f"k{next(self._keys)}", **args)

    def wait_days(self, days):
        self.skip(days * 86_400)
        self.operator = self.log_in("it", "operator", PASSWORD)

    def check_out(self, item, **line):
        """Order two units as a guest, and return the order's id."""
        guest = self.ask("create_guest")["session"]
        self.ask("add_to_cart", guest, item=item, quantity=2, **line)
        terms = {"payment_method": self.method, "marketing_consent": CONSENT}
        return self.ask("checkout", guest, **terms, **BUYER)["id"]

    def enter(self, arguments, **changes):
        """Enter an order as staff, and return its id. Anything due is paid later."""
        arguments = arguments | changes
        has_terms = "paid" in arguments or "invoice_days" in arguments
        if not has_terms and self.staff("quote_order", **arguments)["total"]:
            arguments["payment_method"] = self.method
        return self.staff("create_order", **arguments)["id"]

    def pay(self, order):
        """Let the buyer pay. The bank's program reports any payment but a card's."""
        if self.method == "stripe" and "invoice_days" not in self.get(order):
            page = self.ask("start_payment", **link(self, {"id": order}))["url"]
            self.payments[order] = self.account.pay(page)
            self.deliver()
        else:
            paid = {"amount": self.get(order)["total"], "reference": REFERENCE}
            self.ask("confirm_payment", self.bank, order=order, **paid)

    def make_payable(self, order):
        """Bring an order as far as the buyer must, before it is packed."""
        if self.get(order)["status"] == "unpaid":
            self.pay(order)

    def make_shipped(self, order):
        """Bring an order to the buyer, and let her pay for it."""
        self.make_payable(order)
        if self.get(order).get("held_by"):
            self.staff("change_items", items=[{"ids": ["vase"], "preorder_date": ""}])
            self.staff("release_preorders", item="vase")
        self.staff("mark_order", order=order, delivery="shipped")
        if (shipped := self.get(order))["total"] and "payment" not in shipped:
            self.pay(order)
