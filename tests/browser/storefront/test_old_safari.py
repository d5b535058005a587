"""Chromium without the functions that Safari 16.0 lacks, according to MDN's data."""

import re
import subprocess
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, Route, expect

from cartnet.web.pages.colour_fallbacks import add_colour_fallbacks
from tests.browser.browsers import UNREPLICATED, Browsers, ShopHelper, open_browsers
from tests.browser.operator_page import (
    VIEWS,
    log_in_operator,
    node,
    open_menu,
    wait_until_loaded,
)
from tests.browser.shops import (
    BERLIN,
    EMAIL,
    GERMANY,
    fill_address,
    set_up,
    shown_order,
)
from tests.repository import TOP
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

EXAMPLE = (TOP / "examples/theme/theme.css").read_text()
# Earlier manuals recommended this theme for a shop that is always light.
LIGHT_ONLY = """
:root { color-scheme: light !important; --bg: #fff0f5; }
.footer .segmented { display: none; }
"""

COLOURS = """(selector) => [...document.querySelectorAll(selector)].map((element) => {
  const { color, backgroundColor } = getComputedStyle(element);
  return [color, backgroundColor];
})"""


@pytest.fixture(scope="module")
def shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("safari") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            set_up(
                shop := ShopHelper(cluster, operator), {**GERMANY, "accent": "#1a7f5a"}
            )
            yield shop


@pytest.fixture
def browsers(chromium: Browser, shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.fixture(scope="module")
def removal() -> str:
    command = [TOP / ".ci/npx", "node", ".ci/compatibility/removal.js"]
    return subprocess.check_output(command, text=True)


def route_styles(page: Page, *, is_old: bool, theme: str = "") -> None:
    """Add a theme's styles, and give the newer colour functions unknown names."""

    def respond(route: Route) -> None:
        styles = route.fetch().text()
        if route.request.url.endswith("/storefront.css"):
            styles += add_colour_fallbacks(theme.encode()).decode()
        if is_old:
            styles = re.sub(r"(light-dark|color-mix)\(", "unknown(", styles)
        route.fulfill(body=styles, content_type="text/css")

    page.route("**/*.css", respond)


@pytest.fixture
def page(browsers: Browsers, removal: str) -> Page:
    page = browsers.page()
    page.add_init_script(removal)
    route_styles(page, is_old=True)
    return page


def test_guest_buys(page: Page, shop: ShopHelper) -> None:
    page.goto("/")
    removed = "AbortSignal.any ?? URL.canParse ?? document.body.showPopover ?? 'gone'"
    assert page.evaluate(f"String({removed})") == "gone"
    page.get_by_role("link", name="Desk lamp, brass").click()
    page.get_by_role("button", name="Add to cart", exact=True).click()
    expect(page.locator("#cart-link .count")).to_have_text("1")
    page.locator("#cart-link").click()
    page.locator("#cart").get_by_text("Check out").click()
    page.get_by_label("Email address").fill(EMAIL)
    fill_address(page, BERLIN)
    page.get_by_role("button", name="Place order for €74.40").click()

    assert shown_order(page, shop)["total"] == 7440


def test_operator_views(page: Page, shop: ShopHelper) -> None:
    log_in_operator(page, shop)
    for view in (*VIEWS, "items/LAMP", "overview"):
        page.goto(f"/operator#{view}")
        wait_until_loaded(page)

    for dismiss in (lambda: page.keyboard.press("Escape"), page.locator("h1").click):
        expect(menu := open_menu(page, "s1r0")).to_be_visible()
        dismiss()
        expect(menu).to_be_hidden()
        expect(node(page, "s1r0")).to_have_attribute("aria-expanded", "false")


def colours(page: Page, selector: str) -> list[list[list[str]]]:
    """Return colours for each pair of the system's scheme and the visitor's choice."""
    found = []
    for system in ("light", "dark"):
        page.emulate_media(color_scheme=system)
        for choice in ("system", "light", "dark"):
            page.evaluate("(c) => document.documentElement.dataset.theme = c", choice)
            page.evaluate("document.getAnimations().forEach((each) => each.cancel())")
            found.append(page.evaluate(COLOURS, selector))
    return found


@pytest.mark.parametrize(
    ("theme", "schemes"),
    [("", 2), (EXAMPLE, 2), (LIGHT_ONLY, 1), (":root { --off: #eee; --on: #111 }", 2)],
    ids=["no theme", "example", "light only", "own variables"],
)
def test_colours_are_the_same(browsers: Browsers, theme: str, schemes: int) -> None:
    def look(*, is_old: bool) -> list[list[list[str]]]:
        route_styles(page := browsers.page(), is_old=is_old, theme=theme)
        page.goto("/items/LAMP")
        expect(page.locator("#connection")).to_have_text("Live")
        return colours(page, "html, body, h1, .footer, #buy .primary, #search")

    old = look(is_old=True)
    assert old == look(is_old=False)
    assert len({*map(str, old)}) == schemes
    assert all(html[1] != "rgba(0, 0, 0, 0)" for html, *_ in old)


def test_brand_previews_keep_their_schemes(page: Page, shop: ShopHelper) -> None:
    log_in_operator(page, shop)
    page.goto("/operator#settings?show=brand")
    expect(page.locator(".brand-preview > div")).to_have_count(2)

    light = ["rgb(18, 22, 31)", "rgb(246, 247, 249)"]
    dark = ["rgb(238, 240, 244)", "rgb(13, 16, 21)"]
    assert colours(page, ".brand-preview > div") == [[light, dark]] * 6
