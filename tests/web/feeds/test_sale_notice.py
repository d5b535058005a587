"""Nothing public reveals a sale before its notice begins."""

import pytest

from cartnet.config.shop import ShopConfig
from cartnet.web.feeds import routes
from tests.shop.memory import EPOCH
from tests.web.feeds.reader import parse
from tests.web.woocommerce.app_fixture import AppTestCase

pytestmark = pytest.mark.standard

DAY = 86_400
PUBLIC = (
    *("/", "/items/lamp", "/offers", "/search?q=lamp", "/sitemap.xml"),
    *("/api/v1/shop", "/api/v1/inventory", "/api/v1/items/lamp", "/api/v1/search"),
)


class NoticeTests(AppTestCase):
    config = ShopConfig(name="Lumen", currency="EUR", url="https://shop.example")

    def setUp(self):
        super().setUp()
        self.patch(routes, "FEED_SECONDS", 0)
        self.put("lamp", price=1000)
        self.now = EPOCH + int(self.console.clock.seconds())

    def schedule(self, seconds):
        self.call("put_sale", sale="next", percent="37", starts_at=self.now + seconds)

    def entry(self):
        wire = self.console.connect()
        wire.send("GET", "/feeds/google.xml")
        self.console.clock.advance(0)
        return parse(wire.open_response().read())["lamp"]

    def test_sale_is_secret_until_it_starts(self):
        self.schedule(10)
        self.console.clock.advance(9)
        self.assertNotIn("g:sale_price", self.entry())

    def test_notice_begins_the_given_days_ahead(self):
        self.call("change_settings", expected_version=0, sale_notice_days=2)
        self.schedule(2 * DAY + 10)
        self.console.clock.advance(9)
        self.assertNotIn("g:sale_price", self.entry())
        self.console.clock.advance(1)
        self.assertEqual(self.entry()["g:sale_price"], "6.30 EUR")

    def test_setting_outlasts_a_save_without_it(self):
        self.schedule(DAY)
        steps = [
            ({"currency": "EUR"}, 0),
            ({"sale_notice_days": 0}, 0),
            ({"sale_notice_days": 40}, 40),
            ({"name": "Other"}, 40),
            ({"sale_notice_days": None}, 0),
        ]
        for version, (changes, days) in enumerate(steps):
            self.call("change_settings", expected_version=version, **changes)
            self.assertEqual(self.call("list_sales")["notice_days"], days)
            self.assertEqual("g:sale_price" in self.entry(), days > 0)

    def test_later_sale_changes_nothing_that_others_can_read(self):
        def read():
            products = self.wc("GET", "products").json
            return [self.entry(), products, *map(self.get, PUBLIC)]

        self.call(
            "change_settings", expected_version=0, currency="EUR", prior_prices=True
        )
        self.call("put_sale", sale="now", percent="10", ends_at=self.now + 3 * DAY)
        before = read()
        self.schedule(3 * DAY)
        self.assertEqual(read(), before)
        self.assertEqual(self.console.api("GET", "/sales").status, 401)
