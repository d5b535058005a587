"""Apps put orders on hold by writing their status."""

import pytest

from tests.web.woocommerce.orders_fixture import OrdersTestCase

pytestmark = pytest.mark.standard


class HoldTests(OrdersTestCase):
    def setUp(self):
        super().setUp()
        self.fraud = self.create_key("fraud", holds=True)

    def allow(self, name, holds=True):
        changed = self.staff("PATCH", f"/apps/{name}", {"holds": holds})
        self.assertEqual(changed.status, 200, changed.body)

    def notes(self, number):
        return [n["note"] for n in self.wc("GET", f"orders/{number}/notes").json]

    def test_only_the_holder_releases_and_other_attempts_show(self):
        self.assertEqual(self.write(2, self.fraud, status="on-hold"), "on-hold")
        self.assertEqual(self.wc("GET", "orders?status=processing").json, [])
        for _ in range(2):
            self.assertEqual(self.write(2, status="processing"), "on-hold")
            self.assertEqual(self.write(2, status="completed"), 409)
        self.assertEqual(
            self.notes(2),
            [
                f"erp tried to {verb} this order, which was put on hold by fraud."
                for verb in ("ship", "release")
            ],
        )
        self.assertEqual(self.write(2, self.fraud, status="processing"), "processing")

    def test_tracking_note_is_refused_until_the_release(self):
        path, note = "orders/2/notes", {"note": "Tracking number RR123456785DE"}
        self.write(2, self.fraud, status="on-hold")
        refused = self.wc("POST", path, note)
        self.assertEqual(refused.status, 409)
        self.assertIn("put on hold by fraud", refused.json["message"])
        self.assertEqual(self.notes(2), [note["note"]])
        self.assertNotIn("tracking", self.stored(2))

        for status in "processing", "on-hold":  # A known number is not refused.
            self.write(2, self.fraud, status=status)
            self.assertEqual(self.wc("POST", path, note).status, 201)
            self.assertEqual(self.stored(2)["tracking"], "RR123456785DE")
        self.assertEqual(self.notes(2), [note["note"]])

    def test_app_needs_the_owners_permission(self):
        for number, status in (2, "processing"), (3, "completed"):
            self.assertEqual(self.write(number, status="on-hold"), status)
        self.assertIn("erp tried to put this order on hold", self.notes(2)[0])
        self.assertEqual(self.notes(3), [])
        self.assertIn("Allow holding orders", self.ignored())

        self.allow("erp")
        self.assertEqual(self.write(2, status="on-hold"), "on-hold")
        self.assertEqual(self.write(3, status="on-hold"), 409)
        self.allow("erp", False)
        self.assertEqual(self.write(2, status="completed"), "completed")
        self.assertEqual(self.staff("PATCH", "/apps/x", {"holds": True}).status, 404)

    def test_two_apps_hold_one_order(self):
        self.allow("erp")
        for key in self.fraud, self.key:
            self.write(2, key, status="on-hold")
        self.assertEqual(self.write(2, self.fraud, status="completed"), 409)
        self.assertEqual(self.write(2, self.fraud, status="processing"), "on-hold")
        self.assertEqual(self.write(2, status="processing"), "processing")

    def test_app_does_not_lift_the_hold_of_a_staff_member_with_its_name(self):
        self.staff("PUT", "/staff/ada", {"rights": ["orders"]})
        namesake = self.create_key("ada", holds=True)
        path, bearer = (
            f"/orders/{self.stored(2)['id']}/hold",
            f"Bearer {self._customer}",
        )
        held = self.console.api("POST", path, {}, Authorization=bearer)
        self.assertEqual(held.status, 200, held.body)
        for status in "processing", "on-hold", "processing":
            self.assertEqual(self.write(2, namesake, status=status), "on-hold")
        self.assertEqual(self.write(2, namesake, status="completed"), 409)

    def test_unpaid_order_is_held_by_a_status_but_not_by_a_copy(self):
        self.write(1, self.fraud, **self.wc("GET", "orders/1").json)
        self.assertEqual(self.kinds(1), [])
        self.write(1, self.fraud, status="on-hold")
        paid = self.write(1, self.bank, set_paid=True, status="processing")
        self.assertEqual(paid, "on-hold")

    def test_hold_precedes_a_payment_in_the_same_request(self):
        self.allow("bank")
        self.write(1, self.bank, set_paid=True, status="on-hold")
        self.assertEqual(self.kinds(1), ["held", "paid"])

    def test_no_status_lifts_the_hold_of_a_refund(self):
        order = self.stored(2)
        self.write(2, self.fraud, status="on-hold")
        headers = {"Authorization": f"Bearer {self._session}", "Idempotency-Key": "all"}
        path, body = f"/orders/{order['id']}/refunds", {"amount": order["total"]}
        self.assertLess(self.console.api("POST", path, body, **headers).status, 300)
        self.assertEqual(self.write(2, self.fraud, status="completed"), 409)
        for _ in range(2):
            self.assertEqual(self.write(2, self.fraud, status="processing"), "on-hold")
        self.assertIn("remains on-hold", self.ignored("fraud"))
