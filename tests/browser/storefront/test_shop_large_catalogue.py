"""Shopping in a catalogue that is too large for ``watch_inventory``."""

import json
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, expect

from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    open_browsers,
    violations,
)
from tests.browser.keyboard import focus
from tests.browser.storefront.steps import item, line
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

ITEMS = 5_000
PART = 250
CARDS_PER_PAGE = 24
SIZES = 10


def row(n: int) -> dict[str, object]:
    """Return an item. The first thousand are a hundred boots in ten sizes each."""
    values: dict[str, object] = {"item": f"N{n}", "price": 100 + n, "stock": 20}
    if n >= 1000:
        return values | {"name": f"Number {n}"}
    group, size = f"Boot {n // SIZES:02}", str(36 + n % SIZES)
    return values | {"name": f"{group}, {size}", "group": group, "option": size}


@pytest.fixture(scope="module")
def large_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    folder = shop_folders.mktemp("large") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            batch = {"batch": "large"}
            operator.call("begin_import", {**batch, "replace": True})
            for part in range(ITEMS // PART):
                items = [row(n) for n in range(part * PART, (part + 1) * PART)]
                operator.call(
                    "add_import_items", batch | {"part": part, "items": items}
                )
            operator.call("commit_import", {**batch, "count": ITEMS})
            eventually(
                lambda: (
                    operator.call("find_items", {"text": "number"})["items"]
                    and operator.call("get_import")["state"] == "done"
                ),
                "the items have been imported",
            )
            yield ShopHelper(cluster, operator)


@pytest.fixture
def shoppers(chromium: Browser, large_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, large_shop.cluster) as browsers:
        yield browsers


def show_more(page: Page, times: int) -> None:
    for n in range(times):
        page.get_by_role("link", name="Show more").click()
        expect(page.locator(".item")).to_have_count((n + 2) * CARDS_PER_PAGE)


def test_find_and_order_with_live_stock(
    shoppers: Browsers, large_shop: ShopHelper
) -> None:
    """One customer searches and orders, while another sees the stock go down."""
    buyer, watcher = shoppers.page(), shoppers.page(width=390)
    watcher.goto("/search?q=number+4999")
    buyer.goto("/")
    expect(buyer.locator(".item")).to_have_count(CARDS_PER_PAGE)
    buyer.get_by_role("searchbox").fill("number 4999")
    expect(buyer.locator(".item")).to_have_count(1)
    buyer.get_by_role("button", name="Add Number 4999").click()
    expect(item(buyer, "N4999")).to_contain_text("1 in cart")

    buyer.get_by_role("navigation").get_by_role("link", name="Cart").click()
    large_shop.operator.call("change_item", {"item": "N4999", "stock": 0})
    expect(line(buyer, "N4999")).to_contain_text("Sold out")
    large_shop.operator.call("change_item", {"item": "N4999", "stock": 3})
    buyer.get_by_role("link", name="Check out").click()
    buyer.get_by_label("Email address").fill("robin@example.org")
    buyer.get_by_role("button", name="Place order for 50.99").click()

    expect(buyer.get_by_text("Thank you for your order")).to_be_visible()
    expect(item(watcher, "N4999")).to_contain_text("Only 2 left")


def test_long_list_is_live_where_it_is_seen(
    shoppers: Browsers, large_shop: ShopHelper
) -> None:
    """With 960 variants on the page, every watch stays within the server's limit."""
    page = shoppers.page()
    requests = []
    page.on(
        "websocket",
        lambda socket: socket.on(
            "framesent", lambda frame: requests.append(json.loads(frame))
        ),
    )
    page.goto("/")
    show_more(page, 3)

    for boot in (95, 0):
        card = page.locator(".item", has_text=f"Boot {boot:02}")
        card.scroll_into_view_if_needed()
        change = {"item": f"N{boot * SIZES + 7}", "stock": 1}
        large_shop.operator.call("change_item", change)
        expect(card).to_contain_text("181 in stock")

    watches = [each for each in requests if each["call"].startswith("watch_")]
    assert {each["call"] for each in watches} == {"watch_items"}
    assert max(len(each["args"]["ids"]) for each in watches) == 200


def test_back_returns_to_the_same_card(shoppers: Browsers) -> None:
    """Back restores the loaded pages, the scroll position and the focus."""
    page = shoppers.page(width=390)
    page.goto("/?sort=-price")
    show_more(page, 2)
    expect(page.locator(".item").nth(48).get_by_role("button")).to_be_focused()
    assert violations(page) == []
    link = page.locator(".item-name a").nth(60)
    focus(link)
    expect(link).to_be_in_viewport()
    name, place = link.inner_text(), link.bounding_box()

    page.keyboard.press("Enter")
    expect(page.get_by_role("heading", level=1)).to_have_text(name)
    page.go_back()

    expect(link).to_be_focused()
    assert link.bounding_box() == pytest.approx(place, abs=2)
