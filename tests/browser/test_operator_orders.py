"""The orders of a shop whose customers pay elsewhere, as its owner handles them."""

from __future__ import annotations

import configparser
import csv
import re
from collections.abc import Iterator, Mapping
from typing import Any

import pytest
from playwright.sync_api import Browser, Locator, Page, Route, expect

from tests.browser.operating import dialog, open_page
from tests.browser.test_operator_reach import check_reach
from tests.browser.visits import UNREPLICATED, Shop, Visits, violations, visiting
from tests.system.clusters import temporary_cluster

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

CUT_OFF = """() => [...document.querySelectorAll(".order-when")]
    .filter((cell) => cell.scrollWidth > cell.clientWidth)
    .map((cell) => cell.textContent)"""
"""The dates in the list that reach into what stands beside them."""


@pytest.fixture(scope="module")
def opened(tmp_path_factory: pytest.TempPathFactory) -> Iterator[Shop]:
    """A cluster of its own, whose orders wait for their payments."""
    folder = tmp_path_factory.mktemp("owner") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=SHOP) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            yield Shop(cluster, operator)


@pytest.fixture
def shop(opened: Shop) -> Shop:
    return opened


@pytest.fixture
def visits(chromium: Browser, opened: Shop) -> Iterator[Visits]:
    with visiting(chromium, opened.cluster) as visits:
        # The list asks again by itself, also while a busy machine elects a leader.
        visits.tolerate("50[34]")
        yield visits


def ordered(
    shop: Shop,
    item: str,
    quantity: int = 2,
    contact: Mapping[str, str] = CONTACT,
    *,
    paid: bool = True,
) -> dict[str, Any]:
    """An order as a new customer has placed it, and paid unless told otherwise."""
    with shop.customer(shop.account()) as customer:
        customer.call("add_to_cart", {"item": item, "quantity": quantity})
        order = customer.call("checkout", {"contact": dict(contact)})
    if paid:
        payment = {"amount": order["total"], "reference": f"ch_{order['number']}"}
        order = shop.operator.call("confirm_payment", {"order": order["id"], **payment})
    return order


def now(shop: Shop, order: Mapping[str, Any]) -> dict[str, Any]:
    """The order as it is by now."""
    return shop.operator.call("get_order", {"order": order["id"]})


def line(page: Page, order: Mapping[str, Any]) -> Locator:
    """An order's row in the list."""
    return page.locator(f'tr[data-order="{order["id"]}"]')


def open_order(visits: Visits, shop: Shop, order: Mapping[str, Any]) -> Page:
    page = open_page(visits, shop, f"orders/{order['id']}")
    expect(page.get_by_role("heading", level=1)).to_have_text(
        f"Order {order['number']}"
    )
    return page


def do(page: Page, label: str) -> None:
    """Take a step of the order that is shown."""
    steps = page.get_by_role("group", name="What to do")
    steps.get_by_role("button", name=label).click()


def pages_of(page: Page) -> int:
    """How many sheets of paper the page takes."""
    return len(re.findall(rb"/Type\s*/Page\b", page.pdf(format="A4")))


@pytest.mark.standard
def test_found_packed_shipped_and_back(visits: Visits, shop: Shop) -> None:
    """An order is found by who gets it, packed and shipped; its customer is told the
    tracking number, and what is left to pack no longer has it. What comes back broken
    is taken back without being sold again."""
    item = shop.put(shop.fresh("LAMP"), "Desk lamp", stock=20)
    order = ordered(shop, item, contact={**CONTACT, "name": "Zoë Çelik"})
    ordered(shop, item)
    page = open_page(visits, shop, "orders")
    page.get_by_label("Search").fill("zoe celik")
    expect(page.locator("tr[data-order]")).to_have_count(1)
    line(page, order).get_by_role("link").click()
    customer = page.get_by_role("region", name="Customer")
    expect(customer.locator(".typed")).to_have_text(CONTACT["address"])
    do(page, "Mark as packed")
    expect(page.locator("#view")).to_contain_text("Packed")
    do(page, "Ship …")
    asked = dialog(page, f"Ship order {order['number']}")
    expect(asked.get_by_label("Tracking number")).to_be_focused()
    asked.get_by_label("Tracking number").fill("99.00.1")
    asked.get_by_label("Tracking number").press("Enter")
    expect(page.get_by_role("region", name="Tracking")).to_contain_text("99.00.1")
    expect(page.get_by_role("region", name="History")).to_contain_text("Shipped")

    shown = now(shop, order)
    assert (shown["delivery"], shown["tracking"]) == ("shipped", "99.00.1")
    page.locator("#lead").get_by_role("link", name="Orders").click()
    expect(page.get_by_text("No order in “To pack” has that.")).to_be_visible()
    page.get_by_role("link", name="Search all orders").click()
    expect(line(page, order)).to_contain_text("Shipped")

    line(page, order).get_by_role("link").click()
    do(page, "Take it back …")
    asked = dialog(page, f"Take order {order['number']} back?")
    asked.get_by_label("Put the stock back").uncheck()
    asked.get_by_role("button", name="It has come back").click()
    expect(page.get_by_role("region", name="History")).to_contain_text("Taken back")
    expect(page.locator(".slip-stamp")).to_have_text("Returned: do not send")
    assert now(shop, order)["delivery"] == "returned"
    assert shop.stock(item) == 16


def test_cancelled_and_paid_back(visits: Visits, shop: Shop) -> None:
    """Whoever goes back while a question is open leaves it behind, undone. A cancelled
    order's stock is back; what was paid is due until it is paid back."""
    item = shop.put(shop.fresh("MUG"), "Mug", stock=20)
    order = ordered(shop, item, 3)
    assert shop.stock(item) == 17
    page = open_page(visits, shop, "orders")
    line(page, order).get_by_role("link").click()
    do(page, "Cancel the order …")
    expect(dialog(page, f"Cancel order {order['number']}?")).to_be_visible()
    page.go_back()
    expect(line(page, order)).to_be_visible()
    expect(page.get_by_role("dialog")).to_have_count(0)
    expect(page.get_by_role("heading", level=1)).to_be_focused()
    assert now(shop, order)["status"] == "placed"

    page.go_forward()
    do(page, "Cancel the order …")
    asked = dialog(page, f"Cancel order {order['number']}?")
    expect(asked).to_contain_text("it is listed as to be paid back")
    assert violations(page) == []
    asked.get_by_label("Reason").fill("Ordered twice")
    asked.get_by_role("button", name="Cancel the order").click()
    expect(page.get_by_role("region", name="History")).to_contain_text("Ordered twice")
    expect(page.locator(".slip-stamp")).to_have_text("Cancelled: do not send")
    assert shop.stock(item) == 20

    page.goto("/operator#orders?show=pay-back")
    line(page, order).get_by_role("link").click()
    do(page, "It is paid back …")
    page.get_by_role("dialog").get_by_role("button", name="It is paid back").click()
    expect(page.get_by_role("region", name="Payment")).to_contain_text(
        "It has been paid back."
    )
    assert now(shop, order)["payment"]["refund"] == "done"


def test_paid_by_hand(visits: Visits, shop: Shop) -> None:
    """An order that was paid at the door is placed by hand, once it says how."""
    item = shop.put(shop.fresh("TRAY"), "Tray")
    order = ordered(shop, item, paid=False)
    page = open_page(visits, shop, "orders?show=unpaid")
    line(page, order).get_by_role("link").click()
    expect(page.get_by_role("region", name="Payment")).to_contain_text("is held until")
    do(page, "Confirm a payment …")
    asked = dialog(page, f"Has order {order['number']} been paid?")
    asked.get_by_role("button", name="12.90 is paid").click()
    expect(asked).to_contain_text("Say how it was paid.")
    asked.get_by_label("Reference").fill("cash")
    asked.get_by_role("button", name="12.90 is paid").click()
    expect(page.get_by_role("region", name="Payment")).to_contain_text("by cash")
    do(page, "Mark as packed")
    expect(page.get_by_role("region", name="History")).to_contain_text("Packed")


def test_several_at_once(visits: Visits, shop: Shop) -> None:
    """Chosen orders are printed, a sheet each without the page around it, and packed
    together; that can be taken back for as long as nothing else is done."""
    item = shop.put(shop.fresh("NOTE"), "Notebook")
    orders = [ordered(shop, item) for _ in range(3)]
    page = open_page(visits, shop, "orders")
    page.clock.install()
    for order in orders[:2]:
        page.get_by_label(f"Choose order {order['number']}", exact=True).check()
    expect(page.get_by_text("2 chosen")).to_be_visible()
    assert pages_of(page) == 2
    page.emulate_media(media="print")
    expect(page.locator(".slip").first).to_contain_text("Brass & Linen")
    expect(page.get_by_text(f"Order {orders[0]['number']}", exact=True)).to_be_visible()
    expect(page.get_by_role("navigation", name="Operator")).to_be_hidden()
    page.emulate_media(media="screen")
    page.get_by_role("button", name="Mark as packed").click()
    for order in orders[:2]:
        expect(line(page, order)).to_have_count(0)
    expect(line(page, orders[2])).to_be_visible()
    assert [now(shop, order)["delivery"] for order in orders] == [
        *("packed", "packed", "open")
    ]

    page.clock.fast_forward("30:00")
    page.get_by_role("button", name="Undo").click()
    for order in orders:
        expect(line(page, order)).to_be_visible()


def test_shipped_together(visits: Visits, shop: Shop) -> None:
    """Chosen orders that are packed are shipped with one question; others stay."""
    item = shop.put(shop.fresh("BOWL"), "Bowl")
    orders = [ordered(shop, item) for _ in range(3)]
    for order in orders[:2]:
        wanted = {"order": order["id"], "delivery": "packed"}
        shop.operator.call("mark_order", wanted)
    page = open_page(visits, shop, "orders?show=all")
    for order in orders:
        page.get_by_label(f"Choose order {order['number']}", exact=True).check()
    page.get_by_role("button", name="Ship …").click()
    asked = dialog(page, "Ship 2 packed orders?")
    expect(asked).to_contain_text("if the shop sends any")
    assert violations(page) == []
    asked.get_by_role("button", name="They are on their way").click()
    expect(page.get_by_text("2 orders shipped.", exact=True).first).to_be_visible()
    for order, state in zip(orders, ("Shipped", "Shipped", "To pack"), strict=True):
        expect(line(page, order)).to_contain_text(state)


def test_what_a_new_shop_lacks(visits: Visits, shop: Shop) -> None:
    """One text has all that an order needs, and what the shop says already."""
    page = open_page(visits, shop, "orders")
    page.get_by_text("Set the shop up").click()
    assert violations(page) == []
    lines = configparser.ConfigParser(interpolation=None)
    lines.read_string(page.locator(".setup pre").inner_text())
    assert lines.sections() == ["shop", "mail"]
    said = lines["shop"]
    assert (said["name"], said["shipping"]) == ("Brass & Linen", "790")
    assert (said["ask"], said["payment"]) == ("name email address", "outside")
    assert "payment_text" in said
    page.get_by_role("button", name="Hide this").click()
    expect(page.locator(".setup")).to_have_count(0)


def test_for_everybody(visits: Visits, shop: Shop) -> None:
    """The list and an order fit all windows, whatever customers have typed."""
    item = shop.put(shop.fresh("TAPE"), "Paper tape, " + "colourful " * 8)
    order = ordered(shop, item, contact={**CONTACT, "note": "Ring!" * 60})
    page = open_page(visits, shop, "orders", width=320)
    page.get_by_label(f"Choose order {order['number']}", exact=True).check()
    assert page.evaluate(CUT_OFF) == []
    check_reach(page)
    line(page, order).get_by_role("link").click()
    expect(page.get_by_role("region", name="Customer")).to_be_visible()
    check_reach(page)


def test_two_people_at_once(visits: Visits, shop: Shop) -> None:
    """Who is slower is told what the other one has done, and undoes none of it."""
    visits.tolerate("409")
    item = shop.put(shop.fresh("RULER"), "Ruler")
    order = ordered(shop, item)
    page = open_order(visits, shop, order)
    do(page, "Ship …")
    shop.operator.call("cancel_order", {"order": order["id"]})
    page.get_by_label("Tracking number").fill("1")
    page.get_by_role("button", name="It is on its way").click()
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text(
        "This order has changed meanwhile: it is now “Cancelled”."
    )
    page.get_by_role("dialog").get_by_role("button", name="Cancel").click()
    expect(page.get_by_role("region", name="History")).to_contain_text("Cancelled")
    assert "tracking" not in now(shop, order)

    do(page, "It is paid back …")
    shop.operator.call("confirm_refund", {"order": order["id"]})
    page.get_by_role("dialog").get_by_role("button", name="It is paid back").click()
    expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text(
        "This order has changed meanwhile: it is already paid back."
    )


def test_late_and_missing_answers(visits: Visits, shop: Shop) -> None:
    """What was read before one's own step does not bring the former state back,
    and a list that cannot be read says why it is empty."""
    order = ordered(shop, shop.put(shop.fresh("PEN"), "Pen"))
    page = open_page(visits, shop, "orders")
    page.clock.install()
    line(page, order).get_by_role("link").click()
    expect(page.get_by_role("region", name="History")).to_be_visible()
    held: list[Route] = []
    path = f"**/orders/{order['id']}"
    page.route(path, lambda route: route.fallback() if held else held.append(route))
    with page.expect_request(path):
        page.clock.fast_forward(5_000)
    do(page, "Mark as packed")
    expect(page.get_by_role("region", name="History")).to_contain_text("Packed")
    with page.expect_request_finished(lambda request: request == held[0].request):
        held[0].fulfill(json=order)
    do(page, "Ship …")
    page.get_by_role("button", name="It is on its way").click()
    expect(page.get_by_role("region", name="History")).to_contain_text("Shipped")

    page.locator(".back-link").click()
    error = {"code": "unavailable", "message": "s2 has no leader"}
    page.route(
        "**/orders/search?*",
        lambda route: route.fulfill(status=503, json={"error": error}),
    )
    page.get_by_role("link", name="Shipped", exact=True).click()
    expect(page.locator(".list .empty")).to_contain_text("a part of the shop")


def test_new_orders_appear(visits: Visits, shop: Shop) -> None:
    """An order that is placed while somebody looks at the list stands in it soon; what
    its customer has typed is shown as it is. While new orders come, those that were
    read stay in their order, each once; after too many the list begins anew."""
    item = shop.put(shop.fresh("KETTLE"), "<b>Kettle</b>")
    page = open_page(visits, shop, "orders?show=all")
    contact = {
        "name": "<img src=x onerror=alert(1)>",
        "address": "\u202eRue 1\n<b>Genève</b>",
        "note": "=1+1",
    }
    order = ordered(shop, item, contact=contact)
    expect(line(page, order)).to_contain_text(contact["name"])
    line(page, order).get_by_role("link").click()
    customer = page.get_by_role("region", name="Customer")
    for typed in contact.values():
        expect(customer).to_contain_text(typed.splitlines()[-1])
    expect(page.get_by_role("table")).to_contain_text("<b>Kettle</b>")
    expect(page.locator("#view img, #view b")).to_have_count(0)
    assert violations(page) == []

    said: dict[str, Any] = page.evaluate(
        """async () => {
            const main = document.querySelector("script[type=module]").src;
            const { Pages } = await import(new URL("order_pages.js", main));
            const orders = (...ids) => ids.map((id) => (
                { id: `a-${id}`, placed_at: Math.floor(id / 2) }));
            const pages = new Pages();
            const shown = () => pages.orders.map(({ id }) => Number(id.slice(2)));
            pages.renew({ orders: orders(9, 8, 7), next: "7" });
            pages.add({ orders: orders(6, 5, 4), next: "4" });
            const news = pages.renew({ orders: orders(10, 9, 7), next: "7" });
            const grown = [shown(), pages.next, news.length];
            pages.renew({ orders: orders(30, 29, 28), next: "28" });
            return { grown, anew: [shown(), pages.next] };
        }"""
    )
    assert said["grown"] == [[10, 9, 7, 6, 5, 4], "4", 1]
    assert said["anew"] == [[30, 29, 28], "28"]


def test_days_as_a_file(visits: Visits, shop: Shop) -> None:
    """The orders of a day are downloaded as a file that spreadsheets open."""
    item = shop.put(shop.fresh("TOTE"), "Tote")
    order = ordered(shop, item)
    page = open_page(visits, shop, "orders")
    page.get_by_role("button", name="Download").click()
    asked = dialog(page, "Download orders")
    assert violations(page) == []
    asked.get_by_role("button", name="This month").click()
    asked.get_by_label("Between columns").select_option("Semicolon")
    with page.expect_download() as downloading:
        asked.get_by_role("button", name="Download").click()
    assert re.fullmatch(r"orders[-\d]+\.csv", downloading.value.suggested_filename)
    with downloading.value.path().open(encoding="utf-8-sig", newline="") as file:
        rows = {row["Number"]: row for row in csv.DictReader(file, delimiter=";")}
    row = rows[str(order["number"])]
    assert (row["Total"], row["Phone"]) == ("12.90", "'+41 79 123 45 67")
    assert row["Address"] == CONTACT["address"]


def test_a_program_gets_a_token(visits: Visits, shop: Shop) -> None:
    """A token is shown once, also to who goes back, opens what it is for alone, and can
    be removed."""
    visits.tolerate("40[13]")
    page = open_page(visits, shop, "programs")
    page.get_by_role("button", name="New token …").click()
    asked = dialog(page, "New token")
    assert violations(page) == []
    asked.get_by_label("Name of the program").fill("accounting")
    asked.get_by_role("button", name="Make the token").click()
    token = page.get_by_role("textbox", name="Token of accounting").input_value()
    page.evaluate("location.hash = '#orders'")
    expect(page.get_by_role("heading", level=1)).to_have_text("Orders")
    expect(page.get_by_role("textbox", name="Token of accounting")).to_be_visible()
    page.go_back()
    page.get_by_role("button", name="I have it").click()
    expect(page.get_by_role("table", name="Tokens")).to_contain_text("accounting")
    expect(page.get_by_text(token)).to_have_count(0)

    program = visits.page().context.request
    headers = {"Authorization": f"Bearer {token}"}
    assert program.get("/api/v1/orders/search", headers=headers).ok
    assert program.get("/api/v1/cluster", headers=headers).status == 403
    page.get_by_role("button", name="Remove accounting").click()
    page.get_by_role("dialog").get_by_role("button", name="Remove").click()
    expect(page.get_by_text("No program has one.")).to_be_visible()
    assert program.get("/api/v1/orders/search", headers=headers).status == 401


def test_a_refusal_needs_no_log(visits: Visits, shop: Shop) -> None:
    """What somebody would look up in the log has the request's id; a plain refusal says
    what is wrong, and no more."""
    visits.tolerate("409|500")
    till = {"name": "till", "rights": ["orders"], "days": 1}
    shop.operator.call("create_token", till)
    page = open_page(visits, shop, "programs")
    page.get_by_role("button", name="New token …").click()
    asked = dialog(page, "New token")
    asked.get_by_label("Name of the program").fill("till")
    asked.get_by_role("button", name="Make the token").click()
    alert = asked.get_by_role("alert")
    expect(alert).to_contain_text("There is a token of this name")
    expect(alert).not_to_contain_text("Request")

    details = {"request_id": "7f3a1c9e2b04d6a8"}
    error = {"code": "internal", "message": "It went wrong.", "details": details}
    page.route(
        "**/api/v1/tokens",
        lambda route: route.fulfill(status=500, json={"error": error}),
    )
    asked.get_by_role("button", name="Make the token").click()
    expect(alert).to_contain_text("Request 7f3a1c9e2b04d6a8")
