"""The shop's own pages, from the Settings page to the storefront."""

from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Locator, Page, Route, expect

from cartnet.shop.pages.rules import OWN_PAGES_MAX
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
MENU = [
    {"label": "Us", "path": "/pages/about"},
    {"label": "Team", "path": "/pages/about?team"},
    {"label": "More", "path": "/pages/about-more"},
]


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
    change(own_shop, pages=None, accept=None, menu=None)
    own_shop.operator.call("clear_redirects")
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
    """Link to the page from the footer, the checkout and the menu, and open it."""
    if not saved(shop)["pages"]:
        pages = [{"name": "Us", "url": "/pages/about"}]
        change(shop, pages=pages, accept="Us", menu=MENU)
    page = open_page(browsers, shop, "settings?show=legal")
    expect(field(page, "Text")).to_have_value("Hi")
    return page


def remove_page(page: Page) -> None:
    click(page, "Remove page")
    click(dialog(page, "Remove “Us”?"), "Remove page")
    expect(field(page, "Text")).to_have_count(0)


def problem(page: Page) -> Locator:
    return page.locator(".dock [role=alert]")


def catch_up(page: Page) -> None:
    """Try to save, which shows the links that someone else has saved."""
    click(page, "Save")
    expect(problem(page)).to_contain_text("someone else has changed")


def save_in_vain(page: Page, request: str) -> None:
    """Save while the next write to an address of the API fails."""

    def fail(route: Route) -> None:
        route.fallback() if route.request.method == "GET" else route.abort()

    page.route(f"**/api/v1{request}", fail)
    with page.expect_event("requestfailed"):
        click(page, "Save")
    expect(problem(page)).to_contain_text("did not respond")
    page.unroute(f"**/api/v1{request}")


def follow(page: Page, path: str) -> str:
    """Return the path of the storefront's page to which a path leads."""
    base = page.url.partition("/operator")[0]
    response = page.request.get(base + path)
    assert response.ok
    return response.url.removeprefix(base)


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

    expect(problem(page)).to_contain_text("did not respond")
    page.unroute("**/api/v1/pages")
    click(page, "Save")
    expect_error(field(page, "Address in the shop"), "Another page has this address")
    fill(page, {"Page name": "Team"})
    save(page)
    assert stored(shop) == {"about": "Hi", "team": "Hello"}


def test_links_follow_a_page(browsers: Browsers, shop: ShopHelper) -> None:
    page = edit_stored_page(browsers, shop)

    fill(page, {"Page name": "We", "Address in the shop": "/pages/we"})
    save(page)

    assert stored(shop) == {"we": "Hi"}
    settings = saved(shop)
    assert settings["pages"] == [{"name": "We", "url": "/pages/we"}]
    assert settings["accept"] == "We"
    assert settings["menu"] == [
        {"label": "We", "path": "/pages/we"},
        {"label": "Team", "path": "/pages/we?team"},
        MENU[2],
    ]
    assert follow(page, "/pages/about") == "/pages/we"

    fill(page, {"Address in the shop": "/pages/about"})
    save(page)
    assert follow(page, "/pages/we") == "/pages/about"


def test_move_at_the_limit_of_pages(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error(r"413 .*/pages/we")
    for number in range(1, OWN_PAGES_MAX):
        other = {"slug": f"other-{number}", "title": f"Other {number}", "text": "Hi"}
        shop.operator.call("put_page", other)
    page = edit_stored_page(browsers, shop)
    fill(page, {"Address in the shop": "/pages/we"})

    click(page, "Save")

    expect_error(field(page, "Address in the shop"), "The shop has too many pages")
    assert saved(shop)["pages"] == [{"name": "Us", "url": "/pages/about"}]
    shop.operator.call("remove_page", {"slug": "other-1"})
    save(page)
    assert follow(page, "/pages/about") == "/pages/we"


def test_owner_removes_a_page(browsers: Browsers, shop: ShopHelper) -> None:
    page = edit_stored_page(browsers, shop)
    click(page, "Remove page")
    question = dialog(page, "Remove “Us”?")
    expect(question).to_contain_text("no longer have to accept")
    click(question, "Cancel")
    expect(page.get_by_text("No unsaved changes")).to_be_visible()

    remove_page(page)
    save(page)

    assert stored(shop) == {}
    assert saved(shop)["menu"] == MENU[2:]
    assert saved(shop)["accept"] is None


def test_two_people_edit_one_text(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error(r"409 .*/settings")
    ann, ben = edit_stored_page(browsers, shop), edit_stored_page(browsers, shop)
    fill(ann, {"Text": "Hi Ann"})
    fill(ben, {"Text": "Hi Ben"})
    save(ann)

    for _ in range(2):
        click(ben, "Save")
        expect_error(field(ben, "Text"), "Someone else has changed this text")
    expect(field(ben, "Their text")).to_have_value("Hi Ann")
    expect(field(ben, "Text")).to_have_value("Hi Ben")
    assert stored(shop) == {"about": "Hi Ann"}
    check_accessibility(ben)

    fill(ben, {"Text": "Hi Ann and Ben"})
    click(ben, "Keep my text")
    save(ben)
    assert stored(shop) == {"about": "Hi Ann and Ben"}

    fill(ann, {"Text": "Hello Ann"})
    click(ann, "Save")
    click(ann, "Use their text")
    expect(field(ann, "Text")).to_have_value("Hi Ann and Ben")
    expect(ann.get_by_text("No unsaved changes")).to_be_visible()


def test_text_that_changes_during_a_save(browsers: Browsers, shop: ShopHelper) -> None:
    browsers.allow_error(r"409 .*/pages/about")
    page = edit_stored_page(browsers, shop)
    fill(page, {"Text": "Mine"})

    def overtake(route: Route) -> None:
        if route.request.method == "PUT":
            theirs = {"slug": "about", "title": "Us", "text": "Theirs"}
            shop.operator.call("put_page", theirs)
        route.fallback()

    page.route("**/api/v1/pages/about", overtake)
    click(page, "Save")

    expect(field(page, "Their text")).to_have_value("Theirs")
    assert stored(shop) == {"about": "Theirs"}


@pytest.mark.parametrize("is_moved_first", [False, True])
def test_one_moves_the_page_that_another_edits(
    browsers: Browsers, shop: ShopHelper, is_moved_first: bool
) -> None:
    browsers.allow_error(r"409 .*/settings")
    ann, ben = edit_stored_page(browsers, shop), edit_stored_page(browsers, shop)
    fill(ann, {"Text": "Hi Ann"})
    fill(ben, {"Address in the shop": "/pages/we"})

    if is_moved_first:
        save(ben)
        catch_up(ann)
        expect(field(ann, "Address in the shop")).to_have_value("/pages/we")
        save(ann)
    else:
        save(ann)
        save(ben)

    assert stored(shop) == {"we": "Hi Ann"}
    assert saved(shop)["pages"] == [{"name": "Us", "url": "/pages/we"}]


@pytest.mark.parametrize("is_removed_first", [False, True])
def test_one_removes_the_page_that_another_edits(
    browsers: Browsers, shop: ShopHelper, is_removed_first: bool
) -> None:
    browsers.allow_error(r"409 .*/settings")
    ann, ben = edit_stored_page(browsers, shop), edit_stored_page(browsers, shop)
    fill(ann, {"Text": "Hi Ann"})
    remove_page(ben)
    first, second = (ben, ann) if is_removed_first else (ann, ben)
    save(first)
    if is_removed_first:
        catch_up(ann)

    click(second, "Save")

    expect_error(field(second, "Text"), "Someone else has")
    expect(field(second, "Text")).to_have_value("Hi Ann")
    if is_removed_first:
        save(ann)
    assert stored(shop) == {"about": "Hi Ann"}
    assert saved(shop)["pages"] == [{"name": "Us", "url": "/pages/about"}]


def test_two_people_change_different_pages(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error(r"409 .*/settings")
    ann, ben = edit_stored_page(browsers, shop), edit_stored_page(browsers, shop)
    click(ann, "Write a page")
    field(ann, "Page name").last.fill("Terms")
    field(ann, "Text").last.fill("None")
    fill(ben, {"Page name": "We", "Address in the shop": "/pages/we"})
    save(ann)

    catch_up(ben)
    save(ben)

    assert stored(shop) == {"terms": "None", "we": "Hi"}
    assert {page["name"] for page in saved(shop)["pages"]} == {"We", "Terms"}
    assert saved(shop)["accept"] == "We"
    assert follow(ben, "/pages/about") == "/pages/we"


def test_new_page_has_no_link_before_its_text(
    browsers: Browsers, shop: ShopHelper
) -> None:
    browsers.allow_error(r"ERR_FAILED")
    page = open_page(browsers, shop, "settings?show=legal")
    click(page, "Write a page")
    fill(page, {"Page name": "Terms", "Text": "None"})

    save_in_vain(page, "/pages/terms")
    assert saved(shop)["pages"] == []

    save_in_vain(page, "/settings")
    fill(page, {"Text": "Some"})
    save(page)
    assert stored(shop) == {"about": "Hi", "terms": "Some"}


@pytest.mark.parametrize(
    "failing", ["/pages/we", "/settings", "/redirects", "/pages/about"]
)
def test_move_fails_halfway(browsers: Browsers, shop: ShopHelper, failing: str) -> None:
    browsers.allow_error(r"ERR_FAILED")
    page = edit_stored_page(browsers, shop)
    fill(page, {"Address in the shop": "/pages/we", "Text": "Hello"})

    save_in_vain(page, failing)

    settings = saved(shop)
    for path in (settings["pages"][0]["url"], settings["menu"][0]["path"]):
        follow(page, path)
    save(page)
    assert stored(shop) == {"we": "Hello"}
    assert follow(page, "/pages/about") == saved(shop)["menu"][0]["path"] == "/pages/we"
