"""A shop with a staff member and a token that have only the right ``packing``."""

from cartnet.base.errors import ApiError
from tests.shop.order_table.shop import TableShop
from tests.shop.staff_orders.entries import token

PIA = {"username": "pia", "password": "parcels by the dozen"}


class PackingShop(TableShop):
    """Employs the packer ``pia``, and has a token with the same right."""

    def __init__(self, stripe):
        super().__init__(stripe, "transfer")
        self.ask("create_account", **PIA)
        self.pia = self.ask("login", **PIA)["session"]
        self.staff("put_staff", user="pia", rights=["packing"])
        self.token = token(self, "printer", "packing")

    def paid(self, item="mug"):
        order = self.check_out(item)
        self.pay(order)
        return order

    def attempt(self, call, session=None, **args):
        """Make a call as a packer. Return ``ok``, or the error's reason or code."""
        try:
            self.ask(call, session or self.pia, **args)
        except ApiError as error:
            return error.details.get("reason", error.code)
        return "ok"

    def mark(self, order, delivery, **args):
        return self.attempt("mark_order", order=order, delivery=delivery, **args)

    def view(self, order):
        return self.ask("get_order", self.pia, order=order)

    def found(self, **filters):
        page = self.ask("find_orders", self.token, **filters)
        return {each["id"] for each in page["orders"]}

    def check_hidden(self, order):
        before = self.get(order)
        assert order not in self.found() | self.found(text=order)
        for session in (self.pia, self.token):
            assert self.attempt("get_order", session, order=order) == "not_found"
            assert self.attempt("ship_order", session, order=order) == "not_found"
            assert self.mark(order, "shipped", session=session) == "not_found"
        assert self.get(order) == before
