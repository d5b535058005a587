"""An order on invoice, as apps and the exported files show it."""

import csv
from datetime import datetime
from zoneinfo import ZoneInfo

from tests.shop.books.bookshop import GERMANY
from tests.shop.staff_orders.entries import PHONE_ORDER
from tests.web.woocommerce.orders_fixture import OrdersTestCase


class OnInvoiceTests(OrdersTestCase):
    def setUp(self):
        super().setUp()
        order = PHONE_ORDER | {"invoice_days": 14}
        headers = {"Authorization": f"Bearer {self._session}", "Idempotency-Key": "k"}
        connection = self.console.connect()
        connection.send("POST", "/api/v1/orders", order, **headers)
        self.console.clock.pump([0.1] * 20)
        entered = connection.read_response()
        self.assertEqual(entered.status, 201, entered.body)

    def shown(self):
        order = self.wc("GET", "orders/4").json
        return order["status"], order["payment_method"], order["date_paid"] is not None

    def export(self, query):
        text = self.staff("GET", f"/orders.csv?{query}").body.decode("utf-8-sig")
        return list(csv.DictReader(text.splitlines()))

    def test_app_ships_it_without_recording_a_payment(self):
        self.assertEqual(self.shown(), ("processing", "bacs", False))

        self.write(4, status="completed")
        self.assertEqual(self.shown(), ("completed", "bacs", False))
        self.assertIn("due_at", self.stored(4))

        self.write(4, self.bank, set_paid=True)
        self.assertEqual(self.shown(), ("completed", "bacs", True))

    def test_export_of_open_invoices_has_their_due_dates(self):
        self.write(4, status="completed")
        zone = ZoneInfo(GERMANY["timezone"])
        due = datetime.fromtimestamp(self.stored(4)["due_at"], zone)

        [row] = self.export("owed_on_invoice=true")

        self.assertEqual((row["Number"], row["Due date"]), ("4", f"{due:%Y-%m-%d}"))
        self.assertEqual(row["Turnover"], "0.00")
        self.assertEqual(self.export("overdue=true"), [])
        self.assertNotIn("Due date", self.export("status=placed")[0])

    def test_carrier_collects_nothing(self):
        text = self.staff("GET", "/shipments.csv").body.decode("utf-8-sig")
        rows = list(csv.DictReader(text.splitlines()))

        self.assertEqual([row["Collect on delivery"] for row in rows], ["", ""])
