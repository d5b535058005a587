"""A coffee shop in memory, with a packer, and a café as its customer."""

import re
from functools import partial
from unittest.mock import Mock

from cartnet.base.errors import ApiError
from cartnet.config.notifications import CUSTOMERS
from cartnet.shop.accounts.calls import ASSIGN
from cartnet.shop.sales.job import SalesJob
from cartnet.tools.backup.working_copy import tables_of
from tests.shop.books.bookshop import ADDRESS, Bookshop
from tests.shop.choices.roastery import GRIND
from tests.shop.market import Market
from tests.shop.memory import EPOCH
from tests.shop.staff_orders.entries import enter
from tests.shop.staff_orders.linked_orders import mails

HOUR, DAY = 3_600, 86_400
EMAIL = "rosa@cafe.example"
BUYER = {"address": ADDRESS | {"name": "Rosa Quill"}, "contact": {"email": EMAIL}}
MAILING = {"mail_link": Mock(), "receivers": (CUSTOMERS,)}
PASSWORD = {"password": "parcels by the dozen"}


def bags(item, **grinds):
    """Return an order's line with a number of bags of each grind."""
    texts = [{"text": text, "quantity": each} for text, each in grinds.items()]
    return {"item": item, "quantity": sum(grinds.values()), "texts": texts}


class CoffeeShop(Bookshop):
    """Sells ten bags each of ``kenya`` and ``peru`` for 20.00, in three grinds.

    :ivar cafe: The session of the customer ``cafe``, whose account is on ``s1``.
    :ivar pia: The session of the packer.
    """

    def __init__(self):
        super().__init__(**MAILING)
        for item in ("kenya", "peru"):
            fields = {"name": item.title(), "price": 2000, "stock": 10}
            self.staff("put_item", item=item, text_field=GRIND, **fields)
        home = ASSIGN(username="cafe", preferred_shard="s1")
        self.wait(self.clients["lb"].call(home.name, home.args, resend=True))
        self.ask("create_account", username="cafe", email=EMAIL, **PASSWORD)
        self.ask("create_account", username="pia", **PASSWORD)
        self.staff("put_staff", user="pia", rights=["packing"])
        self.cafe = self.session_of("cafe")
        self._start_work()

    def restart(self):
        """Start the stopped shop again, on new groups."""
        Market.__init__(self, **MAILING)
        self.job = self.make_job()
        self.job.on_elected()
        self._start_work()

    def _start_work(self):
        self.pia = self.session_of("pia")
        self.sales_job = SalesJob(self.job_context(self.logged))
        self.sales_job.on_elected()
        self.run(1)

    def stop(self):
        self.sales_job.on_step_down()
        super().stop()

    @property
    def now(self):
        return EPOCH + int(self.clock.seconds())

    def session_of(self, user):
        return self.ask("login", username=user, **PASSWORD)["session"]

    def skip(self, seconds):
        super().skip(seconds)
        self.pia = self.session_of("pia")

    def stocks(self):
        self.run(0.5)
        return self.stock("kenya"), self.stock("peru")

    def get(self, order):
        return self.staff("get_order", order=order["id"])

    def books(self, order):
        return [(each["kind"], each["total"]) for each in self.documents(order)]

    def announce_launch(self):
        """Offer ``kenya`` as a pre-order from an hour on, at 25 % off for a day."""
        start = self.now + HOUR
        launch = {"available_from": start, "preorder_date": "2099-03-01"}
        self.staff("change_items", items=[{"ids": ["kenya"], **launch}])
        times = {"starts_at": start, "ends_at": start + DAY}
        self.staff("put_sale", sale="launch", percent="25", items=["kenya"], **times)

    def receive(self, item):
        self.staff("change_items", items=[{"ids": [item], "preorder_date": ""}])
        self.staff("release_preorders", item=item)

    def on_invoice(self, line=None, **args):
        line = line or bags("kenya", Fine=2, Whole=1)
        return enter(self, {"lines": [line], "invoice_days": 14, **BUYER}, **args)

    def add_to(self, order, line):
        ids = {"copied_from": order["id"], "ships_with": order["id"]}
        return self.on_invoice(line, shipping_price=0, **ids)

    def exchange(self, order, item, line):
        returned = [{"item": item, "quantity": line["quantity"]}]
        args = {"order": order["id"], "returned": returned, "lines": [line]}
        return enter(self, self.staff("quote_exchange", **args)["arguments"])

    def ship(self, order):
        """Ship an order as the packer."""
        return self.ask("ship_order", self.pia, order=order["id"], tracking="T-1")

    def supply(self, first):
        """Add a bag to an order, ship both, and exchange a bag. Return all three."""
        added = self.add_to(first, bags("peru", Filter=1))
        self.ship(first), self.ship(added)
        free = self.exchange(first, "kenya", bags("peru", Whole=1))
        self.ship(free)
        return first, added, free

    def delete_cafe(self):
        """Try to delete the account, and return the ids of the orders in the way."""
        try:
            self.staff("delete_account", user="cafe")
        except ApiError as error:
            return error.details["orders"]
        return []

    def mails(self, order):
        """Return the texts of the mails about an order on ``s1``."""
        subject = re.compile(rf"\b{order['number']}\b")
        found = mails(self, order)
        return [each.text for each in found if subject.search(each.subject)]

    def tables_with(self, *texts):
        """Return the names of the tables, in any group, that contain any text."""

        def read(name, tables):
            tables.cursor.execute(f"SELECT * FROM {name}")
            return str(tables.cursor.fetchall())

        contents = [
            (table.name, each.query(partial(read, table.name)))
            for each in self.groups.values()
            for table in tables_of(each.group)
        ]
        return {name for name, rows in contents if any(t in rows for t in texts)}
