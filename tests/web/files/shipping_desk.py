"""A shop whose staff download addresses, and upload tracking numbers."""

import csv
import io

from tests.shop.books.bookshop import GERMANY
from tests.web.http_harness import ConsoleHarness

TITLES = "Order ID,Tracking Number\n"
ADDRESS = {
    "name": "=Jörg",
    "company": "Ton, Steine",
    "line1": "Am Markt 12e",
    "postcode": "01067",
    "city": "Dresden",
    "country": "DE",
}


class ShippingDesk(ConsoleHarness):
    """A shop whose files are handled by staff who have only the right ``orders``."""

    def open(self):
        self.owner, self.customer = self.operator(), self.token()
        self.ask("PATCH", "/settings", {**GERMANY, "expected_version": 0})
        self.ask(
            "PATCH",
            "/inventory/A",
            {"name": "Mug", "price": 900, "weight_grams": 350, "stock": 999},
        )
        self.ask("PATCH", "/inventory/C", {"requires_shipping": False})
        self.hire("orders")

    def hire(self, right):
        token = self.ask("POST", "/tokens", {"name": right, "rights": [right]})["token"]
        self.packer = f"Bearer {token}"

    def ask(self, method, path, body=None, token=None, **headers):
        response = self.api(
            method, path, body, Authorization=f"Bearer {token or self.owner}", **headers
        )
        assert response.status < 300, (response.body, self.logged())
        return response.json

    def buy(self, items="A", method="parcel", pays=True, address=ADDRESS, **more):
        """Place an order, and return its path."""
        for item in items:
            self.ask(
                "POST", "/cart/items", {"item": item, "quantity": 1}, self.customer
            )
        contact = {"email": "j@example.org", "phone": "+49 351 1234"}
        body = {"address": address, "contact": contact, "shipping_method": method}
        order = self.ask("POST", "/checkout", body | more, self.customer)
        path = f"/orders/{order['id']}"
        if pays:
            self.ask(
                "POST", f"{path}/payment", {"amount": order["total"], "reference": "r"}
            )
        return path

    def download(self, query=""):
        """Return the rows, or an error's status."""
        response = self.api("GET", f"/shipments.csv?{query}", Authorization=self.packer)
        if response.status != 200:
            return response.status
        return list(csv.DictReader(io.StringIO(response.body.decode("utf-8-sig"))))

    def upload(self, rows, query="", titles=TITLES):
        return self.api(
            "POST",
            f"/shipments.csv?{query}",
            (titles + rows).encode(),
            Authorization=self.packer,
        )


def outcomes(response):
    return [row["reason"] or row["outcome"] for row in response.json["rows"]]
