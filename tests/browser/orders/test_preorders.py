"""The owner sells pre-orders and engraved items, and records their arrival."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import PASSWORD, UNREPLICATED, ShopHelper, open_browsers
from tests.browser.german_shop import card, confirm, open_refund_dialog
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import (
    add_chip,
    add_shirts,
    dialog,
    open_page,
    save_item,
    stored,
)
from tests.browser.order_pages import click_action, fetch_order, open_order, order_row
from tests.browser.shops import (
    BERLIN,
    EMAIL,
    GERMANY,
    fill_address,
    open_guest_checkout,
    set_up,
    shown_order,
)
from tests.browser.storefront.steps import item
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually
from tests.web.woocommerce.app_fixture import basic

DATE = "2099-03-05"
TEXTS = [" Zoe\u0308  <b>& 李", "שלום! 👩\u200d👧"]


@pytest.fixture(scope="module")
def smtp():
    server = SmtpServer()
    yield server
    server.stop()


@pytest.fixture(scope="module")
def shop(shop_folders, smtp):
    """Run a shop that takes the test for its proxy, because apps need HTTPS."""
    folder = shop_folders.mktemp("preorders") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True) as cluster:
        with (cluster.folder / "cartnet.ini").open("a") as file:
            file.write("proxies = 127.0.0.1\n")
            file.write(f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n")
            file.write("from = shop@example.org\n")
        cluster.start_all()
        cluster.wait_until_upgraded()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, GERMANY)
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def click(parent, name):
    parent.get_by_role("button", name=name).last.click()


def preorder(shop, sku, quantity):
    order = {
        "lines": [{"item": sku, "quantity": quantity}],
        "contact": {"name": "Robin Weber", "email": EMAIL},
        "address": BERLIN,
        "payment_method": "on_delivery",
    }
    return shop.operator.call("create_order", order)


def enter_arrival(page, units):
    click(page, "Goods have arrived")
    page.get_by_label("Unpacked units on the shelf now").fill(str(units))
    return dialog(page, "has arrived")


def order_for_app(page, key, order):
    headers = {
        "Authorization": basic(key),
        "X-Forwarded-Proto": "https",
        "X-Forwarded-For": "127.0.0.1",
    }
    response = page.request.get(
        f"/wp-json/wc/v3/orders/{order['number']}", headers=headers
    )
    assert response.ok, response.text()
    found = response.json()
    values = [each["value"] for each in found["line_items"][0]["meta_data"]]
    return found["status"], [text for text in TEXTS if any(text in v for v in values)]


def buy_rings(page, shop):
    """Engrave two rings as a guest, log in, order them and pay."""
    page.goto("/")
    expect(item(page, "RING")).to_contain_text("Pre-order")
    page.get_by_role("link", name="Personalise: Ring").click()
    for count, text in enumerate(TEXTS, 1):
        page.get_by_label("Engraving").fill(text)
        click(page, "Pre-order")
        expect(page.locator("#cart .personal-text bdi")).to_have_count(count)
    page.goto("/#/login?next=checkout")
    page.get_by_label("Username").fill(shop.create_account())
    page.get_by_label("Password", exact=True).fill(PASSWORD)
    click(page, "Log in")
    expect(page.locator(".review").get_by_text("ships together")).to_be_visible()
    page.get_by_label("Email address").fill(EMAIL)
    fill_address(page, BERLIN)
    click(page, "Place order for")
    order = shown_order(page, shop)
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank 1"}
    return shop.operator.call("confirm_payment", payment)


def copy_order(page, shop):
    click_action(page, "Copy to new order")
    expect(page.get_by_label("Engraving").first).to_have_value(TEXTS[0])
    check_accessibility(page)
    click(page, "Decrease quantity")
    click(page, "Create order")
    expect(page.get_by_text("more texts than units").first).to_be_visible()
    click(page, "Increase quantity")
    click(page, "Create order · €85.90")
    page.wait_for_url("**#orders/*")
    return fetch_order(shop, {"id": page.url.rpartition("/")[2]})


def test_engraved_preorder_from_card_to_erasure(browsers, shop):
    key = shop.operator.call("create_app_key", {"name": "erp", "scope": "read"})
    form = open_page(browsers, shop, f"items/{shop.put_item('RING', 'Ring', 4000, 0)}")
    form.get_by_label("Pre-order date", exact=True).fill(DATE)
    form.get_by_label("Expected units").fill("10")
    form.get_by_label("Label of the field").fill("Engraving")
    form.get_by_label("Customers must fill it in").check()
    save_item(form)
    customer = browsers.page()
    order = buy_rings(customer, shop)
    assert order_for_app(form, key, order) == ("on-hold", TEXTS)

    copy = copy_order(open_order(browsers, shop, order), shop)
    assert copy["lines"][0]["texts"] == [{"text": t, "quantity": 1} for t in TEXTS]
    page = open_order(browsers, shop, order)
    slip = page.locator(".slip")
    expect(slip).to_contain_text("do not ship yet")
    refund = open_refund_dialog(page, order)
    refund.get_by_label("Ring").fill("1")
    confirm(refund, "Refund")
    click(page, "Mark as refunded")
    confirm(dialog(page, "as refunded?"), "Mark as refunded")
    expect(page.get_by_text("The whole order waits")).to_be_visible()
    check_accessibility(page)

    form.reload()
    expect(card(form, "Pre-orders")).to_contain_text("3 units wait in 2 orders")
    expect(form.get_by_text("excludes 3 pre-ordered units")).to_be_visible()
    check_accessibility(form)
    confirm(enter_arrival(form, 8), "Record arrival")
    expect(form.get_by_label("In stock")).to_have_value("5")
    expect(card(form, "Pre-orders")).to_be_hidden()
    expect(form.get_by_role("heading", level=1)).to_be_focused()

    page.reload()
    expect(page.get_by_role("button", name="Mark as packed")).to_be_visible()
    expect(page.locator("#view")).not_to_contain_text("preorder:")
    page.emulate_media(media="print")
    expect(slip).to_contain_text("check which texts")
    assert slip.locator(".personal-texts bdi").all_inner_texts() == TEXTS
    assert order_for_app(form, key, order) == ("processing", TEXTS)

    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    # The copy belongs to the account too, which cannot be deleted while it is open.
    shop.operator.call("cancel_order", {"order": copy["id"]})
    customer.goto("/#/account")
    customer.get_by_role("heading", name="Delete account").click()
    click(customer, "Delete account…")
    erasure = dialog(customer, "Delete your account?")
    erasure.get_by_label("Password", exact=True).fill(PASSWORD)
    confirm(erasure, "Permanently delete account")
    expect(page.locator(".personal-texts")).to_have_count(0)
    assert order_for_app(form, key, order) == ("completed", [])
    assert "texts" not in fetch_order(shop, copy)["lines"][0]


def test_counter_sale_with_only_a_long_text(browsers, shop):
    shop.put_item("PEN", "Pen", 500)
    texts = [{"text": "A" + "\n" * 490 + "Z", "quantity": 1}]
    sale = {
        "lines": [{"item": "PEN", "quantity": 1, "texts": texts}],
        "expected_total": 500,
        "paid": {"by": "cash"},
        "handed_over": True,
    }
    page = open_order(browsers, shop, shop.operator.call("create_order", sale))
    page.emulate_media(media="print")
    expect(page.locator(".slip .typed-break")).to_have_count(490)
    assert len(re.findall(rb"/Type /Page\b", page.pdf(format="A4"))) == 1

    page.emulate_media(media="screen")
    click(page, "Erase data")
    confirm(dialog(page, "Erase the data"), "Erase data")
    expect(page.locator(".personal-texts")).to_have_count(0)


def test_books_list_the_paid_preorders_without_an_invoice(browsers, shop):
    def list_until_invoiced(route):
        """Answer as a shop does whose pre-order predates release 0.11.0."""
        now = fetch_order(shop, order)
        assert route.fetch().json()["orders"] == []
        route.fulfill(json={"orders": [] if now["documents"] else [now], "next": None})

    shop.put_item("LAMP", "Lamp", stock=10, preorder_date=DATE)
    order = preorder(shop, "LAMP", 1)
    page = open_page(browsers, shop, "orders")
    page.route("**/orders/search?uninvoiced=*", list_until_invoiced)
    page.goto("/operator#books")
    link = page.locator(".notice").get_by_role("link", name=f"Order {order['number']}")
    expect(link).to_be_visible()
    check_accessibility(page)
    click(page, "Issue invoices")
    confirm(dialog(page, "Issue these invoices"), "Issue invoices")
    expect(page.get_by_role("heading", name="Journal")).to_be_visible()
    expect(link).to_be_hidden()
    assert len(fetch_order(shop, order)["documents"]) == 1


def test_short_delivery_and_lost_response(browsers, shop):
    def lose_response(route):
        route.fetch()
        route.abort()

    browsers.allow_error("409|ERR_FAILED")
    shop.put_item("VASE", "Vase", stock=10, preorder_date=DATE)
    first, second = preorder(shop, "VASE", 2), preorder(shop, "VASE", 3)
    form = open_page(browsers, shop, "items/VASE")
    arrival = enter_arrival(form, 2)
    expect(arrival).to_contain_text("Open orders need 5 units, so 3 more must come")
    click(arrival, "Record arrival")
    expect(arrival).to_contain_text("5 units are ordered, so this arrival was not")
    expect(arrival).to_contain_text("set “Left to order” to 0")
    expect(arrival.get_by_role("link")).to_have_count(2)
    check_accessibility(form)

    page = open_order(browsers, shop, first)
    click_action(page, "Stop waiting")
    confirm(dialog(page, "Stop waiting"), "Stop waiting")
    page.goto("/operator#orders?show=all")
    expect(order_row(page, first)).to_contain_text("To pack")
    expect(order_row(page, second)).to_contain_text("Awaiting goods")

    form.route("**/api/v1/inventory", lose_response, times=1)
    arrival.get_by_label("Unpacked units on the shelf now").fill("7")
    click(arrival, "Record arrival")
    expect(arrival).to_contain_text("did not respond")
    preorder(shop, "VASE", 1)
    confirm(arrival, "Record arrival")
    assert shop.stock("VASE") == 1
    assert "held_by" not in fetch_order(shop, second)


def test_arrival_counts_the_shelf_and_fills_the_oldest_orders(browsers, shop):
    browsers.allow_error("409")
    shop.put_item("BOWL", "Bowl", stock=50, preorder_date=DATE)
    first, second = preorder(shop, "BOWL", 5), preorder(shop, "BOWL", 7)
    form = open_page(browsers, shop, "items/BOWL")
    arrival = enter_arrival(form, 6)
    click(arrival, "Record arrival")
    click(arrival, "Release the oldest paid orders")
    expect(arrival).to_contain_text("1 order is released")
    expect(arrival.get_by_role("link")).to_have_count(1)
    assert "held_by" not in fetch_order(shop, first)
    assert fetch_order(shop, second)["held_by"]
    assert (shop.stock("BOWL"), stored(shop, "BOWL")["preorder_date"]) == (38, DATE)

    count = arrival.get_by_label("Unpacked units on the shelf now")
    count.fill("50")
    expect(arrival).to_contain_text("need 12 units, so the stock will be 38")
    sale = {"lines": [{"item": "BOWL", "quantity": 3}], "handed_over": True}
    sale["expected_total"] = shop.operator.call("quote_order", sale)["total"]
    shop.operator.call("create_order", {**sale, "paid": {"by": "cash"}})
    click(arrival, "Record arrival")
    expect(arrival).to_contain_text("Check your count")
    count.fill("47")
    expect(arrival).to_contain_text("the stock will be 35")
    confirm(arrival, "Record arrival")
    assert shop.stock("BOWL") == 35


def test_arrival_refuses_other_edits(browsers, shop):
    shop.put_item("JUG", "Jug", preorder_date=DATE)
    order = preorder(shop, "JUG", 3)
    form = open_page(browsers, shop, "items/JUG")
    form.get_by_label("Left to order").fill("9")
    click(form, "Goods have arrived")
    expect(form.locator(".toast")).to_contain_text("Save your changes first")
    save_item(form)
    arrival = enter_arrival(form, 1)
    shop.operator.call("change_item", {"item": "JUG", "preorder_date": ""})
    click(arrival, "Record arrival")
    expect(arrival).to_contain_text("changed elsewhere")
    assert fetch_order(shop, order)["held_by"]
    shop.operator.call("release_preorders", {"item": "JUG"})


def test_variants_share_their_date_and_arrival(browsers, shop, smtp):
    page = open_page(browsers, shop, "add-item")
    for label, text in {"Title": "Cap", "Price": "5", "Pre-order date": DATE}.items():
        page.get_by_label(label, exact=True).fill(text)
    click(page, "Add option")
    page.get_by_label("Option 1", exact=True).fill("Size")
    add_chip(page, "Values of option 1", "S, M, L")
    page.get_by_label("New stock").fill("5")
    click(page, "Apply")
    with page.expect_response(lambda response: response.request.method == "PATCH"):
        click(page, "Add product")
    ids = ["cap-s", "cap-m", "cap-l"]
    assert [stored(shop, each)["preorder_date"] for each in ids] == [DATE] * 3

    filled = preorder(shop, "cap-m", 2)
    customer = open_guest_checkout(browsers.page(), {"cap-l": 1})
    fill_address(customer, BERLIN)
    click(customer, "Place order for")
    waiting = shown_order(customer, shop)
    expect(customer.locator(".receipt")).to_contain_text("March 5, 2099")
    page = open_page(browsers, shop, "items/cap-s")
    expect(page.get_by_text("Do not add those").filter(visible=True)).to_have_count(2)
    page.get_by_label("New pre-order date").fill("2099-04-06")
    click(page, "Apply")
    click(page, "Save")
    customers = dialog(page, "Waiting customers")
    expect(customers).to_contain_text("promised March 5, 2099")
    click(customers, "Email these customers")
    announcement = dialog(page, "Email the new date?")
    announcement.get_by_label("Message").fill("The <b>loom</b> broke.")
    check_accessibility(page)
    confirm(announcement, "Send emails")
    expect(customers.get_by_text("told to expect April 6, 2099")).to_have_count(2)
    confirm(customers, "Close")
    eventually(
        lambda: sum("<b>loom</b>" in mail.body() for mail in smtp.received) == 2,
        "both customers have the notice",
    )
    receipt = customer.locator(".receipt")
    expect(receipt).to_contain_text("Expected to ship on April 6, 2099")
    expect(receipt).to_contain_text("Originally expected on March 5, 2099")
    customer.reload()
    expect(customer.locator(".history")).to_contain_text("The <b>loom</b> broke.")

    rows = card(page, "Pre-orders").get_by_role("group")
    expect(rows).to_contain_text(["3 variants"])
    click(page, "Goods have arrived")
    arrival = dialog(page, "has arrived")
    arrival.get_by_label("Cap, S").fill("0")
    arrival.get_by_label("Cap, M").fill("1")
    click(arrival, "Record arrival")
    expect(arrival).to_contain_text("2 units are ordered")
    assert [shop.stock(each) for each in ids] == [0, 3, 4]
    arrival.get_by_label("Cap, M", exact=True).fill("8")
    confirm(arrival, "Record arrival")
    expect(rows).to_contain_text(["Cap, L"])
    expect(page.get_by_role("heading", level=1)).to_be_focused()
    assert [shop.stock(each) for each in ids] == [0, 6, 4]
    assert "held_by" not in fetch_order(shop, filled)
    assert fetch_order(shop, waiting)["held_by"]
    in_more_menu(page, "Duplicate").click()
    expect(page.get_by_label("Title", exact=True)).to_have_value("Copy of Cap")
    expect(page.get_by_text("Pre-order for April 6, 2099")).to_be_visible()


def test_full_sizes_are_recorded_although_others_came_short(browsers, shop):
    ids = [f"sock-{size}" for size in ("S", "M", "L", "XL")]
    for sku in ids:
        option = sku.removeprefix("sock-")
        shop.put_item(
            sku, "Sock", stock=9, group="Sock", option=option, preorder_date=DATE
        )
    orders = [preorder(shop, sku, 2) for sku in (*ids, "sock-L")]

    def order_meanwhile(route):
        preorder(shop, "sock-XL", 1)
        route.continue_()

    browsers.allow_error("409")
    page = open_page(browsers, shop, "items/sock-S")
    page.route("**/api/v1/inventory", order_meanwhile, times=1)
    click(page, "Goods have arrived")
    arrival = dialog(page, "has arrived")
    for field, units in zip(arrival.locator("input").all(), "1522", strict=True):
        field.fill(units)
    click(arrival, "Record arrival")

    expect(arrival).to_contain_text("The arrival of “Sock (M)” is recorded")
    expect(arrival).to_contain_text("“Sock (S)”, “Sock (L)”, “Sock (XL)” continues")
    expect(arrival.get_by_text("this arrival was not recorded")).to_have_count(3)
    click(arrival.get_by_role("group", name="Orders for Sock (L)"), "Release the")
    expect(arrival).to_contain_text("1 order is released")
    check_accessibility(page)
    assert [shop.stock(each) for each in ids] == [7, 3, 5, 6]
    is_waiting = ["held_by" in fetch_order(shop, each) for each in orders]
    assert is_waiting == [True, False, False, True, True]


def test_release_goes_on_for_as_long_as_there_is_progress(browsers, shop):
    shop.put_item("CUP", "Cup", stock=20, preorder_date=DATE)
    orders = [preorder(shop, "CUP", 1) for _ in range(14)]
    calls, is_stuck = [], True

    def time_out(route):
        """Release at most one order, and finish when that has happened 12 times."""
        calls.append(route)
        if not is_stuck:
            if len(calls) > 12:
                return route.continue_()
            release = {"order": orders[len(calls)]["id"], "holder": "preorder:CUP"}
            shop.operator.call("release_order", release)
        error = {"code": "timeout", "message": "The call took too long."}
        return route.fulfill(status=504, json={"error": error})

    browsers.allow_error("504")
    page = open_page(browsers, shop, "items/CUP")
    page.route("**/preorders/release", time_out)
    arrival = enter_arrival(page, 20)
    click(arrival, "Record arrival")
    expect(arrival).to_contain_text("The call took too long")

    calls, is_stuck = [], False
    confirm(arrival, "Record arrival")
    assert shop.operator.call("list_preorders", {"item": "CUP"})["orders"] == []


def test_untracked_goods_arrive_without_a_count(browsers, shop):
    shop.put_item("MAP", "Map", track_stock=False, preorder_date=DATE)
    order = preorder(shop, "MAP", 1)
    page = open_page(browsers, shop, "items/MAP")
    click(page, "Goods have arrived")
    confirm(dialog(page, "has arrived"), "Record arrival")
    assert "held_by" not in fetch_order(shop, order)


def test_dates_of_variants_and_reminders(browsers, shop):
    small, medium, large = add_shirts(shop, preorder_date=DATE)
    preorder(shop, small, 1)
    stranded = preorder(shop, large, 1)
    page = open_page(browsers, shop, f"items/{small}")
    page.get_by_label("Change", exact=True).select_option("Size: S")
    page.get_by_label("New pre-order date").fill("2020-01-02")
    click(page, "Apply")
    click(page, "Details of L")
    page.get_by_label("Pre-order date", exact=True).fill("")
    click(page, "Save")
    customers = dialog(page, "Waiting customers")
    expect(customers).to_contain_text(EMAIL)
    confirm(customers, "Close")
    assert stored(shop, medium)["preorder_date"] == DATE
    check_accessibility(page)

    page.goto("/operator#sales")
    reminders = card(page, "Pre-orders").get_by_role("group")
    expect(reminders).to_contain_text(["No longer a pre-order", "The date has come"])
    check_accessibility(page)
    page.get_by_text("Orders still wait for").click()
    click(page, "Release orders")
    confirm(dialog(page, "Release the orders"), "Release")
    expect(reminders).to_have_count(1)
    assert "held_by" not in fetch_order(shop, stranded)
