"""A shop in which Ada, whose account is on ``s1``, has also ordered as a guest."""

import msgspec

from cartnet.shop.accounts.calls import ASSIGN
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.market import Market
from tests.shop.staff_orders.entries import MUG, enter, link

EMAIL = "ada@example.com"
PASSWORD = {"password": "correct horse"}


class Shop(Bookshop):
    def __init__(self, **options):
        super().__init__(**options)
        for username, shard in ("ada", "s1"), ("bob", "s2"):
            home = ASSIGN(username=username, preferred_shard=shard)
            self.wait(self.clients["lb"].call(home.name, home.args, resend=True))
        self.ask("change_account", self.ada, email=EMAIL, **PASSWORD)

    @property
    def now(self):
        return int(self.environment.wall())

    def restart(self):
        """Start the stopped shop again, on new groups."""
        Market.__init__(self)
        self.job = self.make_job()
        self.job.on_elected()

    def new_guest(self, shard):
        guest = self.wait(self.clients[shard].call("create_guest", {}, resend=True))
        return msgspec.json.decode(guest)["session"]

    def buy_as_guest(self, shard):
        return self.buy(self.new_guest(shard))

    def log_in_after(self, guest, username="ada"):
        """Log in on the browser of a guest, and return the new session."""
        return self.ask("login", guest, username=username, **PASSWORD)["session"]

    def joined(self, shard):
        """Return a guest's order that has joined Ada's account with all rights."""
        order = self.buy(guest := self.new_guest(shard))
        return self.ask("get_order", self.log_in_after(guest), order=order["id"])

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
