"""A shop with a connected app, a simple product and a variable one."""

from tests.web.woocommerce.app_fixture import AppTestCase


class ProductTestCase(AppTestCase):
    def setUp(self):
        super().setUp()
        self.call("reset_inventory")
        self.add("Mug", 1000, category="Home > Cups", description="1 < 2")
        self.add("SH-S", 2000, group="Shirt", options={"Size": "S"})
        self.add("SH-M", 1900, group="Shirt", options={"Size": "M"})

    def add(self, sku, price, **fields):
        body = {"name": sku, "price": price, "stock": 5, **fields}
        assert self.staff("PUT", f"/inventory/{sku}", body).status == 200

    def find(self, sku):
        (found,) = self.wc("GET", f"products?sku={sku}").json
        return found

    def write(self, sku, /, **fields):
        return self.wc("PUT", f"products/{self.find(sku)['id']}", fields)

    def names(self, query):
        return [each["name"] for each in self.wc("GET", f"products?{query}").json]

    def stored(self, sku):
        return next(
            i for i in self.staff("GET", "/items").json["items"] if i["id"] == sku
        )

    def ignored(self):
        """Return the messages that are listed under Apps, as one text."""
        self.console.clock.advance(60)
        (app,) = self.staff("GET", "/apps").json["apps"]
        return " ".join(each["message"] for each in app.get("ignored", ()))
