"""Orders and their notes in WooCommerce's API."""

from datetime import datetime, timedelta

import pytest

from cartnet.shop.orders import rules
from tests.web.woocommerce.orders_fixture import OrdersTestCase

pytestmark = pytest.mark.standard


class OrderTests(OrdersTestCase):
    def listed(self, query):
        response = self.wc("GET", f"orders?{query}")
        return (
            [o["id"] for o in response.json]
            if response.status == 200
            else response.status
        )

    def test_filters(self):
        for query, expected in {
            "": [3, 2, 1],
            "orderby=id&order=asc&offset=1&per_page=1": [2],
            "page=2": [],
            "status[]=processing&status[]=on-hold": [2, 1],
            "status=any,completed&customer=0&search=lovelace": [3, 2, 1],
            "status=failed": [],
            "customer=5": [],
            "include=1,2&exclude[0]=2": [1],
            "after=2999-01-01T00:00:00": [],
            "before=1970-01-01T00:00:00": [],
            "status=shipped": 400,
            "product=1": 400,
            "orderby=title": 400,
            "include=-1": 400,
        }.items():
            self.assertEqual(self.listed(query), expected, query)

    def test_page_is_full_although_a_response_holds_one_order(self):
        self.patch(rules, "page_by_size", lambda found: list(found)[:1])
        self.assertEqual(self.listed(""), [3, 2, 1])

    def test_periods_overlap_and_keep_their_orders(self):
        first = self.wc("GET", "orders/2").json["date_modified"]
        self.console.clock.advance(100)
        self.write(2, status="completed")

        def later(seconds):
            return (
                datetime.fromisoformat(first) + timedelta(seconds=seconds)
            ).isoformat()

        self.assertEqual(self.listed(f"modified_after={later(129)}"), [2])
        self.assertEqual(self.listed(f"modified_after={later(135)}"), [])
        (order,) = self.wc("GET", f"orders?include=2&modified_before={later(50)}").json
        self.assertEqual(
            (order["status"], order["date_modified"]), ("completed", first)
        )

    def test_status_neither_pays_nor_moves_back(self):
        for number, key, status, expected in (
            (1, self.bank, "processing", "on-hold"),
            (1, self.bank, "completed", 409),
            (2, None, "cancelled", 409),
            (2, self.bank, "refunded", 400),
            (3, None, "processing", "completed"),
            (3, self.bank, "cancelled", 409),
            (4, None, "completed", 404),
        ):
            self.assertEqual(self.write(number, key, status=status), expected)
        self.assertEqual(self.write(1, set_paid=True), 403)
        self.assertEqual(self.write(1, status="cancelled"), "cancelled")
        self.assertEqual(self.write(2, self.bank, status="cancelled"), "cancelled")
        (refund,) = self.wc("GET", "orders/2/refunds").json
        self.assertEqual(refund["amount"], "17.40")

    def test_set_paid_promises_no_refund_for_a_cancelled_order(self):
        both = {"set_paid": True, "status": "cancelled"}
        self.assertEqual(self.write(1, self.bank, **both), 409)
        self.write(1, status="cancelled")
        self.assertEqual(self.write(1, self.bank, set_paid=True), 409)
        self.assertEqual(self.kinds(1), ["cancelled"])

    def test_whole_order_can_be_written_back_but_not_edited(self):
        entry = {"key": "erp", "value": {"ids": [7]}}
        self.write(2, meta_data=[entry])
        order = self.wc("GET", "orders/2").json
        self.assertEqual(order["meta_data"][-1]["value"], entry["value"])

        self.assertEqual(self.write(2, **order | {"status": "completed"}), "completed")
        for edit in (
            {"shipping": {"city": "Bonn"}},
            {"line_items": [order["line_items"][0] | {"quantity": 0}]},
            {"fee_lines": [{"total": "1"}]},
            {"meta_data": [1]},
        ):
            self.assertEqual(self.write(2, **edit), 400, edit)
        self.assertEqual(self.kinds(2), ["paid", "noted", "shipped"])

    def test_batch_fails_entry_by_entry(self):
        update = [{"id": number, "status": "completed"} for number in (1, "2")]
        unpaid, paid = self.wc("POST", "orders/batch", {"update": update}).json[
            "update"
        ]
        self.assertEqual(unpaid["error"]["data"]["status"], 409)
        self.assertEqual(paid["status"], "completed")

    def test_long_note_is_stored_once_and_yields_its_tracking_number(self):
        note = {"note": "Mug & cup, " * 60 + "tracking number RR123456785DE"}
        for number, kinds in (1, ["noted"]), (2, ["paid", "tracked", "noted"]):
            path = f"orders/{number}/notes"
            added = self.wc("POST", path, note).json
            self.assertEqual(self.wc("POST", path, note).json, added)
            self.assertEqual(self.wc("GET", path).json, [added])
            self.assertEqual(self.wc("GET", f"{path}?offset=100").json, [])
            self.assertEqual(self.kinds(number), kinds)

    def test_single_notes_and_refunds(self):
        note = self.wc("POST", "orders/2/notes", {"note": "Wrap it."}).json
        self.write(2, self.bank, status="cancelled")
        (refund,) = self.wc("GET", "orders/2/refunds").json
        for kind, entry in ("notes", note), ("refunds", refund):
            self.assertEqual(
                self.wc("GET", f"orders/2/{kind}/{entry['id']}").json, entry
            )
            for number, other in (3, entry["id"]), (2, entry["id"] + 1), (2, 0):
                response = self.wc("GET", f"orders/{number}/{kind}/{other}")
                self.assertEqual(response.status, 404)

    def test_meta_data_by_id(self):
        def put(*entries):
            written = self.wc("PUT", "orders/2", {"meta_data": entries}).json
            return {e["id"]: (e["key"], e["value"]) for e in written["meta_data"]}

        a, b, c = put(*({"key": key, "value": 1} for key in "abc"))
        self.assertEqual(put({"id": a, "value": None}), {b: ("b", 1), c: ("c", 1)})
        self.assertEqual(put({"id": str(b), "value": 2}), {b: ("b", 2), c: ("c", 1)})
        renamed = put({"id": b, "key": "d", "value": 3})
        self.assertEqual(list(renamed.values()), [("c", 1), ("d", 3)])
        self.assertEqual(put({"id": c, "key": "d", "value": 3}), renamed)
        self.assertEqual(self.write(2, meta_data=[{"id": a, "value": 1}]), 400)

        # An outdated copy must not take a newer entry for the one that was deleted.
        (_, d) = renamed
        put({"id": d, "value": None})
        put({"key": "e", "value": 4})
        entries = put({"id": d, "key": "d", "value": 3})
        self.assertEqual(sorted(entries.values()), [("c", 1), ("d", 3), ("e", 4)])
        self.assertEqual(entries[d], ("d", 3))
        self.assertEqual(self.stored(2)["meta"], {"c": "1", "d": "3", "e": "4"})

    def test_holds_are_named_in_meta_data_without_shifting_any_id(self):
        def put(*entries):
            written = self.wc("PUT", "orders/1", {"meta_data": entries}).json
            return {each.pop("key"): each for each in written["meta_data"]}

        unpaid = put({"key": "a", "value": 1})
        self.assertEqual(unpaid["shipping_holds"]["value"], "unpaid")

        self.write(1, self.bank, set_paid=True)
        outdated_copy = [{"key": key, **entry} for key, entry in unpaid.items()]
        paid = put(*outdated_copy)

        self.assertEqual((paid["a"], "shipping_holds" in paid), (unpaid["a"], False))
        self.assertEqual(self.stored(1)["meta"], {"a": "1"})

    def test_app_cannot_ship_goods_that_are_refunded(self):
        refund = {"lines": [{"item": "mug", "quantity": 1}]}
        headers = {"Authorization": f"Bearer {self._session}", "Idempotency-Key": "k"}
        self.console.api(
            "POST", f"/orders/{self.stored(2)['id']}/refunds", refund, **headers
        )

        self.assertEqual(self.write(2, status="processing"), "on-hold")
        self.assertEqual(self.write(2, status="completed"), 409)

    def test_lines_name_their_tax_class_and_shipping_method(self):
        self.put("book", tax_class="reduced")
        self.put("voucher", tax_class="exempt")
        self.buy("mug", "book", "voucher", shipping_method="pickup")
        self.put("book", tax_class="changed")
        first, second, last = (self.wc("GET", f"orders/{n}").json for n in (1, 2, 4))
        classes = [line["tax_class"] for line in last["line_items"]]
        self.assertEqual(classes, ["", "reduced", "exempt"])
        ids = [
            int(o["shipping_lines"][0]["instance_id"]) for o in (first, second, last)
        ]
        self.assertTrue(0 < ids[0] == ids[1] != ids[2])

        self.assertEqual(self.write(4, **last), "on-hold")

    def test_line_without_a_class_gets_that_of_its_rate(self):
        self.put("book", tax="7")
        self.buy("book")
        (line,) = self.wc("GET", "orders/4").json["line_items"]
        self.assertEqual(line["tax_class"], "reduced")

    def test_ignored_parts_are_listed(self):
        copy = self.wc("GET", "orders/2").json
        self.console.clock.advance(5)
        self.write(2, **copy | {"status": "completed"})
        self.write(2, **copy | {"status": "completed"})
        self.wc("POST", "orders/2/notes", {"note": "Hello", "customer_note": False})
        hook = {"topic": "order.created", "delivery_url": "http://localhost:1/"}
        self.wc("PUT", "webhooks/1", self.wc("POST", "webhooks", hook).json)
        self.assertEqual(self.ignored(), "")

        vat_id = {"key": "vat_id", "value": "DE1"}
        self.write(2, status="processing", payment_method="cod", meta_data=[vat_id])
        self.write(1, transaction_id="t1", tracking_code="A")
        for note in "x" * 501, "Return label, tracking number RR123456785DE":
            self.wc("POST", "orders/2/notes", {"note": note, "customer_note": True})
        self.wc("POST", "webhooks", hook | {"api_version": "legacy_v3"})
        listed = self.ignored()
        for part in (
            *("processing", "payment_method", "vat_id", "transaction_id", "cut to 500"),
            *("tracking_code", "customer_note", "a return", "api_version"),
        ):
            self.assertIn(part, listed)
        self.assertNotIn("tracking", self.stored(2))
