"""An in-memory shop with apps and three orders."""

import msgspec

from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.web.woocommerce.app_fixture import AppTestCase


class OrdersTestCase(AppTestCase):
    """Order 1 awaits a transfer, 2 is paid, and 3 is shipped."""

    def setUp(self):
        super().setUp()
        saved = self.call("change_settings", expected_version=0, **GERMANY)
        self.console.settings.advance(msgspec.Raw(msgspec.json.encode(saved)))
        self.put("mug")
        self.bank = self.create_key("bank", payments=True)
        shop = self.console.shop
        login = {"username": "ada", "password": "correct horse"}
        for call in "create_account", "login":
            answer = self.successResultOf(shop.send(shop.shard.leader, call, login))
        self._customer = answer["session"]
        for _ in range(3):
            self.buy("mug")
        self.write(2, self.bank, set_paid=True)
        self.write(3, self.bank, set_paid="true", status="completed")

    def buy(self, *items, **choices):
        shop = self.console.shop
        for call, args in (
            *(("add_to_cart", {"item": item, "quantity": 1}) for item in items),
            ("checkout", {"address": ADDRESS, **choices}),
        ):
            sent = shop.send(shop.shard.leader, call, args, session=self._customer)
            self.successResultOf(sent)

    def write(self, number, key=None, /, **body):
        """Update an order, and return its status, or else the HTTP status."""
        response = self.wc("PUT", f"orders/{number}", body, key)
        return response.json.get("status", response.status)

    def kinds(self, number):
        return [change["what"] for change in self.stored(number)["changes"]]

    def stored(self, number):
        (order,) = self.staff("GET", f"/orders/search?numbers={number}").json["orders"]
        return order

    def ignored(self, name="erp"):
        """Return the messages about an app's ignored fields, as one text."""
        self.console.clock.advance(61)
        (app,) = [
            a for a in self.staff("GET", "/apps").json["apps"] if a["name"] == name
        ]
        return "\n".join(each["message"] for each in app.get("ignored", ()))
