"""A console page from before an upgrade still means what it meant."""

from tests.web.http_harness import HOST
from tests.web.woocommerce.orders_fixture import OrdersTestCase

MUGS = [{"item": "mug", "quantity": 1}]
ORIGIN = {"Origin": f"http://{HOST}"}


class ExchangeTests(OrdersTestCase):
    def page(self):
        return {**ORIGIN, "Cookie": f"cartnet_session={self._session}"}

    def program(self):
        return {"Authorization": f"Bearer {self._session}"}

    def restocks(self, headers, **choice):
        """Enter an exchange, and return whether it has restocked the returned mug."""
        units = {"returned": MUGS, "lines": MUGS}
        path = f"/orders/{self.stored(3)['id']}/exchange-quote"
        arguments = self.staff("POST", path, units).json["arguments"] | choice
        own = {"Idempotency-Key": "k1"}
        connection = self.console.connect()
        connection.send("POST", "/api/v1/orders", arguments, **own, **headers)
        self.console.clock.pump([0.1] * 20)
        created = connection.read_response()
        self.assertEqual(created.status, 201, created.body)
        return created.json["staff_entry"].get("restock_returned", False)

    def test_page_that_omits_its_unticked_box_restocks_nothing(self):
        self.assertFalse(self.restocks(self.page()))

    def test_page_with_a_ticked_box_restocks(self):
        self.assertTrue(self.restocks(self.page(), restock_returned=True))

    def test_program_restocks_by_default(self):
        self.assertTrue(self.restocks(self.program()))

    def test_program_that_sends_an_origin_restocks_too(self):
        self.assertTrue(self.restocks(self.program() | ORIGIN))
