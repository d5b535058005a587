"""The page of an item: its details, variants and structured data."""

import itertools
import random

import pytest
from msgspec.structs import replace

from cartnet.shop.settings.entries import ShippingMethod, TaxRate
from cartnet.shop.settings.model import Settings
from cartnet.web.pages import item_page
from cartnet.web.pages.catalogue import DisplayItem
from cartnet.web.pages.prices import price_note
from cartnet.web.pages.variants import VariantChoice
from tests.web.pages.documents import Document, crawl
from tests.web.pages.shop_fixture import ORIGIN, PICTURES, PagesTestCase

pytestmark = pytest.mark.standard

SCHEMA = "https://schema.org"


class ItemTests(PagesTestCase):
    """An item without variants."""

    def test_details(self) -> None:
        """People, link previews and search engines get the same facts."""
        self.put(
            "L 1/2",
            "Lamp",
            description="Brass.\n\nTwo\nlines.",
            category="Light > Desk",
            compare_at_price=2000,
            pictures=[PICTURES[0], "https://cdn.example/b.jpg"],
        )
        url = f"{ORIGIN}/items/L%201%2F2"
        first_picture = f"{ORIGIN}/pictures/{PICTURES[0]}"

        page = self.page("/items/L%201%2F2?ref=mail")

        self.assertEqual(page.texts("title"), ["Lamp · Lumen"])
        self.assertEqual(page.canonical, url)
        self.assertEqual(
            page.texts("div[@id='description']/p"), ["Brass.", "Two\nlines."]
        )
        self.assertEqual(page.texts("ol/li"), ["Shop", "Light", "Desk", "Lamp"])
        gallery = "div[@class='item-large']/img"
        self.assertEqual(
            page.values(f"{gallery}[@loading='lazy']", "id"), ["picture-2"]
        )
        self.assertEqual(page.values(f"{gallery}[@srcset]", "id"), ["picture-1"])
        self.assertEqual(page.meta["description"], "Brass. Two lines.")
        self.assertEqual(
            {name: text for name, text in page.meta.items() if name[:3] == "og:"},
            {
                "og:type": "product",
                "og:title": "Lamp",
                "og:site_name": "Lumen",
                "og:description": "Brass.\n\nTwo\nlines.",
                "og:url": url,
                "og:image": first_picture,
            },
        )
        self.assertEqual(
            page.structured_data["Product"],
            {
                "@context": SCHEMA,
                "@type": "Product",
                "name": "Lamp",
                "sku": "L_1/2",
                "url": url,
                "description": "Brass.\n\nTwo\nlines.",
                "category": "Light > Desk",
                "image": [first_picture, "https://cdn.example/b.jpg"],
                "offers": {
                    "@type": "Offer",
                    "url": url,
                    "price": "12.50",
                    "priceCurrency": "EUR",
                    "availability": f"{SCHEMA}/InStock",
                    "priceSpecification": {
                        "@type": "UnitPriceSpecification",
                        "priceType": f"{SCHEMA}/StrikethroughPrice",
                        "price": "20.00",
                        "priceCurrency": "EUR",
                    },
                },
            },
        )

    def test_not_found(self) -> None:
        """Unknown, hidden and invalid ids have status 404, even for the operator."""
        self.put("secret", hidden=True)
        session = f"Bearer {self.console.operator()}"
        for item in ("nothing", "secret", "%00", "%ff", "x" * 500):
            response = self.console.request(
                "GET", f"/items/{item}", Authorization=session
            )
            self.assertEqual(response.status, 404, item)
            self.assertEqual(Document(response.body).texts("h1"), ["Product not found"])

    def test_price_notes(self) -> None:
        """The note says what the price includes, and what the checkout adds."""
        item = DisplayItem("a", "A", 100, 1)
        parcel, store = (
            ShippingMethod("p", "P", 1),
            ShippingMethod("s", "S", 0, pickup=True),
        )
        rates = (TaxRate(country="DE", tax_class="standard", rate="19"),)
        post = ShippingMethod("q", "Q", 1, free_from=15000)
        net = Settings(
            tax="7", prices_include_tax=False, shipping_methods=(parcel, post)
        )
        for shop, shown, note in (
            (Settings(), item, ""),
            (
                Settings(tax="8.1", shipping=0),
                item,
                "Includes 8.1\xa0% tax. Free shipping.",
            ),
            (Settings(tax="19"), replace(item, tax="0"), ""),
            (
                Settings(tax_rates=rates, shipping_methods=(store,)),
                item,
                "Tax included. Pickup only.",
            ),
            (
                Settings(shipping=590, shipping_free_from=5000),
                item,
                "Shipping 5.90, free from 50.00.",
            ),
            (
                Settings(shipping=700, shipping_methods=(store, post)),
                item,
                "Shipping 0.01, free from 150.00.",
            ),
            (net, item, "Tax and shipping are calculated at checkout."),
            (net, replace(item, requires_shipping=False), "Tax is added at checkout."),
        ):
            self.assertEqual(price_note(shop, shown), note)


class VariantTests(PagesTestCase):
    """Choosing among the variants of a product."""

    def test_options_are_chosen_separately(self) -> None:
        """Nothing can be bought until both a size and a colour have been chosen."""
        self.put_variant("XL", "Red", price=5500)
        self.put_variant("XL", "Blue", price=5600, stock=0)
        self.put_variant("S", "Red", price=4900, description="Linen.")
        self.put_variant("M", "Blue", price=4900, picture=PICTURES[1])
        self.put_variant("M", "Red", price=4900, picture=PICTURES[2])

        start = self.page("/items/S-Red?choose")
        sized = self.page(start.link("XL"))
        chosen = self.page(sized.link("Red"))

        self.assertEqual(
            start.texts("a[@class='option']"), ["S", "M", "XL", "Blue", "Red"]
        )
        self.assertEqual(start.texts("p[@id='item-price']"), ["from €49.00"])
        self.assertEqual(start.meta["og:url"], f"{ORIGIN}/items/S-Red?choose")
        self.assertEqual(start.canonical, f"{ORIGIN}/items/S-Red")
        self.assertEqual((start.chosen_item, sized.chosen_item), (None, None))
        self.assertEqual(sized.texts("button[@id='choose']"), ["Choose Colour"])
        self.assertEqual(sized.texts("a[@data-sold-out]"), ["Blue Sold out"])
        self.assertEqual(chosen.chosen_item, "XL-Red")
        self.assertEqual(chosen.texts("title"), ["Shirt, XL / Red · Lumen"])
        self.assertEqual(chosen.texts("div[@id='description']"), ["Linen."])
        self.assertIn(PICTURES[2], self.page("/items/S-Red").meta["og:image"])
        group = chosen.structured_data["ProductGroup"]
        self.assertEqual(group["variesBy"], [f"{SCHEMA}/size", f"{SCHEMA}/color"])
        offers = {
            (each["size"], each["color"]): each["offers"]
            for each in group["hasVariant"]
        }
        self.assertEqual(len(offers), 5)
        self.assertEqual(offers["XL", "Blue"]["price"], "56.00")
        self.assertEqual(offers["XL", "Blue"]["availability"], f"{SCHEMA}/OutOfStock")

    def test_unnamed_options(self) -> None:
        """Variants without named options form one list, in natural order."""
        for size in ("XL", "S", "L"):
            self.put(size, group="Shirt", option=size, stock=int(size != "S"))

        page = self.page("/items/L?choose")

        self.assertEqual(
            page.values("a[@class='option']", "data-item"), ["S", "L", "XL"]
        )
        self.assertEqual(page.texts("button[@id='choose']"), ["Choose a size"])
        self.put("L", group="Shirt", option="L", stock=0)
        self.assertEqual(self.page("/items/L?choose").chosen_item, "XL")

    def test_many_variants_are_paged(self) -> None:
        """Past the limit, a page lists some variants and links to the next ones."""
        self.patch(item_page, "VARIANTS_BY_OPTION_MAX", 8)
        self.patch(item_page, "RESULTS_PER_PAGE_MAX", 4)
        for n in range(8):
            self.put_variant(str(n // 2), "RG"[n % 2])
        self.assertEqual(len(self.page("/items/0-R").texts("div[@data-reminder]")), 2)
        self.put_variant("9", "R")

        pages = [page for _, page in crawl(self.get) if page and page.chosen_item]

        self.assertEqual(len({page.chosen_item for page in pages}), 9)
        self.assertEqual(max(len(p.texts("a[@class='option']")) for p in pages), 5)

    def test_every_variant_is_reachable(self) -> None:
        """However sparse the combinations, links lead from any variant to any other.

        Each link also has the effect that its label promises.
        """
        combinations = list(itertools.product("abc", "de", "fgh"))
        for seed in range(60):
            rng = random.Random(seed)
            variants = {
                "".join(values): DisplayItem(
                    "".join(values),
                    "x",
                    1,
                    rng.randrange(2),
                    options=dict(zip("XYZ", values, strict=True)),
                )
                for values in rng.sample(combinations, rng.randint(2, 12))
            }
            queue = [(f"/items/{rng.choice(list(variants))}", None)]
            seen, reached = set(), set()
            for url, promised in queue:
                item, has_query, choose = url[7:].partition("?choose=")
                choice = VariantChoice(
                    variants[item], [*variants.values()], choose if has_query else None
                )
                options = choice.options()
                if promised:
                    self.assertIn(promised, [each.chosen for each in options], seed)
                if choice.is_complete:
                    reached.add(item)
                links = {(v.url, v.name) for each in options for v in each.values}
                queue += links - seen
                seen |= links
            self.assertEqual(reached, set(variants), seed)
