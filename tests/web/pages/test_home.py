"""The home page's sections, the menu, the offers, and the owner's order of products."""

from typing import Any

import pytest
from twisted.internet.defer import fail

from cartnet.base.errors import ApiError
from cartnet.shop.redirects.routes import REDIRECT_DELAY_SECONDS_MAX
from cartnet.web.pages.lists import listings
from cartnet.web.pages.templates import Templates
from tests.web.pages.documents import Document, sitemap_urls
from tests.web.pages.shop_fixture import ORIGIN, PICTURES, PagesTestCase

pytestmark = pytest.mark.standard

TILES = "ul[@class='category-tiles']/li/a"
CHIPS = "nav[@class='categories']/a"
OFFERS = "ul[@id='offers']/li"
SORTS = "select[@name='sort']/option"
MARKUP = '<b title="x">Light & shade</b>'


class HomeTestCase(PagesTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.put("bowl", category="Kitchen", compare_at_price=2000)
        self.put("cup", category="Kitchen > Cups", pictures=PICTURES[:1])
        self.put("lamp", category="Light", price=900, compare_at_price=1000, stock=0)
        self.put("rug")

    def change(self, **settings: Any) -> None:
        body = {"expected_version": self.call("get_settings")["version"], **settings}
        bearer = f"Bearer {self._session}"
        saved = self.console.api("PATCH", "/settings", body, Authorization=bearer)
        self.assertEqual(saved.status, 200, saved.body)


class MainPhotoTests(HomeTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.change(home_categories=True, filter_options=["Size"])

    def put_coat(self, colour: str, position: int, **fields: Any) -> None:
        self.put(
            f"coat-{colour}",
            group="Coat",
            category="Coats",
            options={"Colour": colour, "Size": "M"},
            variant_position=position,
            **fields,
        )

    def test_first_variant_is_on_the_card_and_the_tile(self) -> None:
        self.put_coat("red", 1, pictures=PICTURES[1:2])
        self.put_coat("blue", 2, pictures=PICTURES[:1])

        for url in ("/categories/Coats", "/search?q=coat", "/search?options=Size:M"):
            self.assertEqual(self.page(url).cards, ["coat-red"], url)
        self.assertIn(PICTURES[1], self.page("/").values(f"{TILES}//img", "src")[0])

    def test_variant_without_a_picture_borrows_the_first(self) -> None:
        self.put_coat("white", 1)
        self.put_coat("red", 2, pictures=PICTURES[1:2])
        self.put_coat("blue", 3, pictures=PICTURES[:1])

        for url in ("/categories/Coats", "/search?options=Size:M"):
            self.assertIn(PICTURES[1], self.page(url).values("main//img", "src")[0])


class HideSoldOutTests(HomeTestCase):
    def setUp(self) -> None:
        super().setUp()
        self.change(hide_sold_out=True)

    def test_lists_and_search_leave_the_product_out(self) -> None:
        self.assertEqual(self.page("/").cards, ["bowl", "cup", "rug"])
        self.assertEqual(self.page("/offers").cards, ["bowl"])
        self.assertEqual(self.page("/search?q=lamp").cards, [])

    def test_index_of_categories_has_no_counts(self) -> None:
        self.assertIn("Light", self.page("/categories").texts("main//ul//a"))
        self.change(hide_sold_out=False)
        self.assertIn("Light 1 product", self.page("/categories").texts("main//ul//a"))

    def test_sold_out_category_still_has_its_page(self) -> None:
        page = self.page("/categories/Light")

        self.assertEqual(page.texts("main//h2"), ["No products found"])
        self.assertEqual(page.link("Show all products"), "/")

    def test_sold_out_home_category_gives_way_to_all_products(self) -> None:
        self.change(home_category="Light")

        self.assertEqual(self.page("/").cards, ["bowl", "cup", "rug"])

    def test_tile_shows_a_product_in_stock(self) -> None:
        self.put("bulb", category="Light", pictures=PICTURES[:1], stock=0)
        self.put("torch", category="Light", pictures=PICTURES[1:2])
        self.change(home_categories=True)

        self.assertIn(PICTURES[1], self.page("/").values(f"{TILES}//img", "src")[1])

    def test_sold_out_category_has_no_tile(self) -> None:
        self.put("wine", category="Drink")
        self.change(home_categories=True)

        self.assertEqual(
            self.page("/").values(TILES, "href"),
            ["/categories/Drink", "/categories/Kitchen"],
        )

    def test_the_filter_is_not_offered(self) -> None:
        self.assertNotIn(b"Available", self.get("/?in_stock=1"))

    def test_page_sitemap_and_api_keep_the_product(self) -> None:
        self.assertEqual(self.page("/items/lamp").texts("h1"), ["lamp"])
        self.assertIn("/items/lamp", sitemap_urls(self.get, ORIGIN))
        self.assertEqual(self.call("find_items", text="lamp")["total"], 1)


class SectionTests(HomeTestCase):
    def test_nothing_appears_until_it_is_turned_on(self) -> None:
        page = self.page("/")

        self.assertEqual(page.texts("h1"), ["Shop"])
        self.assertEqual(page.texts("main//h2"), ["bowl", "cup", "lamp", "rug"])
        self.assertEqual(page.texts(CHIPS), ["All", "Kitchen", "Light"])
        self.assertEqual(page.values(SORTS, "value"), ["name", "price", "-price"])
        self.assertNotIn(b"menu", self.get("/"))
        self.assertNotIn("/offers", sitemap_urls(self.get, ORIGIN))

    def test_categories_and_offers_precede_the_products(self) -> None:
        self.change(home_categories=True, home_offers=True)
        page = self.page("/")

        self.assertEqual(page.texts("h1"), ["Lumen"])
        self.assertEqual(page.texts("h2"), ["Shop by category", "Offers", "Products"])
        self.assertEqual(
            page.values(TILES, "href"), ["/categories/Kitchen", "/categories/Light"]
        )
        [picture] = page.values(f"{TILES}//img", "src")
        self.assertIn(PICTURES[0], picture)
        self.assertEqual(page.texts(CHIPS), [])
        self.assertEqual(page.values(OFFERS, "data-item"), ["bowl"])  # Not sold out.
        self.assertEqual(page.cards, ["bowl", "cup", "lamp", "rug"])
        self.assertIn(page.link("All offers"), sitemap_urls(self.get, ORIGIN))

    def test_categories_of_the_menu_come_first(self) -> None:
        menu = [{"label": "Lamps", "path": "/categories/Light"}]
        self.change(home_categories=True, menu=menu)

        self.assertEqual(self.page("/").texts(TILES), ["Light", "Kitchen"])

    def test_home_text_and_footer(self) -> None:
        self.change(
            home_text=f"**Hello** {MARKUP}",
            footer_contact="a@b.example\nTel. +49 (0)30 1234\nTax: 12/345/678\n<b>",
            social_links=[{"name": MARKUP, "url": "https://b.example/a"}],
        )
        page = self.page("/")

        self.assertEqual(page.texts("main//p[strong]"), [f"Hello {MARKUP}"])
        self.assertEqual(
            page.values("footer//p/a", "href"),
            ["mailto:a@b.example", "tel:+49301234", "https://b.example/a"],
        )
        self.assertNotIn(b"Hello", self.get("/products"))

    def test_sections_stay_with_filters_but_not_on_other_pages(self) -> None:
        self.patch(listings, "PRODUCTS_PER_PAGE", 3)
        self.change(home_categories=True, home_offers=True)
        everything = self.page("/categories/Light").link("All")

        self.assertEqual(len(self.page("/?sort=price").texts("main//section/ul")), 2)
        for url in (self.page("/").link("Show more"), everything, "/search"):
            self.assertEqual(self.page(url).texts("main//section/ul"), [], url)

    def test_sections_are_limited(self) -> None:
        for n in range(6):
            self.put(f"toy{n}", category=f"Toys {n}", compare_at_price=5000)
        self.change(home_categories=True, home_offers=True, home_category="Light")
        page = self.page("/")

        self.assertEqual(len(page.texts(TILES)), listings.HOME_CATEGORIES_MAX)
        self.assertEqual(len(page.texts(OFFERS)), listings.HOME_OFFERS_MAX)
        self.assertEqual(page.link("More categories"), "/categories")
        self.assertEqual(page.link("All products"), "/products")
        self.assertEqual(page.cards, ["lamp"])

    def test_empty_sections_are_left_out(self) -> None:
        for item in ("bowl", "lamp"):  # One category is left, which offers no choice.
            self.call("remove_item", item=item)
        self.change(home_categories=True, home_offers=True)

        self.assertEqual(self.page("/").texts("main//h2"), ["cup", "rug"])
        self.assertEqual(
            self.page("/offers").texts("main//h2"), ["No offers at the moment"]
        )

    def test_outage(self) -> None:
        """Pages are served from recent results, and do without a section's call."""
        self.get("/")
        self.get("/offers")
        self.change(home_offers=True)
        self.get("/products")  # Encodes the new settings.
        error = ApiError("unavailable", "the inventory is down")
        self.patch(self.console.calls, "call", lambda *_: fail(error))

        home = self.page("/")
        self.assertEqual((len(home.cards), home.texts(OFFERS)), (4, []))
        self.assertEqual(self.page("/offers").cards, ["bowl", "lamp"])


class MenuTests(HomeTestCase):
    def test_lists_do_not_repeat_the_categories_of_the_menu(self) -> None:
        self.put("wine", category="Drink > Wine")
        self.put("tea", category="Drink > Tea")
        before = self.page("/products").texts(CHIPS)

        self.change(menu=[{"label": "Drinks", "path": "/categories/Drink"}])

        before.remove("Drink")
        self.assertEqual(self.page("/products").texts(CHIPS), before)
        self.assertEqual(
            self.page("/categories/Drink").texts(CHIPS)[1:], ["Tea", "Wine"]
        )

    def test_search_offers_the_categories_of_the_menu_too(self) -> None:
        self.change(menu=[{"label": "Lamps", "path": "/categories/Light"}])

        links = self.page("/search?q=sofa").texts(CHIPS)

        self.assertEqual(links, ["All", "Kitchen", "Light"])

    def test_every_page_has_the_menu_as_text(self) -> None:
        paths = ['/search?q="><b>', "/offers"]
        self.change(menu=[{"label": MARKUP, "path": path} for path in paths])

        for url in ("/", "/items/cup", "/categories", "/items/missing"):
            page = Document(self.console.request("GET", url).body)
            for menu in ("menu menu-bar", "menu menu-panel"):
                links = f"nav[@class='{menu}']/a"
                self.assertEqual(page.texts(links), [MARKUP, MARKUP])
                self.assertEqual(page.values(links, "href"), paths)
        self.assertIn("/offers", sitemap_urls(self.get, ORIGIN))

    def test_path_cannot_leave_the_shop(self) -> None:
        host, bearer = "other.example", f"Bearer {self._session}"
        starts = (
            "",
            "https://",
            "//",
            "/\\",
            "\\/",
            "/\t/",
            "/\n/",
            " //",
            "javascript:",
        )
        for start in starts:
            body = {
                "expected_version": 0,
                "menu": [{"label": "A", "path": start + host}],
            }
            saved = self.console.api("PATCH", "/settings", body, Authorization=bearer)
            self.assertEqual(saved.status, 400, start)
            self.assertIn(b"a path of this shop", saved.body)

    def test_path_that_browsers_shorten_is_not_redirected(self) -> None:
        """Browsers request the path ``/.//other.example`` as ``//other.example``."""
        for end in ("", "/", "?after=x"):
            response = self.console.request("GET", f"//other.example{end}")
            self.assertEqual(response.status, 404, end)


class OrderTests(HomeTestCase):
    def test_positions_come_first_in_every_list(self) -> None:
        self.call("change_item", item="lamp", position=1)
        self.call("change_item", item="cup", position=2)

        for url, cards in {
            "/": ["lamp", "cup", "bowl", "rug"],
            "/?sort=featured": ["lamp", "cup", "bowl", "rug"],
            "/?sort=name": ["bowl", "cup", "lamp", "rug"],
            "/search": ["lamp", "cup", "bowl", "rug"],
            "/categories/Kitchen": ["cup", "bowl"],
            "/offers": ["lamp", "bowl"],
            "/offers?sort=-price&in_stock=1": ["bowl"],
        }.items():
            page = self.page(url)
            self.assertEqual(page.cards, cards, url)
            self.assertEqual(page.texts(SORTS)[0], "Featured", url)
        by_name = self.page("/?sort=name")
        self.assertEqual(by_name.values(f"{SORTS}[@selected]", "value"), ["name"])
        self.assertEqual(by_name.link("Light"), "/categories/Light?sort=name")
        self.assertNotIn("Featured", self.page("/search?q=cup").texts(SORTS))

    def test_sorting_by_name_is_the_default_without_positions(self) -> None:
        self.assertEqual(self.get("/?sort=name"), self.get("/"))

    def test_earlier_address_of_a_later_page(self) -> None:
        self.patch(listings, "PRODUCTS_PER_PAGE", 2)
        after = self.call("find_items", sort="name", limit=2)["next"]
        self.assertEqual(self.page("/").link("Show more"), f"/?after={after}")
        self.call("change_item", item="cup", position=1)

        self.assertEqual(self.page(f"/?after={after}").cards, ["lamp", "rug"])


class OffersTests(HomeTestCase):
    caches_pages = True

    def test_offers_follow_a_sale(self) -> None:
        page = self.page("/offers")
        self.assertEqual(page.cards, ["bowl", "lamp"])
        self.assertEqual(page.canonical, f"{ORIGIN}/offers")

        self.call("put_sale", sale="half", percent="50")
        self.console.clock.pump([0.5] * 4)

        self.assertEqual(self.page("/offers").cards, ["bowl", "cup", "lamp", "rug"])

    def test_damaged_cursor_starts_again(self) -> None:
        self.assertEqual(self.page("/offers?after=x").cards, ["bowl", "lamp"])

    def test_pages_are_cached(self) -> None:
        self.change(home_categories=True, home_offers=True)
        first = [self.get("/"), self.get("/offers")]
        self.patch(Templates, "render", lambda *_, **__: self.fail("rendered again"))
        self.patch(listings, "_find", lambda *_, **__: self.fail("searched again"))

        self.assertEqual([self.get("/"), self.get("/offers")], first)

    def test_cached_pages_follow_closing_and_opening(self) -> None:
        for closed in (False, True, False):
            self.change(closed=closed)
            self.console.clock.pump([0.5] * 4)
            for url in ("/", "/items/cup"):
                self.assertEqual(b'data-stock="closed"' in self.get(url), closed, url)

    def test_menu_without_its_subcategories_is_not_cached(self) -> None:
        self.change(menu=[{"label": "Kitchen", "path": "/categories/Kitchen"}])
        self.console.clock.pump([0.5] * 4)
        call, links = self.console.calls.call, "nav[@class='menu menu-bar']//a"

        def refuse_subcategories(request: Any, caller: Any) -> Any:
            if b'"parent":"Kitchen"' in bytes(request.args):
                return fail(ApiError("unavailable", "the inventory is down"))
            return call(request, caller)

        outage = self.patch(self.console.calls, "call", refuse_subcategories)
        self.assertEqual(self.page("/offers").texts(links), ["Kitchen"])

        outage.restore()
        self.assertEqual(self.page("/offers").texts(links), ["Kitchen", "Cups"])

    def test_cached_pages_follow_positions_the_menu_and_a_sales_end(self) -> None:
        self.change(home_categories=True, home_offers=True)
        self.call("put_sale", sale="half", percent="50", items=["rug"])
        self.console.clock.pump([0.5] * 4)
        self.assertEqual(self.page("/").values(OFFERS, "data-item"), ["bowl", "rug"])

        self.call("change_item", item="rug", position=1)
        self.console.clock.pump([0.5] * 4)
        self.assertEqual(self.page("/").cards[0], "rug")
        self.assertEqual(self.page("/offers").cards[0], "rug")

        self.change(menu=[{"label": "Gifts", "path": "/search?q=gift"}])
        self.console.clock.pump([0.5] * 4)
        for url in ("/", "/offers"):
            self.assertIn("Gifts", self.page(url).texts("nav/a"))

        self.call("remove_sale", sale="half")
        self.console.clock.pump([0.5] * 4)
        self.assertEqual(self.page("/").values(OFFERS, "data-item"), ["bowl"])
        self.assertEqual(self.page("/offers").cards, ["bowl", "lamp"])

    def test_redirect_wins_over_a_cached_page(self) -> None:
        self.get("/offers")
        self.call("put_redirects", redirects=[{"source": "/offers", "target": "/"}])
        self.console.clock.advance(REDIRECT_DELAY_SECONDS_MAX)

        response = self.console.request("GET", "/offers")

        self.assertEqual((response.status, response.headers["location"]), (301, "/"))
