"""The operator's page of a shop that has more than 4,000 items."""

import csv
import json
import re
from collections.abc import Iterator

import pytest
from playwright.sync_api import Browser, Page, Request, Response, WebSocket, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import Browsers, ShopHelper, open_browsers, violations
from tests.browser.keyboard import focus, keyboard_problems, press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    SHOP_VIEWS,
    choose_files,
    open_item,
    open_page,
    row,
    save_item,
    stock_input,
    stored,
    wait_until_loaded,
)
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.system.surroundings import ShopFolders

COUNT = 4_210
CATEGORIES = ("Garden > Chairs", "Garden > Tables", "Kitchen")


def sheet() -> bytes:
    """Return a catalogue whose prices fall as its names rise.

    Every 1,000th item is low on stock, and items 7 and 4,007 are hidden.
    """
    lines = ["id,name,price,stock,category,hidden"]
    for n in range(COUNT):
        stock = 1 if n % 1000 == 0 else 50
        hidden = "yes" if n % 4000 == 7 else "no"
        fields = (f"{COUNT - n}.50", stock, CATEGORIES[n % 3], hidden)
        lines.append(",".join(map(str, (f"p{n:04}", f"Piece {n:04}", *fields))))
    return "\n".join(lines).encode()


@pytest.fixture(scope="module")
def large_shop(chromium: Browser, shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Provide a shop whose catalogue was imported on the operator's page."""
    folder = shop_folders.mktemp("large") / "cluster"
    groups = {"lb": 1, "s1": 1, "it": 1}
    with temporary_cluster(folder, groups, console=True) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            with open_browsers(chromium, cluster) as browsers:
                page = open_page(browsers, shop, "import")
                choose_files(page, {"products.csv": sheet()})
                page.get_by_role("button", name="Import 4,210 items").click()
                expect(page.get_by_text("4,210 items imported.")).to_be_visible()
            eventually(
                lambda: operator.call("get_stock_summary")["items"] == COUNT,
                "the search index has the imported items",
            )
            yield shop


@pytest.fixture
def large_browsers(chromium: Browser, large_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, large_shop.cluster) as browsers:
        yield browsers


def expect_rows(page: Page, *numbers: int) -> None:
    ids = page.get_by_role("table", name="Products").locator(".item-id")
    expect(ids).to_have_text([f"p{number:04}" for number in numbers])


def test_paging_search_filters_and_sorting(
    large_browsers: Browsers, large_shop: ShopHelper
) -> None:
    page = open_page(large_browsers, large_shop, "items")
    expect_rows(page, *range(50))
    expect(page.get_by_text("1\u201350 of 4,210 items")).to_be_visible()
    press(page.get_by_role("button", name="Next"), "Enter")
    expect_rows(page, *range(50, 100))
    expect(page.get_by_role("table", name="Products")).to_be_focused()
    open_item(page, "p0060")
    page.go_back()
    expect(page.get_by_text("51\u2013100 of 4,210 items")).to_be_visible()

    page.get_by_label("Sort by").select_option("Lowest price")
    expect_rows(page, *range(COUNT - 1, COUNT - 51, -1))
    expect(page.get_by_role("button", name="Previous")).to_be_disabled()
    page.get_by_label("Sort by").select_option("By name")
    page.get_by_label("Category").select_option("Garden")
    expect_rows(page, *(n for n in range(75) if n % 3 < 2))
    expect(page.get_by_text("1\u201350 of more than 1,000 items")).to_be_visible()
    page.get_by_role("button", name="Low stock").click()
    expect_rows(page, 0, 1000, 3000, 4000)
    page.get_by_label("Category").select_option("All categories")
    page.get_by_role("button", name="Hidden").click()
    expect_rows(page, 7, 4007)
    page.get_by_label("Search").fill("piece 4007")
    expect_rows(page, 4007)
    expect(page.get_by_text("1 item of 4,210")).to_be_visible()
    assert keyboard_problems(page) == []
    page.get_by_label("Search").fill("no such thing")
    expect(page.get_by_text("No products match your search.")).to_be_visible()


def test_list_is_live_and_keeps_the_row_in_use(
    large_browsers: Browsers, large_shop: ShopHelper
) -> None:
    """A row keeps its focus and typed text, even after it has stopped matching."""
    call = large_shop.operator.call
    page = open_page(large_browsers, large_shop, "items?show=low")
    expect_rows(page, 0, 1000, 2000, 3000, 4000)
    stock = stock_input(page, "p2000")
    stock.fill("+4")
    call("update_inventory", {"item": "p2000", "quantity_change": 30})
    call("update_inventory", {"item": "p0500", "quantity_change": -50})
    expect(stock_input(page, "p0500")).to_have_value("0")
    expect(stock).to_be_focused()
    expect(stock).to_have_value("+4")
    press(stock, "Enter")
    expect(stock).to_have_value("35")
    call("update_inventory", {"item": "p2000", "quantity_change": 5})
    expect(stock).to_have_value("40")
    focus(page.get_by_label("Search"))
    expect(row(page, "p2000")).to_have_count(0)
    call("change_item", {"item": "p2000", "stock": 1})
    call("change_item", {"item": "p0500", "stock": 50})


def test_no_view_loads_the_whole_catalogue(
    large_browsers: Browsers, large_shop: ShopHelper
) -> None:
    page = open_page(large_browsers, large_shop, "items")
    messages: list[str] = []
    responses: list[Response] = []

    def listen(socket: WebSocket) -> None:
        socket.on("framereceived", lambda message: messages.append(str(message)))

    page.goto("about:blank")  # The body of a response to an earlier page is lost.
    page.on("websocket", listen)
    page.on("response", lambda response: responses.append(response))
    page.goto("/operator#items")
    for view in (*SHOP_VIEWS, "add-item", "items/p4100", "charts"):
        page.goto(f"/operator#{view}")
        wait_until_loaded(page)
    expect(page.get_by_role("region", name="Stock")).to_contain_text("Piece 4000")
    page.goto("/operator#items/p4100")
    page.get_by_label("Description", exact=True).fill("Oak.")
    save_item(page)
    expect(page.get_by_label("Title", exact=True)).to_have_value("Piece 4100")
    assert stored(large_shop, "p4100")["description"] == "Oak."

    assert not [each for each in messages if "error" in json.loads(each)]
    bodies = [each.text() for each in responses if "/api/" in each.url]
    assert 50 <= len({*re.findall(r'"p\d{4}"', "".join(messages + bodies))}) < 100


def test_export_is_streamed_by_the_browser(
    large_browsers: Browsers, large_shop: ShopHelper
) -> None:
    page = open_page(large_browsers, large_shop, "items")
    check_accessibility(page)
    with page.expect_download() as download:
        in_more_menu(page, "Export").click()
    assert download.value.url.startswith("http:")
    with download.value.path().open(encoding="utf-8-sig", newline="") as file:
        assert len({each["id"] for each in csv.DictReader(file)}) == COUNT


def test_import_shows_progress_and_survives_a_broken_connection(
    large_browsers: Browsers, large_shop: ShopHelper
) -> None:
    """A response that ends without a result is no success, and a retry is safe."""
    page = open_page(large_browsers, large_shop, "import")
    choose_files(page, {"one.csv": b"id,stock\np4200,49"})
    button = page.get_by_role("button", name="Import 1 item")
    expect(button).to_be_visible()
    # The progress is on the page only briefly, so record every state of it.
    shown = page.evaluate_handle("""() => {
        const card = document.querySelector(".import-progress"), texts = [];
        new MutationObserver(() => texts.push(card.innerText))
            .observe(card, { childList: true, subtree: true });
        return texts;
    }""")
    line = {"progress": {"step": "uploading", "done": 250_000, "total": 1_000_000}}
    requests: list[Request] = []
    page.on("request", lambda request: requests.append(request))
    page.route(
        "**/catalogue?*",
        lambda route: route.fulfill(body=json.dumps(line) + "\n"),
        times=1,
    )
    button.click()
    expect(page.get_by_text("The change may have been saved anyway")).to_be_visible()
    assert re.search(r"Importing the products …\s+25 %", "".join(shown.json_value()))
    expect(button).to_be_focused()
    assert violations(page) == []
    button.click()
    expect(page.get_by_text("1 item imported.")).to_be_visible()
    first, second = (each for each in requests if each.method == "POST")
    assert first.headers["idempotency-key"] == second.headers["idempotency-key"]
    assert stored(large_shop, "p4200")["stock"] == 49
