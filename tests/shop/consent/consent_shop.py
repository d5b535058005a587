"""A bookshop whose customers agree to marketing emails."""

from cartnet.config.shop import ShopConfig
from cartnet.shop.orders.commands import ConfirmPayment
from tests.shop.books.bookshop import ADDRESS, Bookshop

WORDING = "Send me news, and ask me for a review."
URL = "https://shop.example"


class ConsentShop(Bookshop):
    def __init__(self, url=URL, **options):
        super().__init__(shop=ShopConfig(url=url), **options)

    def place(self, email="ada@example.com", session=None, consent=WORDING, **args):
        """Order a mug, by default as a guest, and return the unpaid order."""
        session = session or self.ask("create_guest")["session"]
        self.ask("add_to_cart", session, item="mug", quantity=1)
        args = {"address": ADDRESS, "contact": {"email": email}, **args}
        return self.ask("checkout", session, marketing_consent=consent, **args)

    def ship(self, order, **args):
        return self.staff("mark_order", order=order["id"], delivery="shipped", **args)

    def sell(self, *args, **options):
        """Place, pay and ship an order, and return it with its private link."""
        order = self.place(*args, **options)
        self.ship(self.pay(order))
        return order

    def pay_in_test_mode(self, order):
        """Record a test payment for an order of Ada's."""
        payment = (order["id"], order["total"], "pi", "s", "stripe")
        command = ConfirmPayment(None, None, *payment, livemode=False)
        self.wait(self.groups["s1"].members["s1r0"].propose(command))
        return order

    def consent_of(self, order):
        return self.staff("get_order", order=order["id"]).get("marketing_consent")

    def remove_consent(self, order):
        removal = {"order": order["id"], "remove": ["marketing_consent"]}
        return self.staff("correct_order", **removal)
