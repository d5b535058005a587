"""The home, category and search pages."""

import pytest
from msgspec.structs import replace

from cartnet.shop.search import finder
from cartnet.shop.search.schema import too_much_work
from cartnet.web.pages.lists.category_links import CATEGORY_LINKS_MAX
from cartnet.web.pages.lists.listings import PRODUCTS_PER_PAGE
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import ORIGIN, PICTURES, PagesTestCase

pytestmark = pytest.mark.standard

CHIPS = "nav[@class='categories']/a"


class ListingTests(PagesTestCase):
    """Lists of products."""

    def test_cards(self) -> None:
        """A card shows the price, a sale and the stock, unless that is untracked."""
        self.put("a", price=10**15, stock=1200, picture=PICTURES[0])
        self.put("b", compare_at_price=2000, stock=2)
        self.put("c", compare_at_price=1250, track_stock=False)
        self.put("d", stock=0)
        self.put("hidden", hidden=True)
        self.put_variant("S", "Red", price=4900, compare_at_price=9900)
        self.put_variant("L", "Red", price=5500, track_stock=False)

        page = self.page("/")

        self.assertEqual(page.cards, ["a", "b", "c", "d", "S-Red"])
        self.assertEqual(
            page.texts("ul[@id='items']/li/p"),
            [
                "€10,000,000,000,000.00",
                "Sale price €12.50 Regular price €20.00",
                "€12.50",
                "€12.50",
                "Sale price from €49.00 Regular price €99.00",
            ],
        )
        struck = ["Regular price €20.00", "Regular price €99.00"]
        self.assertEqual(page.texts("s"), struck)
        self.assertEqual(
            page.texts("span[@data-stock]"),
            ["In stock", "Only 2 left", "In stock", "Sold out", "In stock"],
        )
        self.assertEqual(page.link("Shirt"), "/items/S-Red?choose")
        self.assertIn(f"{PICTURES[0]}?width=480 480w", page.values("img", "srcset")[0])

    def test_price_note(self) -> None:
        """A list says what its prices include, but names no product's own rate."""
        self.put("book", tax="7", category="Books")
        self.put("voucher", tax="0", category="Vouchers")

        for url, notes in (("/", ["Tax included."]), ("/categories/Vouchers", [])):
            self.assertEqual(self.page(url).texts("p[@id='list-price-note']"), notes)

    def test_filters_survive_paging(self) -> None:
        """The next page keeps the order and the filter, and is not a canonical page."""
        for n in range(PRODUCTS_PER_PAGE + 4):
            self.put(f"n{n}", price=100 + n, stock=n, category="Tools")

        first = self.page("/categories/Tools?sort=-price&in_stock=1&utm_source=mail")
        second = self.page(first.link("Show more"))

        self.assertEqual(first.texts("p[@id='summary']"), ["27 products"])
        self.assertEqual(
            first.cards + second.cards, [f"n{n}" for n in range(27, 0, -1)]
        )
        self.assertEqual(second.values("option[@selected]", "value"), ["-price"])
        self.assertEqual(second.values("a[@rel='next']", "href"), [])
        self.assertEqual(second.canonical, f"{ORIGIN}/categories/Tools")
        plain = self.page("/").link("Show more")
        self.assertEqual(self.page(plain).canonical, ORIGIN + plain)

    def test_invalid_parameters(self) -> None:
        """Invalid parameters are ignored, and a damaged cursor leads to page one."""
        self.put("a")
        for query in ("sort=x", "in_stock=%ff", "q=a%00", "q=" + "a+" * 900, "after="):
            for path in ("/", "/search"):
                self.assertEqual(self.page(f"{path}?{query}").cards, ["a"], query)
        for cursor in ("x", "%00", "e30"):
            moved = self.console.request("GET", f"/?sort=price&after={cursor}")
            self.assertEqual(moved.status, 302)
            self.assertEqual(moved.headers["location"], "/?sort=price")

    def test_search(self) -> None:
        """Search results keep the text in both forms, and are not to be indexed."""
        self.put("lamp", "Café lamp")
        self.put("chair", "Gartenstuhl")

        page = self.page("/search?q=cafe")

        self.assertEqual(page.cards, ["lamp"])
        self.assertEqual(page.values("input[@name='q']", "value"), ["cafe", "cafe"])
        self.assertEqual((page.meta["robots"], page.canonical), ("noindex", None))
        self.assertEqual(self.page("/search?q=zz").texts("h2"), ["No products found"])
        self.assertNotIn("robots", self.page("/").meta)

    def test_forgiving_search(self) -> None:
        """Every page of the results says which words were searched for instead."""
        for n in range(PRODUCTS_PER_PAGE + 1):
            self.put(f"n{n}", "Café lamp", price=100 + n)

        first = self.page("/search?q=<caffe>+lamps&sort=-price&in_stock=1")
        second = self.page(first.link("Show more"))

        self.assertEqual(second.cards, ["n0"])
        for page in (first, second):
            self.assertEqual(
                page.texts("p[@id='searched-for']"),
                ["Showing results for “Café lamp” instead of “<caffe> lamps”."],
            )
        self.assertEqual(self.page("/search?q=lamp").texts("p[@id='searched-for']"), [])

    def test_search_that_takes_too_long(self) -> None:
        """The page reports neither an outage nor that there are no such products."""

        def refuse(*_: object, **__: object) -> None:
            raise too_much_work()

        self.patch(finder, "find", refuse)

        page = self.page("/search?q=cottonic")

        self.assertEqual(page.texts("h2"), ["This search takes too long"])
        self.assertNotIn("0 products", page.texts("p"))

    def test_nested_categories(self) -> None:
        """A category links to its children, or else to its siblings, and upwards."""
        self.put("chair", category="Garden > Chairs")
        self.put("table", category="Garden > Tables 1/2", stock=0)
        self.put("lamp", category="Light")

        garden = self.page(self.page("/").link("Garden"))
        tables = self.page(garden.link("Tables 1/2"))

        self.assertEqual(garden.cards, ["chair", "table"])
        self.assertEqual(garden.texts(f"{CHIPS}[@aria-current]"), ["All"])
        self.assertEqual(tables.cards, ["table"])
        self.assertEqual(tables.texts(CHIPS), ["All", "Chairs", "Tables 1/2"])
        self.assertEqual(tables.texts(f"{CHIPS}[@aria-current]"), ["Tables 1/2"])
        trail = tables.structured_data["BreadcrumbList"]["itemListElement"]
        self.assertEqual(
            [(each["position"], each["name"], each["item"]) for each in trail],
            [
                (1, "Shop", f"{ORIGIN}/"),
                (2, "Garden", f"{ORIGIN}/categories/Garden"),
                (3, "Tables 1/2", f"{ORIGIN}/categories/Garden/Tables%201%2F2"),
            ],
        )
        sold_out = self.page("/categories/Garden/Tables%201%2F2?in_stock=1")
        self.assertEqual(sold_out.texts("h2"), ["No products found"])

    def test_unknown_category(self) -> None:
        """An unknown or invalid category has status 404."""
        self.put("chair", category="Garden")
        for name in ("Gard", "Garden/Chairs", "%00", "%20", "%3E", "x" * 300):
            for url in (f"/categories/{name}", f"/categories?parent={name}x"):
                response = self.console.request("GET", url)
                self.assertEqual(response.status, 404, url)
                self.assertEqual(
                    Document(response.body).texts("h1"), ["Category not found"]
                )

    @pytest.mark.full
    def test_first_page_does_not_grow(self) -> None:
        """More items and categories add neither calls nor bytes to the home page."""
        self.get("/")  # Only the first page of all reads the settings.
        sizes = []
        for numbers in (range(100, 200), range(200, 500)):
            for n in numbers:
                self.put(f"n{n}", category=f"c{n}")
            self.console.calls.requests.clear()
            sizes.append((len(self.get("/")), len(self.console.calls.requests)))

        self.assertEqual(sizes[0], sizes[1])
        self.assertEqual(len(self.page("/").texts(CHIPS)), CATEGORY_LINKS_MAX + 2)
        last = self.page("/categories/c499")
        self.assertEqual(last.texts(f"{CHIPS}[@aria-current]"), ["c499"])

    def test_cards_follow_the_currency(self) -> None:
        """A card that was shown before changes with the shop's currency."""
        self.put("a")
        self.get("/")
        settings = self.console.settings
        settings.current = replace(settings.current, currency="KWD", decimals=3)

        self.assertEqual(self.page("/").texts("li/p"), ["KWD\xa01.250"])

    def test_revalidation(self) -> None:
        """A page gets 304 until something on it changes."""
        self.put("a")
        tag = self.console.request("GET", "/").headers["etag"]
        unchanged = self.console.request("GET", "/", If_None_Match=tag)
        self.put("a", stock=1)
        changed = self.console.request("GET", "/", If_None_Match=tag)

        self.assertEqual((unchanged.status, changed.status), (304, 200))
        self.assertEqual(changed.headers["cache-control"], "no-cache")


class NewShopTests(PagesTestCase):
    """A shop with only the demo items, in a cluster that is not the demo."""

    def suggests_sample(self, url: str = "/") -> bool:
        return self.page(url).values("a[@id='load-sample']", "href") == ["/operator"]

    def test_suggestion(self) -> None:
        """Only the demo suggests the sample, and only until it has another product."""
        self.call("reset_inventory")
        self.assertEqual(self.suggests_sample(), self.is_demo)
        self.assertFalse(self.suggests_sample("/search?q=item"))
        self.put("mug", stock=0)
        self.assertFalse(self.suggests_sample())
        self.assertFalse(self.suggests_sample("/?in_stock=1"))


class DemoTests(NewShopTests):
    """The same shop in the demo cluster."""

    is_demo = True
