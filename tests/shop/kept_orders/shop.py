"""A shop in which Ada, whose account is on ``s1``, has also ordered as a guest."""

import msgspec

from cartnet.shop.accounts.calls import ASSIGN
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.staff_orders.entries import MUG, enter, link

EMAIL = "ada@example.com"
PASSWORD = {"password": "correct horse"}


class Shop(Bookshop):
    def __init__(self, **options):
        super().__init__(**options)
        home = ASSIGN(username="ada", preferred_shard="s1")
        self.wait(self.clients["lb"].call(home.name, home.args, resend=True))
        self.ask("change_account", self.ada, email=EMAIL, **PASSWORD)

    def buy_as_guest(self, shard):
        guest = self.wait(self.clients[shard].call("create_guest", {}, resend=True))
        return self.buy(msgspec.json.decode(guest)["session"])

    def keep(self, order, session=None):
        return self.ask("keep_order", session or self.ada, **link(self, order))

    def kept(self, shard):
        return self.keep(self.buy_as_guest(shard))

    def add_to(self, order, email=EMAIL):
        added = {"copied_from": order["id"], "ships_with": order["id"]}
        buyer = {"address": ADDRESS, "contact": {"email": email}}
        return enter(self, {"lines": [MUG], **buyer, **added})

    def finish(self, order):
        self.pay(order)
        self.staff("mark_order", order=order["id"], delivery="shipped")

    def correct(self, order, email):
        return self.staff("correct_order", order=order["id"], contact={"email": email})

    def ids(self, session=None):
        page = self.ask("list_orders", session or self.ada)
        return {order["id"] for order in page["orders"]}
