"""The product feed and its report, read by the standard library's parsers."""

from datetime import UTC, datetime, timedelta
from http.client import IncompleteRead

import pytest
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.config.shop import ShopConfig
from cartnet.shop.catalogue import handlers
from cartnet.web.feeds import build, routes
from tests.shop.memory import memory_seams
from tests.web.feeds.reader import parse
from tests.web.pages.shop_fixture import PICTURES, PagesTestCase

pytestmark = pytest.mark.standard

URL = "https://shop.example"


class FeedTests(PagesTestCase):
    config = ShopConfig(name="Lumen & Co", currency="EUR", url=URL)
    caches_pages = True

    def start(self, address="127.0.0.1"):
        wire = self.console.connect(address)
        wire.send("GET", "/feeds/google.xml")
        self.console.clock.advance(0)
        return wire

    def feed(self):
        return parse(self.start().open_response().read())

    def report(self, session=None):
        token = f"Bearer {session or self._session}"
        return self.console.api("GET", "/feed-report", Authorization=token)

    def hold_scans(self):
        """Return a list that gains a Deferred for each scan, to release or fail it."""
        held, call = [], self.console.inventory.call

        def hold(name, *args, **options):
            if name != "scan_items":
                return call(name, *args, **options)
            held.append(Deferred().addCallback(lambda _: call(name, *args, **options)))
            return held[-1]

        self.patch(self.console.inventory, "call", hold)
        return held

    def test_entry_during_a_sale(self):
        self.put("hidden", hidden=True)
        self.put(
            "oil/1",
            "Oil <b> & ]]>",
            description="Cold pressed",
            pictures=[PICTURES[0], "https://cdn.example/a,b%20c.png?x=1&y=2"],
            category="Food > Oil",
            brand="Mill",
            gtin="4006381333931",
            net_content="0.375 l",
            weight_grams=600,
        )
        self.call("put_sale", sale="fifth", percent="20")
        expected = {
            "title": "Oil <b> & ]]>",
            "description": "Cold pressed",
            "link": f"{URL}/items/oil%2F1",
            "g:image_link": f"{URL}/pictures/{PICTURES[0]}",
            "g:additional_image_link": "https://cdn.example/a%2Cb%20c.png?x=1&y=2",
            "g:availability": "in_stock",
            "g:price": "12.50 EUR",
            "g:sale_price": "10.00 EUR",
            "g:unit_pricing_measure": "375ml",
            "g:unit_pricing_base_measure": "1l",
            "g:product_type": "Food > Oil",
            "g:brand": "Mill",
            "g:gtin": "4006381333931",
            "g:shipping_weight": "600 g",
        }
        self.assertEqual(self.feed(), {"oil/1": expected})
        self.assertEqual(self.report().json["problems"], {})

        offer = self.page("/items/oil%2F1").structured_data["Product"]["offers"]
        former = offer["priceSpecification"]
        self.assertEqual((former["price"], offer["price"]), ("12.50", "10.00"))
        self.assertNotIn("referenceQuantity", former)

    def test_preorders(self):
        now = memory_seams(self.console.clock, bytes).wall()
        today = datetime.fromtimestamp(now, UTC).date()
        for item, days, stock in (
            *(("due", 0, 1), ("late", -1, 1), ("far", 366, 1), ("gone", -1, 0)),
        ):
            self.put(item, stock=stock, preorder_date=str(today + timedelta(days)))
        feed = self.feed()

        self.assertEqual(feed["due"]["g:availability_date"], f"{today}T12:00+0000")
        self.assertEqual(feed["late"]["g:availability"], "preorder")
        self.assertEqual(feed["gone"]["g:availability"], "out_of_stock")
        problem = self.report().json["problems"]["preorder_date"]
        self.assertEqual(set(problem["examples"]), {"late", "far"})

    def test_closed_shop_has_nothing_available(self):
        def availabilities():
            pages = [self.page(f"/items/{item}") for item in ("tea", "vase")]
            offers = [page.structured_data["Product"]["offers"] for page in pages]
            in_feed = [entry["g:availability"] for entry in self.feed().values()]
            return in_feed, [offer["availability"].split("/")[-1] for offer in offers]

        self.put("tea")
        self.put("vase", preorder_date="2099-01-01")
        as_usual = ["in_stock", "preorder"], ["InStock", "PreOrder"]
        self.assertEqual(availabilities(), as_usual)

        self.call("change_settings", expected_version=0, currency="EUR", closed=True)
        self.console.clock.advance(1)
        self.assertEqual(availabilities(), (["out_of_stock"] * 2, ["OutOfStock"] * 2))
        self.assertNotIn("g:availability_date", self.feed()["vase"])
        self.assertIn(b"The shop is closed", self.get("/items/tea"))

        self.call("change_settings", expected_version=1, closed=False)
        self.console.clock.advance(1)
        self.assertEqual(availabilities(), as_usual)

    def test_unit_price_without_a_reduction(self):
        self.put("tea", net_content="0.375 l")
        offer = self.page("/items/tea").structured_data["Product"]["offers"]
        unit = offer["priceSpecification"]
        self.assertEqual((unit["price"], unit.get("priceType")), ("12.50", None))
        litre = {"@type": "QuantitativeValue", "value": "1", "unitCode": "LTR"}
        content = litre | {"value": "0.375", "valueReference": litre}
        self.assertEqual(unit["referenceQuantity"], content)

    def test_reserved_barcodes_are_no_identifiers(self):
        reserved = ["500000000005", "20000004", "400000000008", "12000000000005"]
        public = ["5000000000005", "40000008", "24006381333935"]
        for gtin in reserved + public:
            self.put(gtin, gtin=gtin)
        found = {
            gtin: (entry.get("g:gtin"), entry.get("g:identifier_exists"))
            for gtin, entry in self.feed().items()
        }
        expected = {gtin: (gtin, None) for gtin in public}
        self.assertEqual(found, expected | dict.fromkeys(reserved, (None, "no")))
        for gtin, (sent, _) in found.items():
            product = self.page(f"/items/{gtin}").structured_data["Product"]
            self.assertEqual(product.get(f"gtin{len(gtin)}"), sent)

    def test_a_brand_alone_is_no_identifier(self):
        self.put("soap", brand="Mill", picture=PICTURES[0])
        self.assertEqual(self.feed()["soap"]["g:identifier_exists"], "no")
        self.assertEqual(list(self.report().json["problems"]), ["no_gtin"])

    def test_mistyped_barcode_does_not_deny_that_a_brand_has_one(self):
        self.put("mistyped", brand="Mill", gtin="4006381333932")
        self.put("in-store", brand="Mill", gtin="2000000000008")
        found = {k: v.get("g:identifier_exists") for k, v in self.feed().items()}
        self.assertEqual(found, {"mistyped": None, "in-store": "no"})

    def test_every_option_tells_variants_apart(self):
        for item, scent in (("a", "Fig & <Oak>"), ("b", "Rose")):
            self.put(item, group="Candle", options={"Scent": scent, "Size": "S"})
        self.put("c", group="Soap", option="Lime")
        self.put("d", "Plain soap", group="Soap")
        self.put("e")
        found = {
            item: (entry.get("g:item_group_title"), entry.get("g:variant_option"))
            for item, entry in self.feed().items()
        }
        expected = {
            "a": ("Candle", {"Scent": "Fig & <Oak>", "Size": "S"}),
            "b": ("Candle", {"Scent": "Rose", "Size": "S"}),
            "c": ("Soap", {"Variant": "Lime"}),
            "d": ("Soap", {"Variant": "Plain soap"}),
            "e": (None, None),
        }
        self.assertEqual(found, expected)

    def test_each_colour_has_its_own_length_limit(self):
        self.put("a", group="Shirt", options={"Colour": f"{'r' * 41}/blue"})
        self.assertEqual(self.feed()["a"]["g:color"], f"{'r' * 40}/blue")

    def test_a_price_that_was_never_charged_is_not_announced(self):
        self.put("lamp", price=800, compare_at_price=1000, stock=0)
        self.call(
            "change_settings", expected_version=0, currency="EUR", prior_prices=True
        )
        self.page("/")
        lamp = self.feed()["lamp"]
        self.assertEqual(
            (lamp["g:price"], lamp.get("g:sale_price")), ("8.00 EUR", None)
        )
        self.assertEqual(lamp["g:availability"], "out_of_stock")

    def test_variants_share_their_details_across_pages(self):
        self.patch(handlers, "ORDERS_PAGE_BYTES_MAX", 600)
        for number in range(60):
            self.put(f"m{number}")
        for item, size, colour, more in (
            ("a", "S", "Rot", {}),
            ("y", "M", "Blau", {"picture": PICTURES[0], "description": "Leinen"}),
            ("z", "M", "Rot", {"picture": PICTURES[1]}),
        ):
            self.put(
                item, group="Hemd", options={"Größe": size, "Farbe": colour}, **more
            )
        feed = self.feed()
        self.assertEqual(len(feed), 63)
        names = "g:item_group_id", "g:size", "g:color", "description", "g:image_link"
        expected = ["Hemd", "S", "Rot", "Leinen", f"{URL}/pictures/{PICTURES[1]}"]
        self.assertEqual([feed["a"][name] for name in names], expected)
        shown = self.page("/items/a").structured_data["ProductGroup"]["hasVariant"][0]
        self.assertEqual((shown["size"], shown["color"]), ("S", "Rot"))

    def test_long_ids_stay_distinct_and_texts_stay_xml(self):
        for item in ("x" * 50, "x" * 63 + "1", "x" * 63 + "2"):
            self.put(item, group="g" * 64, description="a\uffffb")
        feed = self.feed()
        self.assertEqual([len(each) for each in feed], [50, 50, 50])
        self.assertEqual(len(feed["x" * 50]["g:item_group_id"]), 50)
        group = self.page(f"/items/{'x' * 50}").structured_data["ProductGroup"]
        self.assertEqual({each["sku"] for each in group["hasVariant"]}, set(feed))
        self.assertEqual(group["productGroupID"], feed["x" * 50]["g:item_group_id"])

    def test_only_the_feed_keeps_the_spaces_of_an_id(self):
        """Google would take an item with another id in the feed for a new one."""
        self.put("L 1")
        self.assertEqual(list(self.feed()), ["L 1"])
        self.assertEqual(
            self.page("/items/L%201").structured_data["Product"]["sku"], "L_1"
        )

    def test_variant_with_a_space_needs_a_barcode(self):
        self.put("no group")
        self.put("S-1", group="Shirt", option="1")
        self.put("S 2", group="Shirt", option="2", gtin="4006381333931")
        self.put("S 3", group="Shirt", option="3", gtin="2000000000008")
        self.put("S 4", group="Shirt", option="4")
        problem = self.report().json["problems"]["spaced_sku"]
        self.assertEqual(list(problem["examples"]), ["S 3", "S 4"])

    def test_item_expires_if_its_price_would_be_too_low_after_the_sale(self):
        self.call(
            "change_settings", expected_version=0, currency="EUR", prior_prices=True
        )
        before = {"raised": 80, "unreduced": 60, "steady": 100, "long": 80}
        for item, price in before.items():
            self.put(item, price=price)
            self.put(item, price=100)
        self.console.clock.advance(5)
        now = self.call("put_sale", sale="open", percent="5", items=["x"])["starts_at"]
        self.call("put_sale", sale="short", percent="30", ends_at=now + 3600)
        later = now + 400 * 24 * 3600
        self.call("put_sale", sale="long", percent="30", ends_at=later, items=["long"])

        feed = self.feed()

        end = feed["raised"]["g:sale_price_effective_date"].partition("/")[2]
        self.assertEqual(
            {item: entry.get("g:expiration_date") for item, entry in feed.items()},
            {"raised": end, "unreduced": end, "steady": None, "long": None},
        )
        problem = self.report().json["problems"]["price_after_sale"]
        self.assertEqual(list(problem["examples"]), ["long", "raised", "unreduced"])

    def test_price_that_would_be_too_high_after_the_sale_is_only_reported(self):
        self.put("lamp", price=100, compare_at_price=120)
        now = self.call("put_sale", sale="s", percent="30")["starts_at"]
        self.call("put_sale", sale="s", percent="30", ends_at=now + 3600)
        self.assertNotIn("g:expiration_date", self.feed()["lamp"])
        self.assertIn("price_after_sale", self.report().json["problems"])

    def test_report_is_current_and_only_for_staff(self):
        self.assertEqual(self.feed(), {})
        self.patch(build, "FEED_EXAMPLES_MAX", 2)
        good = {"picture": PICTURES[0], "brand": "Mill"}
        self.put("bare")
        self.put("avif", picture=f"{'a' * 64}.avif")
        self.put("free", price=0, picture=PICTURES[0])
        self.put("tea", gtin="2000000000008", **good)
        self.put("TEA", **good)
        problems = self.report().json["problems"]
        self.assertEqual(
            {why: (p["count"], *p["examples"]) for why, p in problems.items()},
            {
                "no_picture": (1, "bare"),
                "picture_format": (1, "avif"),
                "no_price": (1, "free"),
                "same_id": (2, "TEA", "tea"),
                "bad_gtin": (1, "tea"),
                "no_gtin": (1, "TEA"),
                "no_brand": (3, "avif", "bare"),
            },
        )
        self.assertNotIn("g:gtin", self.feed()["tea"])
        self.assertEqual(self.report(self.console.token()).status, 403)
        self.assertEqual(self.console.api("GET", "/feed-report").status, 401)

    def test_requests_share_a_slow_pass(self):
        self.patch(routes, "FEED_DOWNLOADS_MAX", 3)
        self.put("lamp")
        scans = self.hold_scans()
        gone, *wires, refused = [self.start() for _ in range(4)]
        self.assertEqual(refused.open_response().status, 503)
        gone.transport.loseConnection()
        self.console.clock.pump([20] * 9)
        self.assertTrue(wires[0].has_response)
        scans.pop().callback(None)
        for wire in (*wires, self.start()):
            self.assertEqual(list(parse(wire.open_response().read())), ["lamp"])
        self.assertEqual(scans, [])

        self.console.clock.advance(routes.FEED_SECONDS)
        self.start()
        scans.pop().callback(None)

    def test_one_client_cannot_take_every_download(self):
        self.put("lamp")
        scans = self.hold_scans()
        for host in range(routes.FEED_DOWNLOADS_MAX):
            last = self.start(f"2001:db8::{host}")
        other = self.start("192.0.2.1")
        scans.pop().callback(None)
        wires = last, other, self.start("2001:db8::1")
        self.assertEqual(
            [wire.open_response().status for wire in wires], [503, 200, 200]
        )

    def test_head_does_not_read_the_file(self):
        offsets = []
        self.patch(build.Feed, "read", offsets.append)
        response = self.console.request("HEAD", "/feeds/google.xml")
        self.assertEqual((response.status, offsets), (200, []))

    def test_a_failed_pass_never_looks_complete(self):
        scans = self.hold_scans()
        early = self.start()
        self.console.clock.advance(20)
        late = self.start()
        scans.pop().errback(ApiError("internal", "the scan has failed"))
        self.assertRaises(IncompleteRead, early.open_response().read)
        self.assertEqual(
            [w.open_response().status for w in (late, self.start())], [503, 503]
        )

        self.console.clock.advance(routes.FEED_RETRY_SECONDS)
        wire = self.start()
        scans.pop().callback(None)
        self.assertEqual(wire.open_response().status, 200)


class UnconfiguredTests(PagesTestCase):
    def test_the_feed_needs_an_address(self):
        response = self.console.request("GET", "/feeds/google.xml")
        self.assertEqual(response.status, 404)
        self.assertIn(b"whoever runs your server to set [shop] url", response.body)
