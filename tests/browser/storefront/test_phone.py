"""A clothes shop on a phone: photos first, the drawer of filters, and the buy bar."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from tests.browser.accessibility import expect_to_fit
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    open_browsers,
    violations,
)
from tests.browser.keyboard import focus, keyboard_problems, press
from tests.browser.layout_shifts import PAINT, SUM_SHIFTS
from tests.browser.storefront.clothes import set_up_clothes
from tests.system.clusters import ProcessCluster, temporary_cluster
from tests.system.surroundings import ShopFolders

WIDTH, HEIGHT = 390, 844
FILTERED = "/categories/Women?options=Size:M&options=Colour:Sand"


def fill(cluster: ProcessCluster) -> str:
    cluster.start_all()
    cluster.wait_until_upgraded()
    with cluster.operator() as operator:
        return set_up_clothes(ShopHelper(cluster, operator))


@pytest.fixture(scope="module")
def clothes(shop_folders: ShopFolders) -> Iterator[tuple[ProcessCluster, str]]:
    folder = shop_folders.mktemp("clothes") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        yield cluster, fill(cluster)


@pytest.fixture
def browsers(chromium: Browser, clothes) -> Iterator[Browsers]:
    with open_browsers(chromium, clothes[0]) as browsers:
        yield browsers


def visit(browsers: Browsers, url: str, width: int = WIDTH) -> Page:
    page = browsers.page(width=width, height=HEIGHT)
    page.add_init_script(SUM_SHIFTS)
    page.goto(url)
    expect(page.locator("#connection")).to_have_attribute("data-state", "live")
    return page


@pytest.mark.parametrize("url", ["/categories/Women", FILTERED])
def test_photos_begin_in_the_top_third(browsers: Browsers, url: str):
    page = visit(browsers, url)
    assert page.locator(".item-picture").first.bounding_box()["y"] <= HEIGHT / 3


@pytest.mark.parametrize("width", [WIDTH, 1280])
def test_nothing_shifts_while_a_page_loads(browsers: Browsers, width: int):
    for url in ("/", FILTERED, "/items/Coat-M-Navy"):
        page = visit(browsers, url, width)
        page.evaluate(PAINT)
        assert page.evaluate("shift") == 0, url


def test_drawer_works_by_keyboard_on_the_smallest_phone(browsers: Browsers):
    page = visit(browsers, "/categories/Women", 320)
    opener, drawer = page.locator("#open-filters"), page.get_by_role("dialog")
    press(opener, "Enter")
    box = drawer.get_by_role("checkbox", name="M", exact=True)
    press(box, "Space")
    expect(page.locator("#items .item").first).to_contain_text("59.00")
    expect(box).to_be_focused()
    expect(drawer.get_by_role("button", name="Show 4 products")).to_be_visible()
    expect_to_fit(page)
    assert violations(page) == []
    assert keyboard_problems(page) == []

    page.keyboard.press("Escape")
    expect(opener).to_be_focused()
    press(page.get_by_role("link", name="Remove the filter M"), "Enter")
    expect(page.locator("#items .item").first).to_contain_text("49.00")
    expect(opener).to_be_focused()
    expect(page).to_have_url("/categories/Women")


def test_drawer_begins_with_the_sort_order(browsers: Browsers):
    page = visit(browsers, "/categories/Women")
    controls = page.locator("#filters :is(select, input)")
    page.locator("#open-filters").click()
    expect(controls.first).to_have_id("sort")
    controls.first.select_option("-price")
    expect(page).to_have_url("/categories/Women?sort=-price")

    page.keyboard.press("Escape")

    expect(controls.last).to_have_id("sort")


def test_late_search_results_close_the_drawer(browsers: Browsers):
    page = visit(browsers, "/categories/Women")
    held: list[Route] = []
    page.route("**/search?*", lambda route: held.append(route))
    with page.expect_request("**/search?*"):
        page.locator("#search").fill("coat")
    page.locator("#open-filters").click()
    focus(page.get_by_role("checkbox", name="M", exact=True))

    held[0].continue_()

    expect(page.locator("#items .item")).to_have_count(1)
    expect(page.locator("dialog")).to_have_count(0)
    expect(page.locator("#open-filters")).to_be_focused()


def test_chip_removes_a_filter_that_the_address_spells_differently(browsers: Browsers):
    page = visit(browsers, "/categories/Women?options=size:m")
    page.locator(".filter-chip").click()
    expect(page).to_have_url("/categories/Women")


def test_click_beside_the_list_closes_a_dropdown(browsers: Browsers):
    page = visit(browsers, "/categories/Women", 1280)
    page.locator("#filters summary").first.click()
    page.mouse.click(5, 500)
    expect(page.locator("#filters details[open]")).to_have_count(0)


def test_every_dropdown_opens_within_the_window(browsers: Browsers):
    page = visit(browsers, "/categories/Women", 768)
    page.locator("#filter-groups").evaluate(
        """(groups) => {
          for (let n = 0; n < 6; n++) groups.append(groups.children[0].cloneNode(true));
        }"""
    )
    for dropdown in page.locator("#filters details").all():
        press(dropdown.locator("summary"), "Enter")
        box = dropdown.locator(".filter-values").bounding_box()
        assert 0 <= box["x"] <= 768 - box["width"]


def test_only_a_mouse_loads_the_second_photo(browsers: Browsers, clothes):
    page = visit(browsers, "/")
    card = page.locator("#items .item").first
    card.dispatch_event("pointerenter", {"pointerType": "touch"})
    loaded = "performance.getEntriesByType('resource').map((each) => each.name).join()"
    assert clothes[1] not in page.evaluate(loaded)
    expect(card.locator("img")).to_have_count(1)

    card.hover()

    expect(card.locator(f"img[src*='{clothes[1]}']")).to_have_css("opacity", "1")


def test_buying_stays_within_reach(browsers: Browsers):
    page = visit(browsers, "/items/Coat-M-Navy")
    page.locator("#related").scroll_into_view_if_needed()
    bar = page.locator(".buy-bar")
    expect(bar).to_contain_text("59.00")
    assert violations(page) == []

    bar.locator("button").click()

    expect(page.locator("#cart-link .count")).to_have_text("1")
    expect(page.locator("#cart-link")).to_be_in_viewport()
    page.locator("#cart-link").click()
    expect(bar).to_have_count(0)


def test_buy_bar_gives_way_to_the_banner(browsers: Browsers):
    page = visit(browsers, "/items/Coat-M-Navy")
    page.locator("#related").scroll_into_view_if_needed()
    expect(page.locator(".buy-bar")).to_be_visible()
    page.evaluate("document.getElementById('banner').innerHTML = '<p>Offline</p>'")
    assert page.locator(".buy-bar").is_hidden()
