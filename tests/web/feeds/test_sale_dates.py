"""The feed dates running sales, and announces each item's next one."""

from datetime import UTC, datetime

import pytest

from cartnet.base.limits import INTEGER_MAX
from cartnet.config.shop import ShopConfig
from cartnet.shop.catalogue import sale_periods
from tests.web.feeds.reader import parse
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard


def may(day, second=0):
    return int(datetime(2099, 5, day, 0, 0, second, tzinfo=UTC).timestamp())


class SaleDateTests(PagesTestCase):
    config = ShopConfig(name="Lumen", currency="EUR", url="https://shop.example")

    def setUp(self):
        super().setUp()
        self.patch(sale_periods, "sale_notice_days", lambda _: 100 * 365)

    def sale(self, percent, starts_at, ends_at, **selection):
        name = f"{percent}-{starts_at}"
        terms = {"percent": percent, "starts_at": starts_at, "ends_at": ends_at}
        return self.call("put_sale", sale=name, **terms, **selection)

    def offers(self):
        wire = self.console.connect()
        wire.send("GET", "/feeds/google.xml")
        self.console.clock.advance(0)
        names = "g:price", "g:sale_price", "g:sale_price_effective_date"
        return {
            item: tuple(entry[name] for name in names if name in entry)
            for item, entry in parse(wire.open_response().read()).items()
        }

    def test_running_sale_lasts_until_the_price_rises(self):
        for item in ("ends", "goes on", "open"):
            self.put(item, price=1000)
        sale = self.sale("20", None, may(3, 30), items=["ends", "goes on"])
        self.sale("30", may(2), may(5), items=["goes on"])
        self.sale("10", None, None)

        start = datetime.fromtimestamp(sale["starts_at"], UTC)
        period = f"{start:%Y-%m-%dT%H:%MZ}/2099-05-"
        expected = {
            "ends": ("10.00 EUR", "8.00 EUR", f"{period}03T00:00Z"),
            "goes on": ("10.00 EUR", "8.00 EUR", f"{period}05T00:00Z"),
            "open": ("10.00 EUR", "9.00 EUR"),
        }
        self.assertEqual(self.offers(), expected)

    def test_chain_of_sales_has_its_end(self):
        self.put("lamp", price=1000)
        for day in range(1, 26):
            self.sale("20", may(day), may(day + 1))

        period = "2099-05-01T00:00Z/2099-05-26T00:00Z"
        self.assertEqual(self.offers()["lamp"], ("10.00 EUR", "8.00 EUR", period))

    def test_next_sale_is_not_announced_if_it_makes_an_item_free(self):
        self.put("bead", price=1)
        self.sale("50", may(1), may(3))
        self.assertEqual(self.offers()["bead"], ("0.01 EUR",))

    def test_each_item_announces_its_next_sale(self):
        for item in ("first", "excluded", "open"):
            self.put(item, price=1000)
        self.put("reduced", price=1000, compare_at_price=1200)
        self.sale("20", may(1, 30), may(3), excluded_items=["excluded", "open"])
        self.sale("50", may(10), may(12), excluded_items=["open"])
        self.sale("10", may(20), None)

        expected = {
            "first": ("10.00 EUR", "8.00 EUR", "2099-05-01T00:01Z/2099-05-03T00:00Z"),
            "excluded": (
                "10.00 EUR",
                "5.00 EUR",
                "2099-05-10T00:00Z/2099-05-12T00:00Z",
            ),
            "open": ("10.00 EUR", "9.00 EUR", "2099-05-20T00:00Z/2100-05-20T00:00Z"),
            "reduced": ("12.00 EUR", "10.00 EUR"),
        }
        self.assertEqual(self.offers(), expected)

    def test_times_that_google_cannot_express(self):
        for item in ("brief", "endless", "never"):
            self.put(item, price=1000)
        self.sale("10", may(1, 10), may(1, 50), items=["brief"])
        self.sale("20", may(1), INTEGER_MAX, items=["endless"])
        self.sale("30", INTEGER_MAX - 1, None, items=["never"])

        expected = {
            "brief": ("10.00 EUR",),
            "endless": ("10.00 EUR", "8.00 EUR", "2099-05-01T00:00Z/9999-12-31T23:59Z"),
            "never": ("10.00 EUR",),
        }
        self.assertEqual(self.offers(), expected)

    def test_next_sale_is_announced_only_from_the_lowest_price_of_30_days(self):
        self.call(
            "change_settings", expected_version=0, currency="EUR", prior_prices=True
        )
        self.put("steady", price=1000)
        self.put("raised", price=900)
        self.console.clock.advance(5)
        self.put("raised", price=1000)
        now = self.sale("5", None, None, items=["other"])["starts_at"]
        self.sale("20", now + 24 * 3600, None)

        offers = self.offers()
        self.assertEqual(offers["steady"][:2], ("10.00 EUR", "8.00 EUR"))
        self.assertEqual(offers["raised"], ("10.00 EUR",))
