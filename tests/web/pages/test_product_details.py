"""Titles, descriptions, brands, unit prices and related products on the pages."""

import math
import random
from fractions import Fraction

import pytest

from cartnet.shop.api.field_types import CONTENT_UNITS
from cartnet.shop.pages import markdown
from cartnet.web.pages.catalogue import (
    EXTRA_WAIT_SECONDS_MAX,
    EXTRAS_PAUSE_SECONDS,
    DisplayItem,
)
from cartnet.web.pages.unit_prices import UNITS, unit_price
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

UNIT_PRICE = "div[@class='unit-price small muted']"
RELATED = "section[@id='related']/ul/li"


def test_unit_price_is_exact() -> None:
    """It is the quotient rounded half up, for every unit that the API accepts."""
    rng = random.Random(1)
    assert set(UNITS) == set(CONTENT_UNITS)
    for _ in range(500):
        amount = f"{rng.randint(1, 40)}.{rng.choice(['0', '2', '125', '000001'])}"
        unit, price = rng.choice(CONTENT_UNITS), rng.randrange(100, 10**11)
        item = DisplayItem("a", "A", price, 1, net_content=f"{amount} {unit}")
        exact = price / Fraction(amount) * (1000 if unit in ("g", "ml") else 1)

        shown = unit_price(item, str).split()[0]

        assert int(shown) == math.floor(exact + Fraction(1, 2)), item


class DetailTests(PagesTestCase):
    def test_title_brand_and_gtin(self) -> None:
        """Shoppers never see the group, nor a GTIN with a wrong check digit."""
        first = {"title": "Linen <shirt>", "brand": "Flax & Co"}
        self.put_variant("S", "Red", gtin="4006381333931", price=900, **first)
        self.put_variant("M", "Red", gtin="4006381333932")

        good, bad = self.page("/items/S-Red"), self.page("/items/M-Red")

        self.assertEqual(self.page("/").texts("li/h2"), ["Linen <shirt>"])
        self.assertEqual(bad.texts("h1") + bad.texts("ol/li")[1:], [first["title"]] * 2)
        self.assertEqual(bad.texts("title"), ["Linen <shirt>, M / Red · Lumen"])
        self.assertIn("Flax & Co", bad.texts("article//p"))
        self.assertIn("GTIN: 4006381333931", good.texts("span"))
        self.assertNotIn(b"4006381333932", self.get("/items/M-Red"))
        group = good.structured_data["ProductGroup"]
        self.assertEqual(group["brand"], {"@type": "Brand", "name": "Flax & Co"})
        self.assertEqual(
            [(each["name"], each.get("gtin13")) for each in group["hasVariant"]],
            [
                ("Linen <shirt>, S / Red", "4006381333931"),
                ("Linen <shirt>, M / Red", None),
            ],
        )

    def test_unit_price_follows_the_variant(self) -> None:
        self.put_variant("S", "Red", price=498, net_content="250 g")
        self.put_variant("L", "Red", price=1500, net_content="1.50 kg")
        small, large = "250\xa0g €19.92 per kg", "1.5\xa0kg €10.00 per kg"

        for url, text in (
            ("/", small),
            ("/items/L-Red?choose", small),
            ("/items/L-Red", large),
        ):
            self.assertEqual(self.page(url).texts(UNIT_PRICE), [text], url)


class DescriptionTests(PagesTestCase):
    def setUp(self) -> None:
        self.rendered = []
        render = markdown.render
        self.patch(markdown, "render", lambda t: self.rendered.append(t) or render(t))
        super().setUp()

    def test_formatted_description(self) -> None:
        """All variants show it, it is rendered once, and crawlers get plain text."""
        text = "# Care\n\n- Wash **cold** <script>\n- [Never](javascript:x) iron"
        self.put_variant("S", "Red", description="Plain.", description_markdown=text)
        self.put_variant("M", "Red")
        self.get("/items/S-Red")

        page = self.page("/items/M-Red")

        self.assertEqual(page.texts("div[@id='description']/h2"), ["Care"])
        self.assertEqual(
            page.texts("div[@id='description']/ul/li"),
            ["Wash cold <script>", "[Never](javascript:x) iron"],
        )
        self.assertEqual(page.meta["description"], "Plain.")
        self.assertEqual(page.structured_data["ProductGroup"]["description"], "Plain.")
        self.assertEqual(self.rendered, [text])


class RelatedTests(PagesTestCase):
    def test_other_products_in_stock(self) -> None:
        self.put_variant("S", "Red", category="Wear", price=1)
        self.put_variant("M", "Red")
        self.put("hat", category="Wear > Hats")
        self.put("gone", category="Wear", stock=0)
        self.put("secret", category="Wear", hidden=True)
        self.put("lamp", category="Light")

        page = self.page("/items/M-Red")

        self.assertEqual(page.values(RELATED, "data-item"), ["hat"])
        self.assertEqual(page.link("Show all"), "/categories/Wear")
        self.assertEqual(self.page("/items/lamp").texts("section[@id='related']"), [])

    @pytest.mark.full
    def test_pages_differ_and_show_four(self) -> None:
        for item in "abcdefgh":
            self.put(item, category="Letters")

        shown = [
            self.page(f"/items/{item}").values(RELATED, "data-item") for item in "abcd"
        ]

        self.assertEqual({len(set(each)) for each in shown}, {4})
        self.assertGreater(len({item for each in shown for item in each}), 5)

    def test_silent_search(self) -> None:
        """One page waits a moment, the next ones not at all, and none looks stale."""
        self.put("lamp", category="Light")
        self.put("bulb", category="Light")
        self.console.calls.holds = "find_items"
        wire = self.console.connect()
        wire.send("GET", "/items/lamp")
        self.console.clock.advance(EXTRA_WAIT_SECONDS_MAX)
        first = wire.read_response()
        wire.send("GET", "/items/lamp")

        self.assertTrue(wire.has_response)
        self.assertEqual(first.status, 200)
        self.assertEqual(Document(first.body).values("div[@data-stale]", "id"), [])
        self.console.calls.holds = None
        self.console.clock.advance(EXTRAS_PAUSE_SECONDS)
        page = self.page("/items/lamp")
        self.assertEqual(page.values(RELATED, "data-item"), ["bulb"])
