"""Orders and their notes in WooCommerce's API."""

from __future__ import annotations

from datetime import datetime, timedelta

import pytest
from hypothesis import given
from hypothesis import strategies as st

from cartnet.shop.api.field_types import Note, SingleLine, is_valid
from cartnet.shop.orders import rules
from cartnet.web.woocommerce.notes import plain_text, tracking_numbers
from tests.shop.books.bookshop import ADDRESS, GERMANY
from tests.web.woocommerce.app_fixture import AppTestCase

pytestmark = pytest.mark.standard


class OrderTests(AppTestCase):
    """Order 1 awaits a transfer, 2 is paid, and 3 is shipped."""

    def setUp(self):
        super().setUp()
        self.call("change_settings", expected_version=0, **GERMANY)
        self.put("mug")
        self.bank = self.create_key("bank", payments=True)
        shop = self.console.shop
        login = {"username": "ada", "password": "correct horse"}
        for call in "create_account", "login":
            answer = self.successResultOf(shop.send(shop.shard.leader, call, login))
        session = answer["session"]
        for _ in range(3):
            for call, args in (
                ("add_to_cart", {"item": "mug", "quantity": 1}),
                ("checkout", {"address": ADDRESS}),
            ):
                sent = shop.send(shop.shard.leader, call, args, session=session)
                self.successResultOf(sent)
        self.write(2, self.bank, set_paid=True)
        self.write(3, self.bank, set_paid="true", status="completed")

    def write(self, number, key=None, /, **body):
        """Update an order, and return its status, or else the HTTP status."""
        response = self.wc("PUT", f"orders/{number}", body, key)
        return response.json.get("status", response.status)

    def listed(self, query):
        response = self.wc("GET", f"orders?{query}")
        return (
            [o["id"] for o in response.json]
            if response.status == 200
            else response.status
        )

    def kinds(self, number):
        (order,) = self.staff("GET", f"/orders/search?numbers={number}").json["orders"]
        return [change["what"] for change in order["changes"]]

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


@pytest.mark.parametrize(
    ("note", "numbers"),
    [
        ("Sent on 20260105 with tracking number 1Z999AA101.", ["1Z999AA101"]),
        ('Tracking&nbsp;Number:<a href="/t/11111111">22222222</a><br>By', ["22222222"]),
        ("tracking number (International): 99.00.123456.1", ["99.00.123456.1"]),
        (
            "tracking number AB-123456, tracking number 12345678",
            ["AB-123456", "12345678"],
        ),
        ("The tracking number follows on 2026-01-05: https://a.test/12345678", []),
        (f"tracking number 1234567 {'1' * 36}", []),
        ("Invoice 12345678", []),
        ("&#" + "1" * 5000, []),
    ],
    ids=range(8),
)
def test_tracking_numbers(note, numbers):
    assert tracking_numbers(plain_text(note)) == numbers


@given(
    st.lists(st.text() | st.sampled_from(["tracking number", "<a", ">", "&#", "12345"]))
)
def test_any_note_gives_valid_arguments(parts):
    text = plain_text("".join(parts))
    assert not text or is_valid(text[:500], Note)
    assert all(is_valid(number, SingleLine) for number in tracking_numbers(text))
