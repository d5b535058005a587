"""The header's menu follows the categories, and shares the header's row if it fits."""

import pytest

from cartnet.shop.redirects.routes import REDIRECT_DELAY_SECONDS_MAX
from cartnet.shop.search.calls import CATEGORIES_PER_PAGE_MAX
from cartnet.web.pages.catalogue import EXTRA_WAIT_SECONDS_MAX
from tests.web.pages.documents import Document
from tests.web.pages.shop_fixture import PagesTestCase

pytestmark = pytest.mark.standard

MENU = [
    {"label": "Cups", "path": "/categories/Kitchen/Cups%20%26%20mugs?sort=price"},
    {"label": "Light", "path": "/categories/Light"},
    {"label": "Offers", "path": "/offers"},
]


class MenuTests(PagesTestCase):
    def save_menu(self, menu: list[dict[str, str]]) -> None:
        body = {"expected_version": self.call("get_settings")["version"], "menu": menu}
        bearer = f"Bearer {self._session}"
        self.console.api("PATCH", "/settings", body, Authorization=bearer)

    def assert_menu(self, *labels: str) -> None:
        for url in ("/", "/items/cup"):
            page, links = self.page(url), "nav[@class='menu menu-bar']//a"
            self.assertEqual(page.texts(links), [*labels])
            for link in page.values(links, "href"):
                self.get(link)

    def test_a_link_leaves_and_returns_with_its_products(self) -> None:
        self.put("cup", category="Kitchen > Cups & mugs")
        self.put("lamp", category="Light > Lamps")
        self.save_menu(MENU)
        self.assert_menu("Cups", "Light", "Lamps", "Offers")

        self.call("change_item", item="cup", category="Light")
        self.assert_menu("Light", "Lamps", "Offers")

        self.call("change_item", item="cup", category="Kitchen > Cups & mugs")
        self.call("change_item", item="lamp", hidden=True)
        self.assert_menu("Cups", "Offers")

    def test_link_to_a_missing_page_is_left_out_unless_it_redirects(self) -> None:
        self.put("cup")
        self.save_menu([{"label": "Us", "path": "/pages/about#team"}, MENU[2]])
        self.assert_menu("Offers")

        self.call("put_page", slug="about", title="Us", text="Hi")
        self.assertIn("Us", self.page("/").texts("nav[@class='menu menu-bar']//a"))

        self.call("remove_page", slug="about")
        self.assert_menu("Offers")

        self.call(
            "put_redirects", redirects=[{"source": "/pages/about", "target": "/"}]
        )
        self.console.clock.advance(REDIRECT_DELAY_SECONDS_MAX)
        self.assertIn("Us", self.page("/").texts("nav[@class='menu menu-bar']//a"))

    def test_link_stays_if_its_redirect_is_slow_to_find(self) -> None:
        self.put("cup")
        self.save_menu([{"label": "Us", "path": "/pages/about"}])
        self.console.calls.holds = "find_redirect"

        wire = self.console.connect()
        wire.send("GET", "/items/cup")
        self.console.clock.advance(EXTRA_WAIT_SECONDS_MAX)

        page = Document(wire.read_response().body)
        self.assertEqual(page.texts("nav[@class='menu menu-bar']//a"), ["Us"])

    def test_category_leads_to_the_subcategories_that_are_left_out(self) -> None:
        self.put("cup")
        names = [f"Lamps {n:02}" for n in range(13)]
        for n, name in enumerate(names):
            self.put(f"lamp{n}", category=f"Light > {name} > Small")
        self.save_menu(MENU)

        self.assert_menu("Light", *names[:12], "More categories", "Offers")

    def test_category_after_hundreds_of_others_has_its_subcategories(self) -> None:
        for n in range(CATEGORIES_PER_PAGE_MAX):
            self.put(f"book{n}", category=f"Books {n}")
        self.put("cup", category="Light > Lamps")
        self.save_menu(MENU[1:])

        self.assert_menu("Light", "Lamps", "Offers")

    def test_longer_menu_needs_a_wider_window_for_one_row(self) -> None:
        for count, breakpoints in {3: ["60"], 5: ["70"], 6: ["80"], 8: []}.items():
            self.save_menu([{"label": "Accessories", "path": "/offers"}] * count)

            widths = self.page("/").values("header[@data-one-row]", "data-one-row")
            self.assertEqual(widths, breakpoints, count)
