"""The page on which staff enter an order, or copy one."""

import json
import re
import time
from itertools import cycle
from urllib.parse import urlencode

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import UNREPLICATED, ShopHelper, log_in, open_browsers
from tests.browser.german_shop import card
from tests.browser.keyboard import focus, keyboard_problems, press, type_text
from tests.browser.operator_page import open_page, open_view, stored
from tests.browser.order_pages import (
    click_action,
    fetch_order,
    order_action,
)
from tests.browser.orders.new_order_page import (
    create,
    create_button,
    created_order,
    enter_order,
    field,
    fill_address,
    line,
    open_copy,
    open_form,
    scan,
)
from tests.browser.shops import BERLIN, BROOKLYN, GERMANY, set_up
from tests.browser.storefront.steps import mail_with
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

MUG_EAN = "4006381333931"
TEA_UPC = "036000291452"
CREATE = "**/api/v1/orders"
HUMAN_GAPS = (90, 240, 130, 60, 210)


@pytest.fixture(scope="module")
def smtp():
    server = SmtpServer()
    yield server
    server.stop()


@pytest.fixture(scope="module")
def shop(shop_folders, smtp):
    extra = (
        "[shop]\nurl = https://shop.test\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
        "from = shop@example.org\n"
    )
    folder = shop_folders.mktemp("new-order") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            far = {"id": "far", "name": "Air", "countries": ["US", "CR"], "price": 3000}
            methods = [*GERMANY["shipping_methods"], far]
            set_up(shop, {**GERMANY, "shipping_methods": methods})
            shop.put_item("MUG", "<b>Mug</b>", 1200, 500, gtin=MUG_EAN)
            shop.put_item("TEA", "Green tea", 450, 500, gtin=TEA_UPC)
            shop.put_item("CAP-RED", "Cap", 100, 500)
            shop.put_item("10435", "Poster", 100, 500)
            add_item(shop, "WORK", hidden=True, track_stock=False)
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def add_item(shop, item, **details):
    """Add an item at 10.00, and wait until the search finds it."""
    shop.put_item(item, item.title(), 1000, **details)
    search = {"text": item, "all": True}
    eventually(lambda: shop.operator.call("find_items", search)["items"], "it is found")
    return item


def send_keys(page, text, end, gaps):
    """Type with these gaps in the events' timestamps, however busy the machine is.

    :param gaps: Milliseconds, which are repeated as often as needed.
    """
    session, at = page.context.new_cdp_session(page), time.time()
    special = {"Enter": ("\r", 13), "Tab": ("", 9), "Shift": ("", 16)}
    for character, gap in zip([*text, end], cycle(gaps)):
        for key in ["Shift", character] if character.isupper() else [character]:
            typed, code = special.get(key, (key, 0))
            event = {"key": key, "windowsVirtualKeyCode": code, "timestamp": at}
            event |= {"type": "keyDown", "text": typed}
            session.send("Input.dispatchKeyEvent", event)
        at += gap / 1000
    session.detach()


def lines_of(order):
    return [(each["item"], each["quantity"], each["price"]) for each in order["lines"]]


def test_a_market_sale_takes_at_most_five_clicks(browsers, shop):
    page = open_page(browsers, shop, "sales", width=390)
    page.evaluate("clicks = 0; addEventListener('pointerdown', () => clicks++)")
    stock = shop.stock("MUG")

    open_view(page, "Orders")
    page.get_by_role("link", name="New order").click()
    expect(page.get_by_label("Add a product").first).to_be_focused()
    scan(page, MUG_EAN, f"0{TEA_UPC}")
    page.get_by_label("Handed over now").check()
    order = create(page, shop, "16.50")

    assert page.evaluate("clicks") <= 5
    assert lines_of(order) == [("MUG", 1, 1200), ("TEA", 1, 450)]
    assert (order["delivery"], order["payment"]["amount"]) == ("shipped", 1650)
    assert order["staff_entry"]["paid_by"] == "cash"
    assert shop.stock("MUG") == stock - 1
    page.get_by_role("link", name=f"Order {order['number']}").click()
    expect(page.get_by_role("row", name="Total €16.50")).to_be_visible()
    expect(page.get_by_role("row", name="Shipping")).to_have_count(0)


@pytest.mark.parametrize("start", ["empty", "buyer", "copy"])
def test_the_next_sale_keeps_only_the_switches(browsers, shop, start):
    earlier = enter_order(shop, [{"item": "MUG"}], billing_address=BERLIN)
    query = {
        "buyer": f"?buyer={earlier['contact']['email']}",
        "copy": f"?copy={earlier['id']}",
    }
    page = open_page(browsers, shop, f"new-order{query.get(start, '')}")
    page.get_by_label("Handed over now").check()
    if start != "copy":
        scan(page, "MUG")
    for name in ["Decrease", "Increase", "Increase", "Decrease"]:
        page.get_by_role("button", name=f"{name} quantity").click(force=True)
    field(page, "Name").first.fill("Robin")
    field(page, "Percentage off").fill("12,5")
    expect(field(page, "Discount code")).to_be_disabled()
    field(page, "Paid by").select_option("card")
    field(page, "Reference").fill("slip 7")
    assert create(page, shop, "21.00")["discount"] == 300

    expect(page.get_by_label("Add a product").first).to_be_focused()
    assert page.url.endswith("#new-order")
    scan(page, "TEA")
    with page.expect_request(CREATE) as sent:
        create_button(page, "4.50").click()
    assert sent.value.post_data_json == {
        "lines": [{"item": "TEA", "quantity": 1}],
        "handed_over": True,
        "paid": {"by": "cash" if start == "copy" else "card"},
        "notify": False,
        "expected_total": 450,
    }
    expect(page.locator(".notice.ok")).to_contain_text("€4.50")


def test_an_item_is_recounted_during_a_sale(browsers, shop):
    browsers.allow_error("409")
    item = add_item(shop, "SOAP", stock=0)
    page = open_form(browsers, shop, item)
    page.get_by_label("Handed over now").check()
    create_button(page, "10.00").click()
    expect(page.locator(".dock")).to_contain_text("stock")
    page.get_by_role("button", name="Recount").click()
    field(page, "Units in stock").fill("3")
    send_keys(page, TEA_UPC, "Enter", [120])
    page.get_by_role("button", name="Save stock").click()

    expect(page.locator("#view")).not_to_contain_text("stock")
    create(page, shop, "14.50")
    assert shop.stock(item) == 2


def test_the_form_says_that_an_invoice_will_name_nobody(browsers, shop):
    page = open_form(browsers, shop, "WORK")
    customer = card(page, "Customer")
    page.get_by_label("Handed over now").check()
    field(page, "Quantity").fill("25")
    expect(create_button(page, "250.00")).to_be_visible()
    expect(customer).to_contain_text("The invoice will name nobody")
    expect(customer).not_to_contain_text("German invoice")
    field(page, "Quantity").fill("26")
    field(page, "Name").fill("Robin")
    expect(customer).to_contain_text(re.compile("have no address.*Above €250.00"))
    expect(page.locator(".dock")).to_contain_text("have no address")
    customer.locator("summary").click()
    page.get_by_label("Separate billing address").check()
    expect(customer).not_to_contain_text("The invoice will")


@pytest.mark.parametrize(
    ("label", "total"), [("Price", "1,205.90"), ("Shipping price", "1,212.00")]
)
def test_an_absurd_price_needs_confirming(browsers, shop, label, total):
    page = open_form(browsers, shop, "MUG")
    fill_address(page, BERLIN)
    field(page, label).fill("1200")
    create_button(page, total).click()
    expect(page.get_by_role("dialog")).to_contain_text("€1,200.00 instead of")
    page.keyboard.press("Enter")
    expect(field(page, label)).to_be_focused()
    create_button(page, total).click()
    page.get_by_role("button", name="Charge this price").click()
    created_order(page, shop)
    page.locator(".toast").get_by_role("button", name="New order").click()
    expect(page.get_by_label("Add a product").first).to_be_focused()


def test_no_scan_is_lost_and_none_submits(browsers, shop):
    page = open_form(browsers, shop)
    held = []
    page.route("**/search?*", lambda route: held.append(route), times=1)
    scan(page, MUG_EAN, "NO-SUCH-CODE", "mug", MUG_EAN[3:11], "WORK")
    page.get_by_label("Handed over now").check()
    held[0].continue_()

    expect(line(page, "Work")).to_be_visible()
    expect(field(line(page, "<b>Mug</b>"), "Quantity")).to_have_value("2")
    expect(page.locator(".toast")).to_contain_text(["NO-SUCH-CODE", MUG_EAN[3:11]])
    focus(create_button(page, "34.00"))
    scan(page, TEA_UPC)
    expect(create_button(page, "38.50")).to_be_visible()
    assert page.url.endswith("#new-order")
    page.get_by_label("Handed over now").uncheck()
    expect(page.get_by_label("Paid now")).not_to_be_checked()


def test_a_phone_order_with_a_changed_price_and_a_code(browsers, shop, smtp):
    browsers.allow_error("40[04]")
    page = open_form(browsers, shop)
    type_text(page, "desk la")
    expect(page.get_by_role("option", name="Desk lamp")).to_contain_text("in stock")
    page.keyboard.press("ArrowDown")
    page.keyboard.press("Enter")
    lamp = line(page, "Desk lamp, brass")
    field(lamp, "Quantity").fill("2")
    field(lamp, "Price").fill("50,00")
    expect(lamp).to_contain_text("€100.00")
    field(page, "Shipping method").select_option("store")
    expect(create_button(page, "100.00")).to_be_visible()
    expect(field(page, "Street address")).to_have_count(0)
    field(page, "Shipping method").select_option("express")
    field(page, "Shipping price").fill("10")

    code = field(page, "Discount code")
    code.fill("WELCOM")
    press(code, "Enter")
    expect(card(page, "Payment")).to_contain_text("There is no such discount code.")
    code.fill("welcome")
    press(code, "Enter")
    expect(page.locator(".new-totals dd")).to_have_text(
        ["€100.00", "\N{MINUS SIGN}€10.00", "€10.00", "€100.00", "€15.97"]
    )
    create_button(page, "100.00").click()
    expect(field(page, "Name")).to_be_focused()
    fill_address(page, {**BERLIN, "postcode": "1"})
    field(page, "Email address").fill("phone@example.org")
    create_button(page, "100.00").click()
    expect(field(page, "Postcode")).to_be_focused()
    field(page, "Postcode").fill(BERLIN["postcode"])
    order = create(page, shop, "100.00")

    assert lines_of(order) == [("LAMP", 2, 5000)]
    assert (order["status"], order["address"]) == ("unpaid", BERLIN)
    assert (order["shipping_method"]["id"], order["shipping"]) == ("express", 1000)
    assert "/#/orders/" in mail_with(smtp, "phone@example.org", "IBAN DE02")


def test_an_address_abroad_changes_the_shipping_and_needs_its_region(browsers, shop):
    browsers.allow_error("400")
    page = open_form(browsers, shop, "MUG")
    expect(create_button(page, "17.90")).to_be_visible()
    field(page, "Shipping method").select_option("express")
    field(page, "Country").select_option("FR")
    expect(card(page, "Delivery")).to_contain_text("does not ship to that country")
    fill_address(page, BROOKLYN)
    field(page, "State or region").select_option("NY")
    expect(field(page, "Shipping method")).to_have_value("far")

    fill_address(page, {**BROOKLYN, "country": "CR", "postcode": "10101"})
    field(page, "Payment method").select_option("on_delivery")
    create_button(page, "42.00").click()
    expect(field(page, "State or region")).to_be_focused()
    type_text(page, "San José")
    order = create(page, shop, "42.00")

    assert order["address"]["region"] == "San José"
    assert (order["status"], order["payment_method"]["id"]) == ("placed", "on_delivery")


def test_a_lost_reply_and_a_double_click_make_one_order(browsers, shop):
    browsers.allow_error("ERR_FAILED")
    item = add_item(shop, "VASE")
    page = open_form(browsers, shop, item)
    page.get_by_label("Handed over now").check()

    def lose_reply(route):
        assert route.fetch().ok
        route.abort()

    page.route(CREATE, lose_reply, times=1)
    create_button(page, "10.00").click()
    expect(page.locator(".dock")).to_contain_text("not known yet")
    expect(field(page, "Quantity")).to_be_disabled()
    open_view(page, "Orders")
    page.get_by_role("button", name="Continue editing").click()
    page.get_by_role("button", name="Check again").click()
    created_order(page, shop)
    assert shop.stock(item) == 19

    page = open_form(browsers, shop, item)
    page.get_by_label("Handed over now").check()
    create_button(page, "10.00").dblclick()
    created_order(page, shop)
    assert shop.stock(item) == 18


@pytest.mark.parametrize("has_arrived", [True, False])
def test_an_unknown_outcome_survives_a_reload(browsers, shop, has_arrived):
    browsers.allow_error("ERR_FAILED|409")
    item = add_item(shop, f"JUG{int(has_arrived)}")
    page = open_form(browsers, shop, item)
    page.on("dialog", lambda dialog: dialog.accept())
    page.get_by_label("Handed over now").check()

    def lose(route):
        if has_arrived:
            assert route.fetch().ok
        route.abort()

    page.route(CREATE, lose, times=1)
    create_button(page, "10.00").click()
    expect(page.locator(".dock")).to_contain_text("not known yet")
    shop.put_item(item, "Jug", 1000, 0)
    page.reload()
    expect(page.locator(".dock")).to_contain_text("order for €10.00")
    page.get_by_role("button", name="Check again").click()

    if has_arrived:
        assert lines_of(created_order(page, shop)) == [(item, 1, 1000)]
        page.goto("/operator#new-order")
    else:
        expect(page.get_by_label("Handed over now")).to_be_enabled()
        expect(page.locator(".dock")).to_contain_text("stock")
        page.reload()
    expect(page.get_by_label("Add a product").first).to_be_focused()


FORM_STATE = """() => [...document.querySelectorAll(
    "#view :is(input, select, details, [role=option]), dialog, .toast")]
  .filter((each) => !each.closest("[aria-label=Cap], [aria-label='Green tea']"))
  .map((each) => [each.labels?.[0].textContent, each.value, each.checked, each.open,
    each.disabled, each.ariaInvalid, each.checkVisibility()].join())"""


@pytest.mark.parametrize(
    ("pace", "end", "is_paid"),
    [
        ("slow", "Tab", True),
        ("slow", "Enter", False),
        ("fast", "Tab", False),
        ("fast", "Enter", True),
    ],
)
def test_a_scan_adds_its_item_from_every_control(browsers, shop, pace, end, is_paid):
    gaps = {"fast": [5], "slow": [140, 160, 150]}[pace]
    browsers.allow_error("40[049]")  # Half a code may be quoted.
    item = add_item(shop, shop.unique_name("pot"), stock=1, weight_grams=1000)
    lines = [{"item": item, "discount": 100} if is_paid else {"item": item}]
    original = enter_order(
        shop, lines, billing_address=BROOKLYN, shipping_method="express"
    )
    office = BROOKLYN | {"company": "Engines Ltd"}
    enter_order(
        shop,
        [{"item": "MUG"}],
        contact=original["contact"] | {"address": None},
        billing_address=office,
    )
    page = open_copy(browsers, shop, original)
    email = original["contact"]["email"]
    page.get_by_role("combobox", name="Find a customer").fill(email)
    page.get_by_role("option", name=email).click()
    field(page, "Earlier addresses").select_option(index=1)
    expect(field(page, "Shipping method")).to_have_value("express")
    field(page, "Shipping price").fill("14.90")  # Otherwise a scan prices it afresh.
    field(page, "Payment method").select_option("on_delivery")
    page.get_by_label("Paid now").set_checked(is_paid)
    page.get_by_label("Add a product").first.fill("left over")
    focus(field(page, "Price"))
    kinds = "a, button, input, select, textarea, summary, [tabindex]"
    controls = page.locator(f"#view :is({kinds}):visible:not(:disabled)")
    before = page.evaluate(FORM_STATE)
    assert controls.count() > 35

    for count, control in enumerate(controls.element_handles(), 1):
        where = control.evaluate("each => each.outerHTML.slice(0, 200)")
        control.evaluate("(each, count) => { each.dataset.control = count; }", count)
        for code, name in [("CAP-RED", "Cap"), (TEA_UPC, "Green tea")]:
            focus(page.locator(f"[data-control='{count}']"))
            control.evaluate("each => each.select?.()")
            send_keys(page, code, end, gaps)
            expect(field(line(page, name), "Quantity"), where).to_have_value(str(count))
        total = f"{(original['total'] + count * 550) / 100:.2f}"
        expect(create_button(page, total), where).to_be_visible()
        assert page.evaluate(FORM_STATE) == before, where


def test_a_slow_scan_keeps_the_chosen_methods(browsers, shop):
    browsers.allow_error("40[09]")
    page = open_form(browsers, shop, add_item(shop, "ANVIL", weight_grams=5000))
    field(page, "Shipping method").select_option("express")
    field(page, "Payment method").select_option("on_delivery")
    focus(field(page, "Quantity"))
    # Meanwhile, the quantity makes the parcel too heavy.
    page.keyboard.type(f"{MUG_EAN}\n", delay=120)

    expect(create_button(page, "36.90")).to_be_visible()
    expect(field(page, "Payment method")).to_have_value("on_delivery")


@pytest.mark.parametrize(("label", "value"), [("Name", ""), ("Country", "DE")])
def test_slow_scans_may_overtake_the_search(browsers, shop, label, value):
    page = open_form(browsers, shop)
    held = []
    page.route("**/search?*", lambda route: held.append(route), times=1)
    focus(field(page, label))
    for _ in range(3):
        send_keys(page, "CAP-RED", "Enter", [120])
    held[0].continue_()

    expect(field(page, "Quantity")).to_have_value("3")
    expect(field(page, label)).to_have_value(value)


def test_an_unknown_barcode_leaves_a_price_as_it_was_typed(browsers, shop):
    page = open_form(browsers, shop, "MUG")
    focus(field(page, "Price"))
    send_keys(page, "94000000000006", "Tab", [500, *[120] * 20])

    expect(page.locator(".toast")).to_contain_text("“4000000000006” was not added")
    expect(field(page, "Price")).to_have_value("9")
    expect(field(page, "Price")).to_be_focused()


def test_typing_is_not_taken_for_a_scan(browsers, shop):
    page = open_form(browsers, shop, "MUG")
    for label, text, gaps in [
        ("Postcode", "10435", [100]),  # It is also an SKU.
        ("City", "CAP-RED", HUMAN_GAPS),
        ("Name", "Tea", [100]),
        ("Phone number", "030123456789", [100]),
    ]:
        focus(field(page, label))
        send_keys(page, text, "Tab", gaps)
        expect(field(page, label)).not_to_be_focused()
        expect(field(page, label)).to_have_value(text)
    press(field(page, "Shipping method"), "e")
    expect(create_button(page, "26.90")).to_be_visible()
    page.keyboard.press("ArrowUp")
    expect(create_button(page, "17.90")).to_be_visible()
    browsers.allow_error("400")
    field(page, "Postcode").fill("")
    focus(field(page, "Country"))
    send_keys(page, "United St", "Tab", HUMAN_GAPS)
    expect(field(page, "State or region")).to_be_visible()
    press(page.get_by_label("Handed over now"), "Space")
    expect(create_button(page, "12.00")).to_be_visible()


def test_a_new_price_or_too_little_stock_is_shown_before_anything_is_sold(
    browsers, shop
):
    browsers.allow_error("409")
    item = add_item(shop, "BOWL")
    page = open_form(browsers, shop, item, item)
    page.get_by_label("Handed over now").check()
    expect(create_button(page, "20.00")).to_be_visible()

    shop.put_item(item, "Bowl", 1100, 20)
    create_button(page, "20.00").click()
    expect(page.locator(".dock")).to_contain_text("The total has changed")
    expect(line(page, "Bowl")).to_contain_text("€22.00")
    shop.put_item(item, "Bowl", 1100, 1)
    create_button(page, "22.00").click()
    expect(card(page, "Products")).to_contain_text("Only 1 in stock")
    field(page, "Quantity").fill("x")
    create_button(page, "22.00").click()
    expect(field(page, "Quantity")).to_be_focused()
    field(page, "Quantity").fill("1")

    assert lines_of(create(page, shop, "11.00")) == [(item, 1, 1100)]


def test_a_slow_quote_does_not_replace_a_newer_one(browsers, shop):
    page = open_form(browsers, shop, "MUG")
    expect(create_button(page, "17.90")).to_be_visible()
    held = []
    page.route("**/orders/quote", lambda route: held.append(route), times=1)
    with page.expect_request("**/orders/quote"):
        field(page, "Quantity").fill("2")
    field(page, "Quantity").fill("3")
    expect(create_button(page, "41.90")).to_be_visible()

    with page.expect_event("requestfinished", lambda each: each == held[0].request):
        held[0].continue_()
    field(page, "Name").fill("Robin")
    expect(create_button(page, "41.90")).to_be_visible()


def test_staff_with_only_orders_cannot_change_prices(browsers, shop):
    original = enter_order(shop, [{"item": "MUG", "price": 100}, {"item": "WORK"}])
    clerk = shop.create_account("clerk")
    shop.operator.call("put_staff", {"user": clerk, "rights": ["orders"]})
    page = browsers.page()
    log_in(page, clerk)
    page.goto(f"/operator#new-order?copy={original['id']}")

    expect(page.locator("#view")).to_contain_text("No longer available: “Work”")
    for label in ["Price", "Shipping price", "Paid now", "Find a customer"]:
        expect(field(page, label)).to_have_count(0)
    scan(page, "TEA")
    order = create(page, shop, "22.40")
    assert lines_of(order) == [("MUG", 1, 1200), ("TEA", 1, 450)]


def test_an_earlier_buyer_fills_in_her_details(browsers, shop):
    office = {**BERLIN, "name": "Accounts", "line1": "Torstraße 1"}
    earlier = enter_order(
        shop, [{"item": "MUG"}], billing_address=office, vat_id="DE123456789"
    )
    email = earlier["contact"]["email"]
    page = open_page(browsers, shop, f"new-order?buyer={email}")
    expect(field(page, "Email address")).to_have_value(email)

    page = open_form(browsers, shop, "TEA")
    page.get_by_role("combobox", name="Find a customer").fill(email)
    page.get_by_role("option", name=email).click()
    expect(field(page, "VAT ID")).to_have_value("DE123456789")
    page.get_by_label("Email the order to the customer").uncheck()
    order = create(page, shop, "10.40")

    for name in ["contact", "address", "billing_address", "vat_id"]:
        assert order[name] == earlier[name]
    assert order["staff_entry"]["notify"] is False


def test_a_reorder_keeps_prices_and_names_what_is_gone(browsers, shop):
    gone = add_item(shop, "CANDLE")
    lines = [{"item": "MUG", "quantity": 2, "price": 900}, {"item": "TEA"}]
    original = enter_order(shop, [*lines, {"item": gone}], shipping_method="express")
    shop.operator.call("remove_item", {"item": gone})
    page = open_copy(browsers, shop, original)

    expect(page.locator("#view")).to_contain_text("No longer available: “Candle”")
    order = create(page, shop, "37.40")
    assert lines_of(order) == [("MUG", 2, 900), ("TEA", 1, 450)]
    assert order["contact"] == original["contact"]
    assert order["staff_entry"]["copied_from"] == original["id"]


def test_a_replacement_is_free_and_an_exchange_has_another_item(browsers, shop):
    original = enter_order(shop, [{"item": "MUG"}], discount_code="WELCOME")
    page = open_copy(browsers, shop, original)
    page.get_by_role("button", name="Set all prices to 0").click()
    replacement = create(page, shop, "0.00")
    assert (replacement["status"], replacement["delivery"]) == ("placed", "open")
    assert replacement["address"] == BERLIN
    expect(card(page, "Payment")).to_contain_text("Nothing to pay.")
    expect(order_action(page, "Mark as paid")).to_have_count(0)

    # A refund is the only way to restock single units.
    stock = stored(shop, "MUG")["stock"]
    click_action(page, "Refund …")
    refund = page.get_by_role("dialog")
    expect(refund).to_contain_text("The order cost nothing, so no money is sent.")
    refund.get_by_role("button", name="Select everything").click()
    refund.get_by_role("button", name="Refund", exact=True).click()
    eventually(lambda: stored(shop, "MUG")["stock"] == stock + 1, "the mug is back")

    page = open_copy(browsers, shop, original)
    page.get_by_role("button", name="Remove <b>Mug</b>").click()
    scan(page, "TEA")
    page.get_by_label("Paid now").check()
    field(page, "Paid by").select_option("card")
    field(page, "Reference").fill("slip 7")
    exchange = create(page, shop, "10.40")
    assert lines_of(exchange) == [("TEA", 1, 450)]
    assert exchange["payment"]["reference"] == "slip 7"


def pay_late(shop):
    """Return an order for 12.80, whose transfer arrived after it was cancelled."""
    terms = {"discount_code": "WELCOME", "shipping_price": 200}
    late = enter_order(shop, [{"item": "MUG"}], contact={"note": "Ring twice"}, **terms)
    shop.operator.call("cancel_order", {"order": late["id"]})
    payment = {"order": late["id"], "amount": 1280, "reference": "bank 12"}
    shop.operator.call("confirm_payment", payment)
    return late


def test_a_late_transfer_pays_for_one_copy(browsers, shop):
    browsers.allow_error("409")
    late = pay_late(shop)
    page = open_copy(browsers, shop, late)
    dock = page.locator(".dock")
    field(page, "Quantity").fill("2")
    expect(dock).to_contain_text("The original cost €12.80. This copy costs €27.50.")
    create_button(page, "27.50").click()
    expect(dock).to_contain_text("cannot replace")
    field(page, "Quantity").fill("1")
    expect(dock).to_have_text("Create order · €12.80 · Bank transfer")
    order = create(page, shop, "12.80")

    assert order["payment"] == {"amount": 1280, "reference": "bank 12"}
    for name in ["discount", "discount_code", "shipping", "taxes", "contact"]:
        assert order[name] == late[name]
    assert fetch_order(shop, late)["payment"].get("refund") != "due"

    page.goto(f"/operator#new-order?copy={late['id']}")
    expect(page.locator("#view")).to_contain_text("cannot replace")
    expect(page.get_by_role("link", name=f"Order {order['number']}")).to_be_visible()
    expect(dock).to_be_hidden()
    page.get_by_role("button", name="Make a plain copy").click()
    assert create(page, shop, "12.80")["status"] == "unpaid"


def test_a_refund_while_the_form_is_open_leaves_the_copy_unpaid(browsers, shop):
    browsers.allow_error("409")
    late = pay_late(shop)
    page = open_copy(browsers, shop, late)
    shop.operator.call("confirm_refund", {"order": late["id"]})
    create_button(page, "12.80").click()
    expect(page.locator(".dock")).to_contain_text("refunded")
    page.locator(".dock").get_by_role("button", name="Make a plain copy").click()

    expect(page.get_by_text("must be paid separately")).to_be_in_viewport()
    assert create(page, shop, "12.80")["status"] == "unpaid"


def test_a_copy_with_other_lines_has_todays_prices(browsers, shop):
    late = pay_late(shop)
    lines = json.dumps([{"item": "TEA", "quantity": 2, "price": 1}])
    view = f"new-order?{urlencode({'copy': late['id'], 'lines': lines})}"
    page = open_page(browsers, shop, view)
    order = create(page, shop, "14.90")

    assert (order["status"], order["address"]) == ("unpaid", BERLIN)
    assert order["staff_entry"]["copied_from"] == late["id"]
    page.goto(f"/operator#{view[:-3]}")
    expect(page.locator("#view")).to_contain_text("This link is damaged")


def test_a_late_transfer_is_not_recorded_as_cash(browsers, shop):
    late = enter_order(shop, [{"item": "MUG"}])
    shop.operator.call("cancel_order", {"order": late["id"]})
    page = open_copy(browsers, shop, late)
    page.get_by_label("Paid now").check()

    assert create(page, shop, "17.90")["staff_entry"]["paid_by"] == "transfer"


def test_the_form_is_accessible(browsers, shop):
    lines = [{"item": "LAMP", "price": 123456}, {"item": "WORK"}]
    page = open_copy(browsers, shop, enter_order(shop, lines, billing_address=BERLIN))
    expect(create_button(page, "1,250.46")).to_be_visible()
    assert keyboard_problems(page) == []
    check_accessibility(page)

    page.get_by_role("combobox", name="Add a product").click()
    expect(page.get_by_role("option", name="Green tea")).to_be_visible()
    page.keyboard.press("ArrowDown")
    check_accessibility(page)


def test_a_long_copy_is_quoted_once(browsers, shop):
    items = [shop.put_item(f"BEAD-{number}", "Bead", 10) for number in range(100)]
    original = enter_order(shop, [{"item": item} for item in items])
    page = open_page(browsers, shop, "orders")
    urls = []
    page.on("request", lambda request: urls.append(request.url))
    page.goto(f"/operator#new-order?copy={original['id']}")

    assert lines_of(create(page, shop, "15.90")) == lines_of(original)
    assert sum(url.endswith("/quote") for url in urls) == 1
