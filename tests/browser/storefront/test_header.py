"""The header's single row, the subcategories in its menu, and a steady frame."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Locator, Page, Route, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.keyboard import press
from tests.browser.layout_shifts import PAINT, SUM_SHIFTS
from tests.browser.shops import change_settings
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

CATEGORIES = ["Women > Coats", "Women > Tops", "Men > Shirts"]
MENU = [{"label": name, "path": f"/categories/{name}"} for name in ("Women", "Men")]
HALF_A_SECOND = "new Promise((resolve) => setTimeout(resolve, 500))"


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("header") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            for n, category in enumerate(CATEGORIES):
                shop.put_item(f"ITEM{n}", f"Item {n}", category=category)
            eventually(
                lambda: operator.call("find_items", {"category": "Men"})["items"],
                "the last category",
            )
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    change_settings(shop, {"menu": MENU})
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def open_home(page: Page) -> Page:
    page.goto("/")
    expect(page.locator("#connection")).to_have_text("Live")
    return page


def link(page: Page, name: str) -> Locator:
    menu = page.get_by_role("navigation", name="Menu")
    return menu.get_by_role("link", name=name, exact=True)


def submenu_button(page: Page) -> Locator:
    return page.locator(".menu:visible").get_by_label("Subcategories of Women")


@pytest.mark.parametrize("links", [2, 4, 5, 6])
def test_header_is_one_row_with_one_menu_at_every_width(
    browsers: Browsers, shop: ShopHelper, links: int
) -> None:
    entry = {"label": "Accessories", "path": "/offers"}
    change_settings(shop, {"menu": [entry] * links})
    page = open_home(browsers.page())

    for width in (320, 959, 960, 1119, 1120, 1279, 1280):
        page.set_viewport_size({"width": width, "height": 800})
        expect(page.locator(":is(.menu-bar, #folded-menu):visible")).to_have_count(1)
        assert page.locator("main").bounding_box()["y"] < 64, width
        expect_to_fit(page)


def test_search_results_leave_the_brand_its_room_on_a_phone(browsers: Browsers) -> None:
    page = open_home(browsers.page(width=320))
    brand = page.locator("#brand").bounding_box()

    page.goto("/search?q=item")

    expect(page.locator("h1")).to_have_text("Search for “item”")
    assert page.locator("#brand").bounding_box() == brand


@pytest.mark.parametrize("x", [14, 34])
def test_closed_search_field_opens_at_the_end_of_its_text(
    browsers: Browsers, x: int
) -> None:
    page = browsers.page(width=320)
    page.goto("/search?q=item")
    expect(page.locator("#connection")).to_have_text("Live")

    page.locator("#search").click(position={"x": x, "y": 20})
    page.keyboard.type("s")

    expect(page.locator("#search")).to_have_value("items")


def test_mouse_opens_subcategories(browsers: Browsers) -> None:
    page = open_home(browsers.page())
    link(page, "Men").hover()
    expect(link(page, "Shirts")).to_be_visible()

    submenu_button(page).click()
    expect(link(page, "Shirts")).to_be_hidden()
    assert violations(page) == []
    link(page, "Coats").click()

    expect(page.locator("h1")).to_have_text("Coats")
    expect(link(page, "Coats")).to_be_hidden()


def test_keyboard_opens_and_closes_subcategories(browsers: Browsers) -> None:
    page = open_home(browsers.page())
    press(submenu_button(page), "Enter")
    page.keyboard.press("Tab")
    expect(link(page, "Coats")).to_be_focused()

    page.keyboard.press("Escape")
    expect(submenu_button(page)).to_be_focused()
    expect(link(page, "Coats")).to_be_hidden()

    page.keyboard.press("Space")
    press(link(page, "Tops"), "Tab")
    expect(link(page, "Men")).to_be_focused()
    expect(link(page, "Tops")).to_be_hidden()


def test_touch_opens_and_closes_subcategories(
    chromium: Browser, browsers: Browsers
) -> None:
    with chromium.new_context(base_url=browsers.url, has_touch=True) as tablet:
        page = open_home(tablet.new_page())
        submenu_button(page).tap()
        expect(link(page, "Coats")).to_be_visible()

        submenu_button(page).tap()
        expect(link(page, "Coats")).to_be_hidden()


@pytest.mark.parametrize(
    ("width", "scripts"), [(390, True), (390, False), (1280, False)]
)
def test_subcategory_is_reached(browsers: Browsers, width: int, scripts: bool) -> None:
    page = browsers.page(width=width, scripts=scripts)
    page.goto("/")
    if width == 390:
        page.locator("#folded-menu > summary").click()

    submenu_button(page).click()
    if scripts:
        assert violations(page) == []
    link(page, "Tops").click()

    expect(page.locator("h1")).to_have_text("Tops")


@pytest.mark.parametrize("width", [390, 1280])
def test_late_script_moves_neither_header_nor_footer(
    browsers: Browsers, width: int
) -> None:
    page = browsers.page(width=width, height=1600)
    page.add_init_script(SUM_SHIFTS)
    held: list[Route] = []
    page.route("**/shop/bundle.js", lambda route: held.append(route))
    page.goto("/categories/Men", wait_until="commit")
    expect(page.locator("#footer")).to_be_in_viewport()
    page.evaluate(PAINT)

    held[0].continue_()

    expect(page.locator("#connection")).to_have_text("Live")
    page.evaluate(PAINT)
    assert page.evaluate("shift") == 0


@pytest.mark.parametrize(
    "tag", ["<summary", '<nav class="nav shop-nav', '<div class="footer-inner']
)
def test_half_parsed_page_is_not_painted(browsers: Browsers, tag: str) -> None:
    """A busy browser may pause its parser at any tag. A script forces that here."""
    page = browsers.page(width=390)
    page.add_init_script(SUM_SHIFTS)

    def insert_pause(route: Route) -> None:
        response = route.fetch()
        body = response.text().replace(
            tag, f'<script src="/pause.js"></script>{tag}', 1
        )
        route.fulfill(response=response, body=body)

    held: list[Route] = []
    page.route(f"{browsers.url}/", insert_pause)
    page.route_web_socket("**/ws", lambda _: None)  # A rewritten page cannot connect.
    page.route("**/pause.js", lambda route: held.append(route))
    page.goto("/", wait_until="commit")
    expect(page.locator("#folded-menu")).to_be_attached()
    # A page that rightly refuses to paint has no frames to wait for.
    page.evaluate(f"Promise.race([({PAINT})(), {HALF_A_SECOND}])")

    held[0].fulfill(content_type="text/javascript", body="")

    expect(page.locator("#connection")).to_be_attached()
    page.evaluate(PAINT)
    assert page.evaluate("shift") == 0
