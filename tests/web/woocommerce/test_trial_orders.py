"""A test order, as apps see it."""

import pytest

from tests.web.woocommerce.orders_fixture import OrdersTestCase

pytestmark = pytest.mark.standard


class TrialOrderTests(OrdersTestCase):
    """Order 4 came through a trial link, and awaits an outside payment."""

    def setUp(self):
        super().setUp()
        methods = [{"id": "outside"}]
        self.call("change_settings", expected_version=1, payment_methods=methods)
        self.buy("mug", trial=self.staff("POST", "/trial-link", {}).json["trial"])

    def entries(self, number):
        return self.wc("GET", f"orders/{number}").json["meta_data"]

    def marks(self, number):
        return [e["value"] for e in self.entries(number) if e["key"] == "test_order"]

    def test_only_it_is_marked(self):
        self.assertEqual((self.marks(2), self.marks(4)), ([], ["yes"]))

    def test_mark_ends_with_real_money_even_if_an_app_wrote_it_back(self):
        self.write(4, meta_data=self.entries(4))
        self.write(4, self.bank, set_paid=True, meta_data=self.entries(4))

        self.assertEqual(self.marks(4), [])
