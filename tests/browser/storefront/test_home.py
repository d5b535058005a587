"""The home page's sections and the menu, and the Settings pages that change them."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, Response, expect

from cartnet.web.pages.lists.listings import PRODUCTS_PER_PAGE
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    Theme,
    expect_to_fit,
    open_browsers,
    violations,
)
from tests.browser.keyboard import press
from tests.browser.operator_page import open_page
from tests.browser.settings_page import (
    change,
    click,
    expect_error,
    field,
    open_settings,
    save,
    saved,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

MENU = [
    {"label": "Everything", "path": "/products"},
    {"label": "Kitchen", "path": "/categories/Kitchen"},
    {"label": "Reduced", "path": "/offers"},
]
SHIFT = """async () => {
  for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);
  const observer = new PerformanceObserver(() => {});
  observer.observe({ type: "layout-shift", buffered: true });
  return observer.takeRecords().reduce((sum, entry) => sum + entry.value, 0);
}"""


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Provide the shop of ``cartnet sample --shop``."""
    folder = shop_folders.mktemp("home") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        done = cluster.tool("sample", "--shop")
        assert not done.returncode, done.stderr
        with cluster.operator() as operator:
            eventually(
                lambda: operator.call("find_items", {"reduced": True})["items"],
                "the sample's offers",
            )
            yield ShopHelper(cluster, operator)


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    change(shop, menu=MENU, home_categories=True, home_offers=True)
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def open_home(page: Page) -> Page:
    page.goto("/")
    expect(page.locator("#connection")).to_have_text("Live")
    return page


def test_first_page_is_light_and_steady(browsers: Browsers) -> None:
    page = browsers.page(width=375)
    responses: list[Response] = []
    page.on("response", lambda response: responses.append(response))

    open_home(page)

    expect(page.locator("#offers [data-stock=untracked]")).to_have_count(0)
    assert page.evaluate(SHIFT) <= 0.1
    others = [each for each in responses if "/pictures/" not in each.url]
    assert 1 + len(others) <= 8, others  # The WebSocket is a request too.
    scripts = [each for each in others if each.url.endswith(".js")]
    assert sum(each.request.sizes()["responseBodySize"] for each in scripts) <= 60_000


@pytest.mark.parametrize(("theme", "width"), [("light", 320), ("dark", 1280)])
def test_long_labels_fit_and_are_accessible(
    browsers: Browsers, shop: ShopHelper, theme: Theme, width: int
) -> None:
    change(
        shop, menu=[{"label": f"{n}{'W' * 99}", "path": "/offers"} for n in range(8)]
    )
    page = open_home(browsers.page(theme, width))
    if width == 320:
        page.locator("#folded-menu > summary").click()

    expect_to_fit(page)
    assert violations(page) == []
    page.locator(".menu a:visible").last.click()
    expect(page.locator("h1")).to_have_text("Offers")
    assert violations(page) == []


def test_browsing_without_scripts(browsers: Browsers) -> None:
    page = browsers.page(width=375, scripts=False)
    page.goto("/")
    page.locator(".category-tiles").get_by_role("link", name="Kitchen").click()
    expect(page.locator("h1")).to_have_text("Kitchen")

    page.locator("#folded-menu > summary").click()
    page.get_by_role("link", name="Reduced").click()
    page.get_by_label("Sort by").select_option("-price")
    click(page, "Apply")

    expect(page).to_have_url(f"{browsers.url}/offers?sort=-price")
    expect(page.locator(".item .on-sale").first).to_be_visible()
    expect(page.locator(".item:not(:has(.on-sale))")).to_have_count(0)


def test_menu_follows_navigation(browsers: Browsers) -> None:
    page = open_home(browsers.page())
    page.evaluate("window.isSameDocument = true")
    current = page.locator(".menu-bar [aria-current]")
    expect(current).to_have_count(0)

    for label in ("Kitchen", "Reduced"):
        page.get_by_role("navigation", name="Menu").get_by_text(label).click()
        expect(current).to_have_text(label)
    page.get_by_role("searchbox").fill("mug")

    expect(current).to_have_count(0)
    assert page.evaluate("window.isSameDocument")


def test_folded_menu_closes(browsers: Browsers) -> None:
    page = open_home(browsers.page(width=375))
    button, menu = page.locator("#folded-menu > summary"), page.locator(".menu-panel")
    for close in (
        lambda: press(menu.get_by_text("Kitchen"), "Escape"),
        lambda: press(menu.get_by_text("Reduced"), "Tab"),
        lambda: page.mouse.click(5, 600),
        lambda: menu.get_by_text("Reduced").click(),
    ):
        press(button, "Enter")
        expect(menu).to_be_visible()
        close()
        expect(menu).to_be_hidden()
    expect(page.locator("h1")).to_be_focused()


def test_offer_is_live_and_also_listed(browsers: Browsers, shop: ShopHelper) -> None:
    """An offer that belongs on the list's second page appears there too."""
    for n in range(PRODUCTS_PER_PAGE):
        shop.put_item(f"PEG{n}", f"Peg {n}")
    shop.put_item("ZINC", "Zinc tub", 9_000_000, 9, compare_at_price=9_500_000)
    shop.operator.call("change_item", {"item": "ZINC", "position": 1})
    page = browsers.page()
    page.goto("/?sort=price")
    expect(page.locator("#connection")).to_have_text("Live")
    cards = page.locator("[data-item=ZINC]")
    expect(cards).to_have_count(1)

    page.locator("#more").click()
    cards.first.get_by_role("button", name="Add Zinc tub").click()

    expect(cards.locator(".item-held")).to_have_text(["1 in cart"] * 2)
    shop.operator.call("remove_item", {"item": "ZINC"})


def test_owner_edits_the_menu(browsers: Browsers, shop: ShopHelper) -> None:
    shop.put_item("TOY", "Toy", category="Toys & games > Bälle")
    change(shop, menu=[])
    page = open_page(browsers, shop, "settings", width=320)
    open_settings(page, "menu")
    rows = page.locator(".menu-links .removable")

    for target in ("Toys & games > Bälle", "Another address …"):
        click(page, "Add link")
        field(rows.last, "Links to").select_option(label=target)
    field(rows.last, "Label").fill("Gifts")
    field(rows.last, "Address").fill("https://other.example/gifts")
    click(page, "Save")
    expect_error(field(rows.last, "Address"), "Enter an address in this shop")
    field(rows.last, "Address").fill(f"{browsers.url}/search?q=für sie")
    click(rows.last, "Move up")
    expect_to_fit(page)
    assert violations(page) == []
    save(page)

    assert saved(shop)["menu"] == [
        {"label": "Gifts", "path": "/search?q=f%C3%BCr%20sie"},
        {"label": "Bälle", "path": "/categories/Toys%20%26%20games/B%C3%A4lle"},
    ]
    page.reload()
    expect(field(rows.first, "Address")).to_have_value("/search?q=für sie")
    expect(rows.last.locator(":checked")).to_have_text("Toys & games > Bälle")
    expect(field(rows.last, "Address")).to_be_hidden()
    expect(page.get_by_text("No unsaved changes")).to_be_visible()
    for _ in range(6):
        click(page, "Add link")
    expect(page.get_by_role("button", name="Add link")).to_be_hidden()
    click(page, "Save")
    expect_error(field(rows.last, "Links to"), "Choose a page")

    shop.operator.call("remove_item", {"item": "TOY"})
    page = open_page(browsers, shop, "settings?show=menu")
    expect(page.get_by_text("customers do not see the link")).to_be_visible()


def test_owner_turns_a_section_off(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings")
    open_settings(page, "home")

    field(page, "Show offers").uncheck()
    save(page)

    open_home(page)
    expect(page.locator(".home-section h2")).to_have_text(["Shop by category"])


def test_sorting_works_without_the_filter_for_stock(
    browsers: Browsers, shop: ShopHelper
) -> None:
    change(shop, hide_sold_out=True)
    try:
        page = open_home(browsers.page(width=1280))

        page.get_by_label("Sort by").select_option("-price")

        expect(page).to_have_url(f"{browsers.url}/?sort=-price")
    finally:
        change(shop, hide_sold_out=False)
