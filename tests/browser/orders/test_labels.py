"""Orders go out to a label tool as a file, and come back shipped."""

import csv
import re

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import ShopHelper, log_in, open_browsers
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import choose_files, open_page, open_view
from tests.browser.order_pages import download, fetch_order, order_row
from tests.browser.settings_page import click, field, save
from tests.browser.shops import BERLIN, BROOKLYN, NEW_YORK, change_settings, set_up
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

pytestmark = pytest.mark.full

COUNT_CLICKS = """() => {
  window.clicks = 0;
  addEventListener("click", (event) => { window.clicks += event.isTrusted; }, true);
}"""


@pytest.fixture
def smtp():
    server = SmtpServer()
    yield server
    server.stop()


@pytest.fixture(params=["replicas", "postgresql"])
def shop(request, tmp_path, smtp):
    groups, options = {"lb": 1, "s1": 1, "s2": 1, "it": 1}, {}
    if request.param == "postgresql":
        groups = {"lb": 1}
        options["engine"] = request.getfixturevalue("server").database(tmp_path.name)
    extra = (
        "[shop]\nurl = https://shop.test\n[mail]\nserver = 127.0.0.1\n"
        f"port = {smtp.port}\ntls = none\nfrom = shop@example.org\n"
    )
    with temporary_cluster(
        tmp_path / "cluster", groups, console=True, extra=extra, **options
    ) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, NEW_YORK)
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def buy(shop, address=BROOKLYN):
    user = shop.create_account()
    contact = {"email": f"{user}@example.org", "phone": "+1 718 555 0100"}
    with shop.customer(user) as customer:
        customer.call("add_to_cart", {"item": "LAMP", "quantity": 1})
        return customer.call("checkout", {"address": address, "contact": contact})


def download_addresses(page):
    click(page, "Download addresses …")
    file = download(page.get_by_role("button", name="Download", exact=True))
    return list(csv.DictReader(file.read_text("utf-8-sig").splitlines()))


def test_forty_orders_in_ten_clicks(browsers, shop, smtp, tmp_path):
    """Follows the owner's guide."""
    orders = [buy(shop) for _ in range(40)]
    page = open_page(browsers, shop, "sales")
    page.evaluate(COUNT_CLICKS)

    open_view(page, "Orders")
    rows = download_addresses(page)
    assert [(row["House number"], row["Weight (kg)"]) for row in rows] == 40 * [
        ("210", "2.000")
    ]
    labels = [f"{row['Order']},1Z{row['Order']}X" for row in rows]
    export = tmp_path / "labels.csv"
    export.write_text("\n".join(["Order ID,Tracking Number", *labels, "1,SECOND1"]))
    in_more_menu(page, "Upload tracking numbers").click()
    with page.expect_file_chooser() as chooser:
        click(page, "Choose a file")
    chooser.value.set_files(export)
    click(page, "Ship 40 orders")
    expect(page.get_by_text("40 orders shipped.")).to_be_visible()

    assert 0 < page.evaluate("clicks") <= 10 - 2  # The file dialog takes two more.
    assert shop.operator.call("find_orders", {"delivery": "open"})["orders"] == []
    choose_files(page, {"again.csv": export.read_bytes()})
    expect(page.get_by_text("nothing to ship")).to_be_visible()
    eventually(lambda: len(smtp.received) >= 80, "all customers have two mails")
    for order in orders:
        _, mail = [m for m in smtp.received if m.recipient == order["contact"]["email"]]
        assert f"1Z{order['number']}X" in mail.body()


def test_filter_selection_columns_and_links(browsers, shop):
    browsers.allow_error("status of 400")
    order = buy(shop)
    buy(shop, BERLIN)
    page = open_page(browsers, shop, "settings?show=shipping")
    field(page, "Tracking address").first.fill("https://post.example/{tracking}")
    save(page)
    open_view(page, "Orders")
    field(page, "Select order 1").check()
    assert [row["Order"] for row in download_addresses(page)] == ["1"]
    field(page, "Shipping method").select_option("International")
    page.reload()
    expect(page.locator(".order-method")).to_have_text(["International"])
    assert [row["Order"] for row in download_addresses(page)] == ["2"]
    check_accessibility(page)

    in_more_menu(page, "Upload tracking numbers").click()
    choose_files(page, {"labels.csv": b"Ref;Barcode\n1;AB/1\n2;9,4001E+21"})
    with page.expect_response("**/shipments.csv?*order_column*"):
        field(page, "Order column").select_option("A: Ref")
    expect(page.locator("[aria-busy=true]")).to_have_count(0)
    field(page, "Tracking number column").select_option("B: Barcode")
    expect(page.get_by_role("row").nth(1)).to_contain_text("has rounded this number")
    check_accessibility(page)
    click(page, "Ship 1 order")
    expect(page.get_by_text("1 order shipped.")).to_be_visible()

    page.goto(f"/operator#orders/{order['id']}")
    customer = browsers.page()
    log_in(customer, order["user"])
    customer.goto(f"/#/orders/{order['id']}")
    for each in (page, customer):
        expect(each.get_by_role("link", name="AB/1")).to_have_attribute(
            "href", "https://post.example/AB%2F1"
        )


def test_warnings_of_a_withdrawal_and_a_second_label(browsers, shop):
    order, call = buy(shop), shop.operator.call
    version = call("get_settings")["version"]
    call("change_settings", {"expected_version": version, "withdrawal": True})
    page = open_page(browsers, shop, "orders")
    call("withdraw", {"name": "A", "email": order["contact"]["email"], "contract": "1"})
    eventually(lambda: fetch_order(shop, order)["shipping_holds"], "it has a hold")
    assert download_addresses(page) == []

    # In a shop that does not hold withdrawn orders, the withdrawal is only a warning.
    change_settings(shop, {"withdrawal_holds": False})
    eventually(
        lambda: fetch_order(shop, order)["shipping_holds"][0]["level"] == "warning",
        "the hold is a warning",
    )
    assert download_addresses(page) == []
    click(page, "Download addresses …")
    expect(page.get_by_text("The file leaves out 1 order")).to_be_visible()
    page.get_by_label("Include orders with warnings").check()
    expect(page.get_by_text("an open withdrawal for order 1.")).to_be_visible()
    file = download(page.get_by_role("button", name="Download", exact=True))
    assert order["contact"]["email"] in file.read_text("utf-8-sig")

    in_more_menu(page, "Upload tracking numbers").click()
    choose_files(page, {"labels.csv": b"Order,Tracking\n1,A1\n1,A2"})
    expect(page.get_by_text("1 order with a warning skipped")).to_be_visible()
    page.get_by_label("Include orders with warnings").check()
    expect(page.get_by_text("an open withdrawal for order 1.")).to_be_visible()
    expect(page.get_by_role("button", name="Ship 1 order")).to_be_visible()
    check_accessibility(page)

    call("ship_order", {"order": order["id"], "tracking": "A1", "complete": False})
    open_view(page, "Orders")
    page.reload()  # The list would show its earlier rows until it has loaded.
    field(page, "Select order 1").check()
    click(page, "Download addresses …")
    page.get_by_label("Include orders with warnings").check()
    expect(page.get_by_text("already a parcel for order 1.")).to_be_visible()


@pytest.mark.parametrize("shop", ["replicas"], indirect=True)
def test_a_strangers_withdrawal_warns_before_and_after_shipping(browsers, shop):
    order, other, call = buy(shop), buy(shop), shop.operator.call
    version = call("get_settings")["version"]
    call("change_settings", {"expected_version": version, "withdrawal": True})
    statement = {"name": "Z", "email": "zed@example.org", "contract": "1"}
    withdrawal = call("withdraw", statement)
    eventually(lambda: fetch_order(shop, order)["shipping_holds"], "it has a hold")
    page = open_page(browsers, shop, "orders?show=all")

    # The dialog and the file must agree that the order is not left out.
    click(page, "Download addresses …")
    expect(page.get_by_text("an open withdrawal for order 1.")).to_be_visible()
    expect(page.get_by_text("The file leaves out")).to_have_count(0)
    file = download(page.get_by_role("button", name="Download", exact=True))
    assert order["contact"]["email"] in file.read_text("utf-8-sig")
    badges = order_row(page, order).locator(".badge")
    expect(badges.filter(has_text="Withdrawal")).to_have_count(1)

    call("ship_order", {"order": order["id"]})
    page.reload()
    expect(badges).to_contain_text(["Shipped", "Withdrawal"])
    expect(order_row(page, other)).not_to_contain_text("Withdrawal")

    call("resolve_withdrawal", {"withdrawal": withdrawal["id"]})
    page.get_by_role("link", name="Shipped").click()
    expect(order_row(page, other)).to_have_count(0)
    expect(order_row(page, order)).not_to_contain_text("Withdrawal")


@pytest.mark.parametrize("shop", ["replicas"], indirect=True)
def test_repeated_clicks_at_ship_send_the_file_once(browsers, shop):
    buy(shop)
    page = open_page(browsers, shop, "tracking")
    choose_files(page, {"labels.csv": b"Order,Tracking\n1,A1"})
    sent = []
    page.on("request", lambda request: sent.append(request.url))

    ship = page.get_by_role("button", name="Ship 1 order")
    ship.evaluate("button => { button.click(); button.click(); }")

    expect(page.get_by_text("1 order shipped.")).to_be_visible()
    assert sum("check=false" in url for url in sent) == 1


def test_preview_shows_both_recipients(browsers, shop):
    for _ in range(3):
        buy(shop)
    page = open_page(browsers, shop, "orders")
    in_more_menu(page, "Upload tracking numbers").click()
    rows = "1,A1,Sam Rivera,11201\n2,B1,Sam Rivera,11215\n3,C1,<b>Zed</b>,85701"
    choose_files(page, {"labels.csv": f"Order,Tracking,Recipient,Zip\n{rows}".encode()})
    expected = [
        r"Sam Rivera\s*11201\s*<b>Zed</b>\s*85701.*another recipient",
        r"11201\s*Sam Rivera\s*11215.*differs",
        r"A1\s*Ready to ship\s*$",
    ]
    expect(page.locator("tbody tr:visible")).to_have_text([*map(re.compile, expected)])
    check_accessibility(page)
