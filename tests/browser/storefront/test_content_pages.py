"""The shop's own pages, from the Settings page to the storefront."""

from __future__ import annotations

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import Browsers, ShopHelper, open_browsers, violations
from tests.browser.operator_page import dialog, open_page
from tests.browser.settings_page import (
    GROUPS,
    change,
    click,
    expect_error,
    field,
    fill,
    open_settings,
    save,
    saved,
)
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

TEXT = """\
# Scope
These terms apply to **all** orders. <b>Read</b> [more](/pages/about).

1. Numbered clause

| Country | Fee |
|---|--:|
| Germany | 5.90 |
"""


@pytest.fixture(scope="module")
def own_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("pages") / "cluster"
    with temporary_cluster(folder, GROUPS, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def shop(own_shop: ShopHelper) -> ShopHelper:
    """Provide the shop with one page, which has no link."""
    change(own_shop, pages=None, accept=None)
    for slug in stored(own_shop):
        own_shop.operator.call("remove_page", {"slug": slug})
    own_shop.operator.call("put_page", {"slug": "about", "title": "Us", "text": "Hi"})
    return own_shop


@pytest.fixture
def browsers(chromium: Browser, own_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, own_shop.cluster) as browsers:
        yield browsers


def stored(shop: ShopHelper) -> dict[str, str]:
    slugs = [page["slug"] for page in shop.operator.call("list_pages")["pages"]]
    return {s: shop.operator.call("get_page", {"slug": s})["text"] for s in slugs}


def wait_for_stored_pages(page: Page) -> None:
    expect(page.get_by_role("button", name="Us", exact=True)).to_be_visible()


def edit_stored_page(browsers: Browsers, shop: ShopHelper) -> Page:
    page = open_page(browsers, shop, "settings?show=legal")
    click(page, "Us")
    expect(field(page, "Text")).to_have_value("Hi")
    save(page)
    return page


def test_owner_writes_a_page(browsers: Browsers, shop: ShopHelper) -> None:
    page = open_page(browsers, shop, "settings?show=legal")
    wait_for_stored_pages(page)
    click(page, "Legal notice")
    expect(field(page, "Text")).to_be_focused()
    fill(page, {"Page name": "About", "Text": TEXT})
    click(page, "Save")
    expect_error(field(page, "Address in the shop"), "Another page has this address")
    fill(page, {"Page name": "Größe & Co"})
    click(page, "Preview")
    expect(dialog(page, "Größe & Co")).to_contain_text("all orders. <b>Read</b> more")
    check_accessibility(page)
    click(page, "Close")
    page.get_by_label("must accept").select_option("Größe & Co")
    check_accessibility(page)

    save(page)

    assert stored(shop) == {"about": "Hi", "groesse-co": TEXT}
    page.goto(page.url.partition("operator")[0])
    page.get_by_role("contentinfo").get_by_role("link", name="Größe & Co").click()
    expect(page.get_by_role("heading", name="Größe & Co")).to_be_focused()
    expect(page.get_by_role("cell", name="5.90")).to_have_css("text-align", "right")
    expect(page.locator("article li")).to_have_css("list-style-type", "decimal")
    assert violations(page) == []


def test_no_page_is_overwritten_if_the_list_fails_to_load(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error(r"ERR_FAILED .*/pages")
    page = open_page(browsers, shop, "orders")
    page.route("**/api/v1/pages", lambda route: route.abort())
    open_settings(page, "legal")
    click(page, "Write a page")
    fill(page, {"Page name": "About", "Text": "Hello"})

    click(page, "Save")

    expect_error(field(page, "Address in the shop"), "Save again")
    page.unroute("**/api/v1/pages")
    click(page, "Save")  # This loads the list.
    fill(page, {"Page name": "Team"})
    wait_for_stored_pages(page)
    save(page)
    assert stored(shop) == {"about": "Hi", "team": "Hello"}


def test_owner_moves_and_removes_a_page(browsers: Browsers, shop: ShopHelper) -> None:
    page = edit_stored_page(browsers, shop)
    fill(page, {"Address in the shop": "/pages/us"})
    save(page)
    assert stored(shop) == {"us": "Hi"}
    assert saved(shop)["pages"] == [{"name": "Us", "url": "/pages/us"}]

    click(page, "Remove page")
    save(page)
    assert stored(shop) == {}


def test_text_survives_failed_saves(browsers: Browsers, shop: ShopHelper) -> None:
    """A conflict overwrites nothing, and a failed write can be repeated."""
    browsers.allow_error(r"409 .*/settings|ERR_FAILED .*/pages/about")
    page = edit_stored_page(browsers, shop)
    fill(page, {"Text": "Hello"})
    change(shop, name="Another name")
    click(page, "Save")
    expect(page.get_by_text("someone else has changed")).to_be_visible()
    assert stored(shop) == {"about": "Hi"}

    page.route("**/api/v1/pages/about", lambda route: route.abort(), times=1)
    with page.expect_event("requestfailed"):
        click(page, "Save")
    expect(page.locator(".dock [role=alert]")).not_to_be_empty()
    save(page)
    assert stored(shop) == {"about": "Hello"}
