"""Order handling and API tokens on the operator's page, with external payments."""

import csv
import re
from collections.abc import Iterator, Mapping
from datetime import date, timedelta
from typing import Any

import pytest
from playwright.sync_api import Browser, Route, expect

from cartnet.web.files.csv_format import CSV_TYPE, CsvFailureEnding
from cartnet.web.files.document_zip import ZIP_TYPE
from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    open_browsers,
    violations,
)
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import dialog, open_page, page_module
from tests.browser.order_pages import (
    click_action,
    fetch_order,
    open_order,
    order_row,
    printed_page_count,
)
from tests.browser.shop_notices import open_shop_notices
from tests.system.clusters import temporary_cluster
from tests.system.surroundings import ShopFolders

SHOP = """[shop]
name = Brass & Linen
timezone = Europe/Zurich
payment = outside
shipping = 790
"""
CONTACT = {
    "name": "Amélie Dubois",
    "email": "amelie@post.example",
    "address": "Rue de l'Église 1\n1204 Genève",
    "phone": "+41 79 123 45 67",
}

OVERFLOWING_DATES = """() => [...document.querySelectorAll(".order-when")]
    .filter((cell) => cell.scrollWidth > cell.clientWidth)
    .map((cell) => cell.textContent)"""
"""A script that returns the dates in the order list that overflow their cells."""


@pytest.fixture(scope="module")
def paying_shop(shop_folders: ShopFolders) -> Iterator[ShopHelper]:
    """Run a separate cluster in which new orders are unpaid."""
    folder = shop_folders.mktemp("owner") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=SHOP) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield ShopHelper(cluster, operator)


@pytest.fixture
def shop(paying_shop: ShopHelper) -> ShopHelper:
    return paying_shop


@pytest.fixture
def browsers(chromium: Browser, paying_shop: ShopHelper) -> Iterator[Browsers]:
    with open_browsers(chromium, paying_shop.cluster) as browsers:
        yield browsers


def place_order(
    shop: ShopHelper,
    item: str,
    quantity: int = 2,
    contact: Mapping[str, str] = CONTACT,
    *,
    paid: bool = True,
) -> dict[str, Any]:
    """Place an order as a new customer, and pay for it unless ``paid`` is false."""
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": quantity})
        order = customer.call("checkout", {"contact": dict(contact)})
    if paid:
        payment = {"amount": order["total"], "reference": f"ch_{order['number']}"}
        order = shop.operator.call("confirm_payment", {"order": order["id"], **payment})
    return order


@pytest.mark.standard
def test_find_pack_ship_and_return(browsers: Browsers, shop: ShopHelper) -> None:
    """An order is found by name, packed, shipped and returned without restocking."""
    item = shop.put_item(shop.unique_name("LAMP"), "Desk lamp", stock=20)
    order = place_order(shop, item, contact={**CONTACT, "name": "Zoë Çelik"})
    place_order(shop, item)
    page = open_page(browsers, shop, "orders")
    page.get_by_label("Search").fill("zoe celik")
    expect(page.locator("tr[data-order]")).to_have_count(1)
    order_row(page, order).get_by_role("link").click()
    customer = page.get_by_role("region", name="Customer")
    expect(customer.locator(".typed")).to_have_text(CONTACT["address"])
    click_action(page, "Mark as packed")
    expect(page.locator("#view")).to_contain_text("Packed")
    click_action(page, "Mark as shipped …")
    modal = dialog(page, f"Ship order {order['number']}")
    expect(modal.get_by_label("Tracking number")).to_be_focused()
    modal.get_by_label("Tracking number").fill("99.00.1")
    press(modal.get_by_label("Tracking number"), "Enter")
    expect(page.get_by_role("region", name="Shipping")).to_contain_text("99.00.1")
    expect(page.get_by_role("region", name="History")).to_contain_text("Shipped")

    shown = fetch_order(shop, order)
    assert (shown["delivery"], shown["tracking"]) == ("shipped", "99.00.1")
    page.locator("#lead").get_by_role("link", name="Orders").click()
    expect(order_row(page, order)).to_contain_text("Shipped")

    order_row(page, order).get_by_role("link").click()
    click_action(page, "Mark as returned …")
    modal = dialog(page, f"Mark order {order['number']} as returned?")
    modal.get_by_label("Restock items").uncheck()
    modal.get_by_role("button", name="Mark as returned").click()
    expect(page.get_by_role("region", name="History")).to_contain_text("Returned")
    expect(page.locator(".slip-stamp")).to_have_text("Returned: do not ship")
    assert fetch_order(shop, order)["delivery"] == "returned"
    assert shop.stock(item) == 16


def test_cancel_and_refund(browsers: Browsers, shop: ShopHelper) -> None:
    """Cancelling restores the stock, and leaves a refund due until it is recorded.

    Navigating back while the dialog is open closes it without cancelling the order.
    """
    item = shop.put_item(shop.unique_name("MUG"), "Mug", stock=20)
    order = place_order(shop, item, 3)
    assert shop.stock(item) == 17
    page = open_page(browsers, shop, "orders")
    order_row(page, order).get_by_role("link").click()
    click_action(page, "Cancel order …")
    expect(dialog(page, f"Cancel order {order['number']}?")).to_be_visible()
    page.go_back()
    expect(order_row(page, order)).to_be_visible()
    expect(page.get_by_role("dialog")).to_have_count(0)
    expect(page.get_by_role("heading", level=1)).to_be_focused()
    assert fetch_order(shop, order)["status"] == "placed"

    page.go_forward()
    click_action(page, "Cancel order …")
    modal = dialog(page, f"Cancel order {order['number']}?")
    expect(modal).to_contain_text("will be listed under “Refund due”")
    assert violations(page) == []
    modal.get_by_label("Reason").fill("Ordered twice")
    modal.get_by_role("button", name="Cancel order").click()
    expect(page.get_by_role("region", name="History")).to_contain_text("Ordered twice")
    expect(page.locator(".slip-stamp")).to_have_text("Cancelled: do not ship")
    assert shop.stock(item) == 20

    page.goto("/operator#orders?show=pay-back")
    order_row(page, order).get_by_role("link").click()
    click_action(page, "Mark as refunded …")
    page.get_by_role("dialog").get_by_role("button", name="Mark as refunded").click()
    expect(page.get_by_role("region", name="Refunds")).to_contain_text("Refunded")
    assert fetch_order(shop, order)["payment"]["refund"] == "done"


def test_manual_payment(browsers: Browsers, shop: ShopHelper) -> None:
    """Staff can mark an order as paid, and give the payment a reference."""
    item = shop.put_item(shop.unique_name("TRAY"), "Tray")
    order = place_order(shop, item, paid=False)
    page = open_page(browsers, shop, "orders?show=unpaid")
    order_row(page, order).get_by_role("link").click()
    expect(page.get_by_role("region", name="Payment")).to_contain_text(
        "is reserved until"
    )
    click_action(page, "Mark as paid …")
    modal = dialog(page, f"Mark order {order['number']} as paid?")
    expect(modal).to_contain_text("If empty, it names the order.")
    expect(modal).to_contain_text("the full 12.90")
    modal.get_by_label("Reference").fill("cash")
    modal.get_by_role("button", name="Mark as paid").click()
    expect(page.get_by_role("region", name="Payment")).to_contain_text("reference cash")
    click_action(page, "Mark as packed")
    expect(page.get_by_role("region", name="History")).to_contain_text("Packed")


def test_bulk_print_and_pack(browsers: Browsers, shop: ShopHelper) -> None:
    """Selected orders print one slip each, and are packed together with an undo."""
    item = shop.put_item(shop.unique_name("NOTE"), "Notebook")
    orders = [place_order(shop, item) for _ in range(3)]
    page = open_page(browsers, shop, "orders")
    page.clock.install()
    for order in orders[:2]:
        page.get_by_label(f"Select order {order['number']}", exact=True).check()
    expect(page.get_by_text("2 selected")).to_be_visible()
    assert printed_page_count(page) == 2
    page.emulate_media(media="print")
    expect(page.locator(".slip").first).to_contain_text("Brass & Linen")
    expect(page.get_by_text(f"Order {orders[0]['number']}", exact=True)).to_be_visible()
    expect(page.get_by_role("navigation", name="Operator")).to_be_hidden()
    page.emulate_media(media="screen")
    page.get_by_role("button", name="Mark as packed").click()
    for order in orders[:2]:
        expect(order_row(page, order)).to_have_count(0)
    expect(order_row(page, orders[2])).to_be_visible()
    assert [fetch_order(shop, order)["delivery"] for order in orders] == [
        *("packed", "packed", "open")
    ]

    page.clock.fast_forward("30:00")
    page.get_by_role("button", name="Undo").click()
    for order in orders:
        expect(order_row(page, order)).to_be_visible()


def test_bulk_ship(browsers: Browsers, shop: ShopHelper) -> None:
    """One dialog ships all selected orders that may leave, and skips the others."""
    item = shop.put_item(shop.unique_name("BOWL"), "Bowl")
    orders = [place_order(shop, item) for _ in range(3)]
    shop.operator.call("mark_order", {"order": orders[0]["id"], "delivery": "packed"})
    shop.operator.call("cancel_order", {"order": orders[2]["id"]})
    page = open_page(browsers, shop, "orders?show=all")
    for order in orders:
        page.get_by_label(f"Select order {order['number']}", exact=True).check()
    page.get_by_role("button", name="Mark as shipped …").click()
    modal = dialog(page, "Ship 2 orders?")
    expect(modal).to_contain_text("if email is set up")
    assert violations(page) == []
    modal.get_by_role("button", name="Mark as shipped", exact=True).click()
    expect(page.get_by_text("2 orders shipped.", exact=True).first).to_be_visible()
    for order, state in zip(orders, ("Shipped", "Shipped", "Cancelled"), strict=True):
        expect(order_row(page, order)).to_contain_text(state)


def test_order_views_are_accessible(browsers: Browsers, shop: ShopHelper) -> None:
    """The order list and the order page fit every width, even with very long text."""
    item = shop.put_item(shop.unique_name("TAPE"), "Paper tape, " + "colourful " * 8)
    order = place_order(shop, item, contact={**CONTACT, "note": "Ring!" * 60})
    page = open_page(browsers, shop, "orders", width=320)
    page.get_by_label(f"Select order {order['number']}", exact=True).check()
    assert page.evaluate(OVERFLOWING_DATES) == []
    check_accessibility(page)
    order_row(page, order).get_by_role("link").click()
    expect(page.get_by_role("region", name="Customer")).to_be_visible()
    check_accessibility(page)


def test_conflicting_action_is_rejected(browsers: Browsers, shop: ShopHelper) -> None:
    """An action on an order that someone else has changed fails with an explanation."""
    browsers.allow_error("409")
    item = shop.put_item(shop.unique_name("RULER"), "Ruler")
    order = place_order(shop, item)
    page = open_order(browsers, shop, order)
    click_action(page, "Mark as shipped …")
    shop.operator.call("cancel_order", {"order": order["id"]})
    page.get_by_label("Tracking number").fill("1")
    page.get_by_role("button", name="Mark as shipped", exact=True).click()
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text(
        "This order was changed elsewhere and is now “Cancelled”."
    )
    page.get_by_role("dialog").get_by_role("button", name="Cancel").click()
    expect(page.get_by_role("region", name="History")).to_contain_text("Cancelled")
    assert "tracking" not in fetch_order(shop, order)

    click_action(page, "Mark as refunded …")
    shop.operator.call("confirm_refund", {"order": order["id"]})
    page.get_by_role("dialog").get_by_role("button", name="Mark as refunded").click()
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text(
        "This order was changed elsewhere and has already been refunded."
    )


def test_late_and_failed_responses(browsers: Browsers, shop: ShopHelper) -> None:
    """A late response does not undo a newer change, and an outage is explained."""
    order = place_order(shop, shop.put_item(shop.unique_name("PEN"), "Pen"))
    page = open_page(browsers, shop, "orders")
    page.clock.install()
    order_row(page, order).get_by_role("link").click()
    expect(page.get_by_role("region", name="History")).to_be_visible()
    held: list[Route] = []
    path = f"**/orders/{order['id']}"
    page.route(path, lambda route: route.fallback() if held else held.append(route))
    with page.expect_request(path):
        page.clock.fast_forward(5_000)
    click_action(page, "Mark as packed")
    expect(page.get_by_role("region", name="History")).to_contain_text("Packed")
    with page.expect_request_finished(lambda request: request == held[0].request):
        held[0].fulfill(json=order)
    click_action(page, "Mark as shipped …")
    page.get_by_role("button", name="Mark as shipped", exact=True).click()
    expect(page.get_by_role("region", name="History")).to_contain_text("Shipped")

    page.locator(".back-link").click()
    browsers.allow_error(r"status of 503.*/orders/search\?")
    error = {"code": "unavailable", "message": "s2 has no leader"}
    page.route(
        "**/orders/search?*",
        lambda route: route.fulfill(status=503, json={"error": error}),
    )
    page.get_by_role("link", name="Shipped", exact=True).click()
    expect(page.locator(".list .empty")).to_contain_text("part of the shop")


def test_new_orders_appear(browsers: Browsers, shop: ShopHelper) -> None:
    """A new order appears without a reload, with the customer's input shown as text.

    Loaded orders keep their order and are not duplicated. If too many are new, the list
    restarts from the first page.
    """
    item = shop.put_item(shop.unique_name("KETTLE"), "<b>Kettle</b>")
    page = open_page(browsers, shop, "orders?show=all")
    contact = {
        "name": "<img src=x onerror=alert(1)>",
        "address": "\u202eRue 1\n<b>Genève</b>",
        "note": "=1+1",
    }
    order = place_order(shop, item, contact=contact)
    expect(order_row(page, order)).to_contain_text(contact["name"])
    order_row(page, order).get_by_role("link").click()
    customer = page.get_by_role("region", name="Customer")
    for typed in contact.values():
        expect(customer).to_contain_text(typed.splitlines()[-1])
    expect(page.get_by_role("table")).to_contain_text("<b>Kettle</b>")
    expect(page.locator("#view img, #view b")).to_have_count(0)
    assert violations(page) == []

    module = page_module(page, "operator/orders/order_pages.js")
    result: dict[str, Any] = module.evaluate(
        """({ OrderPages }) => {
            const orders = (...ids) => ids.map((id) => (
                { id: `a-${id}`, placed_at: Math.floor(id / 2) }));
            const pages = new OrderPages();
            const shown = () => pages.orders.map(({ id }) => Number(id.slice(2)));
            pages.mergeFirstPage({ orders: orders(9, 8, 7), next: "7" });
            pages.add({ orders: orders(6, 5, 4), next: "4" });
            const added = pages.mergeFirstPage({ orders: orders(10, 9, 7), next: "7" });
            const grown = [shown(), pages.next, added.length];
            pages.mergeFirstPage({ orders: orders(30, 29, 28), next: "28" });
            return { grown, restarted: [shown(), pages.next] };
        }"""
    )
    assert result["grown"] == [[10, 9, 7, 6, 5, 4], "4", 1]
    assert result["restarted"] == [[30, 29, 28], "28"]


def test_order_export(browsers: Browsers, shop: ShopHelper) -> None:
    """The orders of a date range are downloaded as CSV."""
    item = shop.put_item(shop.unique_name("TOTE"), "Tote")
    order = place_order(shop, item)
    page = open_page(browsers, shop, "orders")
    in_more_menu(page, "Export").click()
    modal = dialog(page, "Export orders")
    assert violations(page) == []
    today = date.fromisoformat(modal.get_by_label("To", exact=True).input_value())
    last_day = today - timedelta(days=today.day)
    modal.get_by_role("button", name="Last month").click()
    expect(modal.get_by_label("From")).to_have_value(str(last_day.replace(day=1)))
    expect(modal.get_by_label("To", exact=True)).to_have_value(str(last_day))
    modal.get_by_role("button", name="This month").click()
    modal.get_by_label("Column separator").select_option("Semicolon")
    with page.expect_download() as download:
        modal.get_by_role("button", name="Export").click()
    assert re.fullmatch(r"orders[-\d]+\.csv", download.value.suggested_filename)
    with download.value.path().open(encoding="utf-8-sig", newline="") as file:
        rows = {row["Number"]: row for row in csv.DictReader(file, delimiter=";")}
    row = rows[str(order["number"])]
    assert (row["Total"], row["Phone"]) == ("12.90", "'+41 79 123 45 67")
    assert row["Address"] == CONTACT["address"]


@pytest.mark.parametrize(
    ("kind", "body"),
    [(CSV_TYPE, CsvFailureEnding().encode()), (ZIP_TYPE, b"PK\3\4" * 9)],
    ids=["csv", "zip"],
)
def test_an_export_whose_failure_a_proxy_hid_is_not_saved(browsers, shop, kind, body):
    page = open_page(browsers, shop, "orders")
    headers = {"Content-Type": kind, "Content-Disposition": 'filename="orders.csv"'}
    page.route(
        re.compile(r"/orders\.csv"),
        lambda route: route.fulfill(headers=headers, body=body),
    )
    in_more_menu(page, "Export").click()
    modal = dialog(page, "Export orders")
    modal.get_by_role("button", name="Export").click()

    expect(modal).to_contain_text("The download was interrupted")


def test_create_and_revoke_an_api_token(browsers: Browsers, shop: ShopHelper) -> None:
    """A token is shown once, grants only its permissions, and can be revoked."""
    browsers.allow_error("40[13]")
    page = open_page(browsers, shop, "programs")
    page.get_by_role("button", name="Create token …").click()
    modal = dialog(page, "Create token")
    assert violations(page) == []
    modal.get_by_label("Token name").fill("accounting")
    modal.get_by_role("button", name="Create token").click()
    token = page.get_by_role("textbox", name="Token for accounting").input_value()
    page.evaluate("location.hash = '#orders'")
    expect(page.get_by_role("heading", level=1)).to_have_text("Orders")
    expect(page.get_by_role("textbox", name="Token for accounting")).to_be_visible()
    page.go_back()
    page.get_by_role("button", name="Done").click()
    expect(page.get_by_role("table", name="Tokens")).to_contain_text("accounting")
    expect(page.get_by_text(token)).to_have_count(0)

    client = browsers.page().context.request
    headers = {"Authorization": f"Bearer {token}"}
    assert client.get("/api/v1/orders/search", headers=headers).ok
    assert client.get("/api/v1/cluster", headers=headers).status == 403
    page.get_by_role("button", name="Revoke accounting").click()
    page.get_by_role("dialog").get_by_role("button", name="Revoke").click()
    expect(page.get_by_text("No tokens yet.")).to_be_visible()
    assert client.get("/api/v1/orders/search", headers=headers).status == 401


def test_an_expiring_token_is_announced_until_it_is_revoked(browsers, shop):
    token = {"name": "erp", "rights": ["orders"], "created_at": 1_800_000_000}
    token |= {"ends_at": 1_831_550_000, "used_at": 1_829_000_000, "expiring": True}
    tokens = [token]
    page = open_page(browsers, shop, "orders")
    page.route("**/tokens", lambda route: route.fulfill(json={"tokens": tokens}))
    page.route("**/tokens/erp", lambda route: route.fulfill(json=tokens.pop()))
    page.reload()
    notice = open_shop_notices(page).get_by_text(
        re.compile("The API token erp expires on .*2028")
    )
    expect(notice).to_be_visible()

    page.get_by_role("link", name="Open the API tokens").click()
    expect(page.get_by_role("table", name="Tokens")).to_contain_text("Expires soon")
    assert violations(page) == []
    page.get_by_role("button", name="Revoke erp").click()
    page.get_by_role("dialog").get_by_role("button", name="Revoke").click()

    expect(notice).to_have_count(0)


def test_only_internal_errors_show_a_request_id(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """An internal error shows its request id, but an ordinary rejection does not."""
    browsers.allow_error("409|500")
    till = {"name": "till", "rights": ["orders"], "days": 1}
    shop.operator.call("create_token", till)
    page = open_page(browsers, shop, "programs")
    page.get_by_role("button", name="Create token …").click()
    modal = dialog(page, "Create token")
    modal.get_by_label("Token name").fill("till")
    modal.get_by_role("button", name="Create token").click()
    alert = modal.get_by_role("alert")
    expect(alert).to_contain_text("A token with this name already exists")
    expect(alert).not_to_contain_text("Request")

    details = {"request_id": "7f3a1c9e2b04d6a8"}
    error = {"code": "internal", "message": "It went wrong.", "details": details}
    page.route(
        "**/api/v1/tokens",
        lambda route: route.fulfill(status=500, json={"error": error}),
    )
    modal.get_by_role("button", name="Create token").click()
    expect(alert).to_contain_text("Request 7f3a1c9e2b04d6a8")
