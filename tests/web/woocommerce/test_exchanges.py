"""The free order of an exchange, as apps see it."""

from tests.web.woocommerce.orders_fixture import OrdersTestCase

MUGS = [{"item": "mug", "quantity": 1}]


class ExchangeTests(OrdersTestCase):
    def listed(self, statuses):
        return [each["id"] for each in self.wc("GET", f"orders?status={statuses}").json]

    def exchange(self):
        """Enter order 4 in exchange for order 3, and return the original's path."""
        original = f"/orders/{self.stored(3)['id']}"
        units = {"returned": MUGS, "lines": MUGS}
        quote = self.staff("POST", f"{original}/exchange-quote", units).json
        headers = {"Authorization": f"Bearer {self._session}", "Idempotency-Key": "k1"}
        connection = self.console.connect()
        connection.send("POST", "/api/v1/orders", quote["arguments"], **headers)
        self.console.clock.pump([0.1] * 20)
        created = connection.read_response()
        self.assertEqual(created.status, 201, created.body)
        return original

    def test_unsettled_exchange_is_on_hold(self):
        original = self.exchange()
        self.assertEqual(self.listed("processing"), [4, 2])

        self.staff("POST", f"{original}/cancel", {"returned": True})

        self.assertEqual(self.listed("processing"), [2])
        self.assertEqual(self.listed("on-hold,completed"), [4, 1])
        self.assertEqual(self.wc("GET", "orders/4").json["status"], "on-hold")
        self.assertEqual(self.write(4, meta_data=[{"key": "a", "value": 1}]), "on-hold")
        self.assertEqual(self.write(4, status="completed"), 409)

    def test_app_that_ends_its_own_hold_is_reported(self):
        self.staff("POST", f"{self.exchange()}/cancel", {"returned": True})
        fraud = self.create_key("fraud", holds=True)
        self.write(4, fraud, status="on-hold")

        self.assertEqual(self.write(4, fraud, status="processing"), "on-hold")
        self.assertIn("remains on-hold", self.ignored("fraud"))
