"""The morning's work in the order list: transfers, the pick list, parcels, callers."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import (
    expect_to_fit,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import (
    click_action,
    fetch_order,
    order_row,
    printed_page_count,
)
from tests.browser.shops import BERLIN, change_settings, run_own_shop

PHONE = 390
GRIND = {"label": "Grind", "choices": ["Whole", "Filter"]}
ENGRAVING = {"label": "Engraving", "max_length": 20}

# A step is a click, a key, or the browser's print dialog.
COUNT_STEPS = """() => {
  window.steps = 0;
  window.print = () => { steps += 1; };
  for (const type of ["pointerdown", "keydown"])
    addEventListener(type, () => { steps += 1; }, { capture: true });
}"""


@pytest.fixture(scope="module")
def roastery(shop_folders):
    with run_own_shop(shop_folders, "morning") as shop:
        for item, name, details in (
            ("BEANS", "House blend, 250 g", {"text_field": GRIND}),
            ("MUG", "Mug", {"text_field": ENGRAVING}),
            ("PAPER", "Filter papers", {}),
        ):
            product = {"item": item, "name": name, "price": 1000, "stock": 1000}
            shop.operator.call("put_item", {**product, "weight_grams": 100, **details})
        yield shop


@pytest.fixture
def shop(roastery):
    """Provide the shop, and cancel the orders that the test leaves open."""
    yield roastery
    for order in roastery.operator.call("find_orders")["orders"]:
        if order["status"] != "cancelled" and order.get("delivery") != "shipped":
            call(roastery, "cancel_order", order)


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def call(shop, name, order, **arguments):
    return shop.operator.call(name, {"order": order["id"], **arguments})


def line(item, quantity=1, **texts):
    texts = [{"text": text, "quantity": units} for text, units in texts.items()]
    return {"item": item, "quantity": quantity, **({"texts": texts} if texts else {})}


def enter(shop, *lines, name="Anna Weber", **details):
    """Enter an order that awaits a transfer."""
    order = {
        "lines": lines or [line("PAPER")],
        "contact": {"name": name},
        "address": {**BERLIN, "name": name},
        "shipping_method": "parcel",
        "payment_method": "bank_transfer",
    }
    return shop.operator.call("create_order", {**order, **details})


def pay(shop, order):
    return call(shop, "confirm_payment", order, amount=order["total"], reference="Bank")


def sell(shop, *lines, **details):
    return pay(shop, enter(shop, *lines, **details))


def add_to(shop, original, **details):
    return enter(shop, copied_from=original["id"], ships_with=original["id"], **details)


def box(page, order):
    return order_row(page, order).get_by_role("checkbox")


def button(parent, name):
    return parent.get_by_role("button", name=name)


def open_payments(page, *orders):
    for order in orders:
        box(page, order).check()
    button(page, "Mark as paid …").click()
    return dialog(page, "as paid?")


def reference(shop, order):
    return fetch_order(shop, order).get("payment", {}).get("reference")


def print_pick_list(page):
    page.evaluate(COUNT_STEPS)
    button(page, "Print pick list").click()
    sheet = page.locator(".printout")
    expect(sheet).to_be_attached()
    page.emulate_media(media="print")
    return sheet


def expect_rows(sheet, *rows):
    texts = [row.replace(" x ", " \N{MULTIPLICATION SIGN} ") for row in rows]
    expect(sheet.locator("tbody tr")).to_have_text(texts, use_inner_text=True)


def test_fifteen_transfers_take_at_most_twenty_steps(browsers, shop):
    waiting, *arrived = [enter(shop) for _ in range(16)]
    page = open_page(browsers, shop, "orders", width=PHONE)
    page.evaluate(COUNT_STEPS)

    page.get_by_role("link", name="Unpaid 16").click()
    modal = open_payments(page, *arrived)
    expect(modal).to_contain_text("€238.50 in total")
    expect(modal.get_by_role("row")).to_have_count(15)
    expect_to_fit(page)
    assert violations(page) == []
    button(modal, "Mark as paid").click()

    expect(page.get_by_text("15 orders marked as paid.").first).to_be_visible()
    assert page.evaluate("steps") == 18
    for order in arrived:
        assert reference(shop, order) == f"order {order['number']}"
    assert reference(shop, waiting) is None


def test_the_default_reference_is_in_the_shops_language(browsers, shop, request):
    change_settings(shop, {"language": "de"})
    request.addfinalizer(lambda: change_settings(shop, {"language": "en"}))
    ticked, opened = enter(shop), enter(shop)
    page = open_page(browsers, shop, "orders?show=unpaid")

    button(open_payments(page, ticked), "Mark as paid").click()
    expect(page.get_by_text("1 order marked as paid.").first).to_be_visible()
    order_row(page, opened).get_by_role("link").click()
    click_action(page, "Mark as paid")
    button(dialog(page, "as paid?"), "Mark as paid").click()
    expect(page.get_by_role("dialog")).to_have_count(0)

    for order in ticked, opened:
        assert reference(shop, order) == f"Bestellung {order['number']}"


def test_orders_that_changed_meanwhile_are_listed(browsers, shop):
    good, cancelled, paid, dearer, late = orders = [enter(shop) for _ in range(5)]
    page = open_page(browsers, shop, "orders?show=unpaid")
    modal = open_payments(page, *orders)
    call(shop, "cancel_order", cancelled)
    pay(shop, paid)
    changed = {**fetch_order(shop, dearer), "total": 2000}
    page.route(f"**/orders/{dearer['id']}", lambda route: route.fulfill(json=changed))

    def cancel_first(route):
        call(shop, "cancel_order", late)
        route.continue_()

    page.route(f"**/orders/{late['id']}/payment", cancel_first)
    modal.get_by_label("Reference").fill("Statement 7")
    button(modal, "Mark as paid").click()

    expect(page.get_by_text("1 order marked as paid.").first).to_be_visible()
    expect(page.locator(".notice.bad li")).to_contain_text(
        [
            f"Order {late['number']}: It expired or was cancelled just before",
            f"Order {dearer['number']}: Its total has changed from €15.90 to €20.00",
            f"Order {paid['number']}: It is already marked as paid.",
            f"Order {cancelled['number']}: It has expired or was cancelled",
        ]
    )
    references = [reference(shop, each) for each in (good, cancelled, paid, dearer)]
    assert references == ["Statement 7", None, "Bank", None]
    assert shop.operator.call("list_unmatched_payments")["payments"] == []


@pytest.mark.parametrize("in_list", [True, False])
def test_a_colleagues_confirmation_leaves_nothing_to_refund(browsers, shop, in_list):
    order = enter(shop)
    browsers.allow_error("409")
    if in_list:
        page = open_page(browsers, shop, "orders?show=unpaid")
        modal = open_payments(page, order)
    else:
        page = open_page(browsers, shop, f"orders/{order['id']}")
        modal = open_payments(page)
        modal.get_by_label("Reference").fill("Statement 7")
    page.route("**/payment", lambda route: pay(shop, order) and route.continue_())
    button(modal, "Mark as paid").click()

    expect(page.get_by_text("was paid under another reference").first).to_be_visible()
    assert shop.operator.call("list_unmatched_payments")["payments"] == []


def test_trying_again_records_each_payment_once(browsers, shop):
    lost, unsent = orders = [enter(shop), enter(shop)]
    browsers.allow_error("ERR_FAILED")
    page = open_page(browsers, shop, "orders?show=unpaid")
    modal = open_payments(page, *orders)
    # The list cannot be reloaded either, so both orders stay ticked.
    page.route("**/orders/search?*", lambda route: route.abort())
    page.route("**/payment", lambda route: route.abort())
    page.route(f"**/{lost['id']}/payment", lambda r: r.fetch() and r.abort())
    button(modal, "Mark as paid").click()
    expect(page.locator(".notice.bad li")).to_have_count(2)

    modal = open_payments(page)
    page.unroute_all()
    modal.get_by_label("Reference").fill("Again")
    button(modal, "Mark as paid").click()

    expect(page.get_by_text("1 order marked as paid.").first).to_be_visible()
    assert reference(shop, lost) == f"order {lost['number']}"
    assert reference(shop, unsent) == "Again"
    assert shop.operator.call("list_unmatched_payments")["payments"] == []


def test_only_open_debts_are_marked_as_paid(browsers, shop):
    cancelled, on_delivery = enter(shop), enter(shop, payment_method="on_delivery")
    call(shop, "cancel_order", cancelled)
    page = open_page(browsers, shop, "orders?show=all")
    modal = open_payments(page, cancelled, on_delivery)
    expect(modal).to_contain_text(f"Order {cancelled['number']} will not be changed")
    button(modal, "Mark as paid").click()

    expect(page.get_by_text("1 order marked as paid.").first).to_be_visible()
    assert reference(shop, on_delivery)
    assert reference(shop, cancelled) is None


def test_invoices_are_marked_as_paid_before_and_after_shipping(browsers, shop):
    packed, shipped = orders = [enter(shop, invoice_days=14) for _ in range(2)]
    call(shop, "mark_order", shipped, delivery="shipped")
    page = open_page(browsers, shop, "orders?show=all")
    modal = open_payments(page, *orders)
    call(shop, "mark_order", packed, delivery="packed")
    button(modal, "Mark as paid").click()

    expect(page.get_by_text("2 orders marked as paid.").first).to_be_visible()
    assert all(reference(shop, order) for order in orders)


def test_marking_as_paid_needs_the_right(browsers, shop):
    order, user = enter(shop), shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})
    page = browsers.page()
    log_in(page, user)
    page.goto("/operator#orders?show=unpaid")
    box(page, order).check()

    expect(button(page, "Print packing slips")).to_be_visible()
    expect(button(page, "Mark as paid")).to_be_hidden()


def test_pick_list_of_all_pages_takes_two_steps(browsers, shop):
    sell(shop, line("BEANS", 3, Whole=2, Filter=1), line("MUG", 2, **{"<b>Mia": 1}))
    refunded = sell(shop, line("BEANS", 3, Filter=3), line("MUG", Tom=1))
    call(shop, "refund_order", refunded, lines=[line("BEANS"), line("MUG")])
    for _ in range(50):
        sell(shop)
    enter(shop)
    call(shop, "mark_order", sell(shop), delivery="packed")
    page = open_page(browsers, shop, "orders", width=PHONE)
    expect(page.get_by_text("50 orders and more")).to_be_visible()

    sheet = print_pick_list(page)

    assert page.evaluate("steps") == 2
    expect(sheet).to_contain_text("57 items in 52 orders")
    expect_rows(
        sheet,
        "50 x Filter papers PAPER",
        "5 x House blend, 250 g Grind 3 x Filter 2 x Whole BEANS",
        "2 x Mug Personal text 1 x <b>Mia 1 x No text MUG",
    )
    assert printed_page_count(page) == 1


def test_pick_list_of_ticked_orders_names_what_to_check(browsers, shop):
    rings = sell(shop, line("MUG", 2, Ann=1, Bob=1))
    call(shop, "refund_order", rings, lines=[line("MUG")])
    unpaid, cancelled, _ = enter(shop), enter(shop), sell(shop)
    call(shop, "cancel_order", cancelled)
    page = open_page(browsers, shop, "orders?show=all")
    for order in rings, unpaid, cancelled:
        box(page, order).check()

    sheet = print_pick_list(page)

    for text in (
        "2 items in 2 orders",
        f"marked “Unpaid”: order {unpaid['number']}.",
        f"not counted: order {cancelled['number']}.",
        f"which texts are still wanted in order {rings['number']}.",
    ):
        expect(sheet).to_contain_text(text)
    expect(page.locator(".slips")).to_be_hidden()
    page.emulate_media(media="null")
    button(page, "Print packing slips").click()
    assert printed_page_count(page) == 3


def test_a_parcel_ships_straight_from_to_pack(browsers, shop):
    original, other = sell(shop), sell(shop)
    additions = [pay(shop, add_to(shop, original)) for _ in range(2)]
    pickup = sell(shop, shipping_method="store")
    page = open_page(browsers, shop, "orders", width=PHONE)

    box(page, additions[0]).check()
    expect(page.get_by_text("3 selected")).to_be_visible()
    box(page, original).uncheck()
    expect(page.get_by_text("2 selected")).to_be_visible()
    for order in original, pickup:
        box(page, order).check()
    expect_to_fit(page)
    button(page, "Mark as shipped …").click()
    modal = dialog(page, "Ship 3 orders?")
    expect(modal).to_contain_text(f"Mark order {pickup['number']} as packed instead")
    button(modal, "Mark as shipped").click()

    expect(page.get_by_text("3 orders shipped.").first).to_be_visible()
    expect(page.locator("tr[data-order]")).to_have_count(2)
    expect(order_row(page, other)).to_be_visible()


def test_shipping_packed_orders_names_the_pickups_among_them(browsers, shop):
    orders = _, pickup = sell(shop), sell(shop, shipping_method="store")
    for order in orders:
        call(shop, "mark_order", order, delivery="packed")
    page = open_page(browsers, shop, "orders?show=packed")

    for order in orders:
        box(page, order).check()
    button(page, "Mark as shipped …").click()

    expect(dialog(page, "Ship 2 orders?")).to_contain_text(
        f"This marks order {pickup['number']} as collected"
    )


def test_an_empty_address_file_is_announced(browsers, shop):
    call(shop, "mark_order", sell(shop), delivery="packed")
    page = open_page(browsers, shop, "orders?show=packed")

    button(page, "Download addresses").click()

    expect(dialog(page, "Download addresses")).to_contain_text("no orders to pack")


def test_a_packer_picks_and_ships_but_marks_nothing_as_paid(browsers, shop):
    refunded = sell(shop, line("BEANS", 3, Filter=3))
    call(shop, "refund_order", refunded, lines=[line("BEANS")])
    enter(shop, payment_method="on_delivery")
    user = shop.create_account()
    shop.operator.call("put_staff", {"user": user, "rights": ["packing"]})
    page = browsers.page(width=PHONE)
    log_in(page, user)
    page.goto("/operator#orders")

    expect_rows(
        print_pick_list(page),
        "1 x Filter papers PAPER",
        "2 x House blend, 250 g Grind 2 x Filter BEANS",
    )
    page.emulate_media(media="null")
    page.get_by_label("2 orders").check()
    expect(button(page, "Mark as paid")).to_be_hidden()
    button(page, "Mark as shipped …").click()
    button(dialog(page, "Ship 2 orders?"), "Mark as shipped").click()
    expect(page.get_by_text("2 orders shipped.").first).to_be_visible()


def test_a_partners_payment_is_not_ticked_along(browsers, shop):
    original = enter(shop, payment_method="on_delivery")
    add_to(shop, original, payment_method="on_delivery")
    page = open_page(browsers, shop, "orders?show=owed")

    expect(open_payments(page, original)).to_contain_text("Mark 1 order as paid?")


def test_typing_searches_all_orders(browsers, shop):
    order = sell(shop, name="Jörg Müller")
    call(shop, "mark_order", order, delivery="shipped")
    page = open_page(browsers, shop, "orders?show=to-pack&method=express")

    page.get_by_role("searchbox").fill("Mueller Joerg")

    expect(order_row(page, order)).to_contain_text("Shipped")
    everything = page.get_by_role("link", name="All", exact=True)
    expect(everything).to_have_attribute("aria-current", "true")


def test_an_order_on_invoice_from_its_slip_to_its_payment(browsers, shop):
    address = {**BERLIN, "name": "Anna Weber", "company": "Café Süd"}
    order = enter(shop, line("BEANS", 6, Whole=1), address=address, invoice_days=14)
    page = open_page(browsers, shop, f"orders/{order['id']}", width=PHONE)
    expect(page.locator(".slip")).to_contain_text("No choice")
    click_action(page, "Mark as shipped")
    modal = dialog(page, "Ship order")
    expect(modal).to_contain_text("this issues the invoice and starts the days to pay")
    button(modal, "Mark as shipped").click()
    expect(modal).to_be_hidden()

    page.goto("/operator#orders?show=on-invoice")
    expect(order_row(page, order)).to_contain_text("Café Süd, Anna Weber")
    expect(order_row(page, order)).to_contain_text("Due ")

    order_row(page, order).get_by_role("link").click()
    click_action(page, "Mark as paid")
    button(dialog(page, "as paid?"), "Mark as paid").click()
    expect(page.get_by_role("dialog")).to_have_count(0)
    paid = fetch_order(shop, order)
    assert paid["payment"]["reference"] == f"order {order['number']}"
