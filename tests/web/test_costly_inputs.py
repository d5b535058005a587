"""Inputs that are costly to convert are kept off the reactor, or split into turns."""

from dataclasses import replace

import pytest
from twisted.internet.defer import Deferred, execute

from cartnet.shop.pages import markdown
from cartnet.web.files import shipment_orders, shipment_upload
from cartnet.web.woocommerce import descriptions, orders, wire
from tests.shop.memory import memory_seams
from tests.web import http_harness
from tests.web.woocommerce.app_fixture import basic
from tests.web.woocommerce.orders_fixture import OrdersTestCase

pytestmark = pytest.mark.standard


class CostlyInputTests(OrdersTestCase):
    def setUp(self):
        self.place = "reactor"
        self.held = None
        self.patch(
            http_harness,
            "memory_seams",
            lambda *args: replace(memory_seams(*args), in_thread=self.in_thread),
        )
        super().setUp()
        self.mug = f"products/{self.wc('GET', 'products?sku=mug').json[0]['id']}"

    def in_thread(self, function, *args):
        if self.held is not None:
            self.held.append(Deferred())
            return self.held[-1].addCallback(lambda _: function(*args))
        self.place = "thread"
        result = execute(function, *args)
        self.place = "reactor"
        return result

    def watch(self, module, name):
        """Return a list that receives the place of each call of a function."""
        places, function = [], getattr(module, name)

        def record(*args, **options):
            places.append(self.place)
            return function(*args, **options)

        self.patch(module, name, record)
        return places

    def upload(self, rows):
        wire = self.console.connect()
        body = f"Order,Tracking\n{''.join(rows)}".encode()
        bearer = f"Bearer {self._session}"
        wire.send("POST", "/api/v1/shipments.csv", body, Authorization=bearer)
        return wire

    def count_threads(self, paths, **headers):
        """Request the paths at once, and return the most threads that they occupy."""
        self.held, most = [], 0
        wires = [self.console.connect(secure=True) for _ in paths]
        for each, path in zip(wires, paths, strict=True):
            each.send("GET", path, **headers)
        while self.held:
            most = max(most, len(self.held))
            self.held.pop(0).callback(None)
        self.assertEqual({each.read_response().status for each in wires}, {200})
        return most

    def test_visitors_share_one_thread(self):
        for number in range(5):
            self.put(f"cup{number}", description_markdown=f"*{number}*")
        self.assertEqual(self.count_threads([f"/items/cup{n}" for n in range(5)]), 1)

    def test_apps_leave_threads_for_logins(self):
        paths = ["/wp-json/wc/v3/orders"] * 5
        self.assertEqual(self.count_threads(paths, Authorization=basic(self.key)), 3)

    def test_description_is_converted_in_a_thread(self):
        places = self.watch(descriptions, "to_markdown")
        written = self.wc("PUT", self.mug, {"description": "<b>Big</b>"}).json
        self.assertEqual(written["description"], "<p><strong>Big</strong></p>\n")
        self.assertEqual(places, ["thread"])

    def test_long_description_is_converted_in_another_process(self):
        places = self.watch(descriptions, "to_markdown")
        html = f"<!--{'x' * 1_000_000}--><b>Big</b>"
        written = self.wc("PUT", self.mug, {"description": html}).json
        self.assertEqual(written["description"], "<p><strong>Big</strong></p>\n")
        self.assertEqual(places, [])

    def test_markdown_is_rendered_in_a_thread(self):
        self.put("mug", description_markdown="*Tall*")
        places = self.watch(markdown, "render")
        self.assertIn(b"<em>Tall</em>", self.get("/items/mug"))
        self.assertIn("<em>Tall</em>", self.wc("GET", self.mug).json["description"])
        self.assertEqual(set(places), {"thread"})

    def test_page_of_orders_is_converted_in_a_thread(self):
        places = self.watch(orders, "order_body")
        self.wc("GET", "orders")
        self.assertEqual(places, ["thread"] * 3)

    def test_only_the_ignored_fields_that_are_kept_are_compared(self):
        places = self.watch(wire, "is_changed")
        self.write(1, **{f"field{number}": 1 for number in range(1000)})
        self.assertEqual(len(places), 20)
        self.assertEqual(self.ignored().count("was ignored"), 20)

    def test_only_the_written_fields_of_a_line_are_compared(self):
        (line,) = self.wc("GET", "orders/1").json["line_items"]
        places = self.watch(orders, "_is_unchanged")
        self.write(1, line_items=[{"id": line["id"]}] * 100)
        self.assertLess(len(places), 250)

    def test_recipients_are_compared_in_a_thread(self):
        places = self.watch(shipment_upload, "_compare")
        wire = self.upload(f"{order},AB123456789\n" for order in (1, 2))
        self.assertEqual(wire.read_response().status, 200)
        self.assertEqual(places, ["thread"] * 4)

    def test_order_numbers_of_a_file_are_read_in_a_thread(self):
        places = self.watch(shipment_orders, "parse_name")
        self.assertEqual(self.upload(["#2,AB123456789"]).read_response().status, 200)
        self.assertEqual(places, ["thread"])

    def test_many_invalid_order_ids_take_several_turns(self):
        wire = self.upload(f"{'x y' * 30}{n},AB123456789\n" for n in range(120))
        self.assertFalse(wire.has_response)
        self.console.clock.advance(0)
        self.assertEqual(len(wire.read_response().json["rows"]), 120)
