"""Apps see a swapped order's new items, and keep the ids that they have stored."""

from itertools import count

import pytest

from tests.web.woocommerce.orders_fixture import OrdersTestCase

pytestmark = pytest.mark.standard

DATE = "2099-03-31"
OTHER_LINES = ("tax_lines", "shipping_lines", "coupon_lines")


class SwapTests(OrdersTestCase):
    """Order 4 is paid, and has two units of m and a mug, with a discount code."""

    def setUp(self):
        super().setUp()
        self._keys = count()
        for item in "m", "l":
            self.put(item)
        self.put("xl", preorder_date=DATE)
        self.call("put_discount", code="TEN", percent="10")
        self.buy("m", "m", "mug", discount_code="TEN")
        self.write(4, self.bank, set_paid=True)

    def post(self, number, path, body):
        headers = {
            "Authorization": f"Bearer {self._session}",
            "Idempotency-Key": f"k{next(self._keys)}",
        }
        path = f"/orders/{self.stored(number)['id']}/{path}"
        response = self.console.api("POST", path, body, **headers)
        self.assertLess(response.status, 300, response.body)

    def swap(self, item, quantity, to, number=4):
        """Swap some units, and return the order as an app then sees it."""
        swaps = [{"item": item, "quantity": quantity, "to": to}]
        self.post(number, "swaps", {"swaps": swaps})
        return self.read(number)

    def read(self, number=4):
        return self.wc("GET", f"orders/{number}").json

    def test_new_item_has_a_new_line(self):
        before, (large,) = self.read(), self.wc("GET", "products?sku=l").json
        self.console.clock.advance(2)

        after = self.swap("m", 2, "l")

        new, mug = after["line_items"]
        self.assertEqual((new["sku"], new["product_id"]), ("l", large["id"]))
        self.assertEqual(new["total"], before["line_items"][0]["total"])
        self.assertNotIn(new["id"], line_ids(before).values())
        self.assertEqual(mug, before["line_items"][1])
        self.assertGreater(after["date_modified_gmt"], before["date_modified_gmt"])

    def test_split_and_merge_change_no_other_line(self):
        before = self.read()

        split = self.swap("m", 1, "l")
        merged = self.swap("m", 1, "l")
        single = self.swap("l", 2, "mug")

        new = line_ids(split)["l"]
        self.assertEqual(line_ids(split), line_ids(before) | {"l": new})
        self.assertEqual(line_ids(merged), {"mug": line_ids(before)["mug"], "l": new})
        self.assertEqual(line_ids(single), {"mug": line_ids(before)["mug"]})
        for after in split, merged, single:
            for field in (*OTHER_LINES, "total", "total_tax"):
                self.assertEqual(after[field], before[field])

    def test_merge_behind_another_rate_keeps_the_tax_lines(self):
        self.put("book", tax_class="reduced")
        self.buy("m", "book", "l")
        before = self.read(5)

        after = self.swap("m", 1, "l", number=5)

        self.assertEqual(len(before["tax_lines"]), 2)
        self.assertEqual(after["tax_lines"], before["tax_lines"])

    def test_id_is_not_used_again(self):
        orders = [self.read(), self.swap("m", 2, "l"), self.swap("l", 2, "m")]

        self.assertEqual(len({each["line_items"][0]["id"] for each in orders}), 3)

    def test_refund_names_the_new_line(self):
        order = self.swap("m", 1, "l")

        self.post(4, "refunds", {"lines": [{"item": "l", "quantity": 1}]})

        (refund,) = self.wc("GET", "orders/4/refunds").json
        (link,) = refund["line_items"][0]["meta_data"]
        self.assertEqual(link["value"], str(line_ids(order)["l"]))

    def test_new_preorder_date_shifts_no_entry(self):
        self.write(4, meta_data=[{"key": "erp", "value": "A7"}])
        before = self.read()

        after = self.swap("m", 2, "xl")

        self.assertEqual(entry(after, "erp"), entry(before, "erp"))
        self.assertEqual(entry(after, "preorder_date")["value"], DATE)
        ids = [each["id"] for each in after["meta_data"]]
        self.assertEqual(len(set(ids)), len(ids))

    def test_lost_preorder_date_shifts_no_entry(self):
        self.buy("xl")
        self.write(5, meta_data=[{"key": "erp", "value": "A7"}])
        before = self.read(5)

        after = self.swap("xl", 1, "l", number=5)

        self.assertEqual(entry(after, "erp"), entry(before, "erp"))
        self.assertNotIn("preorder_date", [each["key"] for each in after["meta_data"]])


def line_ids(order):
    return {line["sku"]: line["id"] for line in order["line_items"]}


def entry(order, key):
    (found,) = [each for each in order["meta_data"] if each["key"] == key]
    return found
