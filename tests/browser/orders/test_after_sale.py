"""Copies, successors and exchanges on an order's page, with two staff members."""

import re
import time
from functools import partial

import pytest
from playwright.sync_api import expect

from cartnet.shop.withdrawals.calls import WITHDRAWALS_PER_PAGE_MAX
from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import UNREPLICATED, ShopHelper, log_in, open_browsers
from tests.browser.german_shop import card, confirm, open_refund_dialog
from tests.browser.keyboard import press
from tests.browser.more_menu import in_more_menu
from tests.browser.operator_page import choose_files, dialog, stored
from tests.browser.order_pages import click_action, fetch_order, order_action
from tests.browser.shops import BERLIN, GERMANY, set_up
from tests.browser.storefront.steps import mail_with
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

RIGHTS = ("orders", "payments", "catalogue", "customers")
ADDRESSES = "/api/v1/shipments.csv"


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
    folder = shop_folders.mktemp("after-sale") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, GERMANY)
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    shop.put_item("RED", "Red cap", 2000, 20, track_stock=True)
    shop.put_item("BLUE", "Blue cap", 2000, 20)
    shop.put_item("HAT", "Felt hat", 3500, 20)
    search = {"text": "Felt hat"}
    eventually(lambda: shop.operator.call("find_items", search)["items"], "it is found")
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.fixture
def visit(browsers, shop):
    def visit(order, rights=RIGHTS):
        """Open an order's page as a new staff member."""
        user = shop.create_account("clerk")
        shop.operator.call("put_staff", {"user": user, "rights": list(rights)})
        page = browsers.page()
        log_in(page, user)
        page.goto(f"/operator#orders/{order['id']}")
        expect(card(page, "History")).to_be_visible()
        return page

    return visit


def place(shop, caps=2):
    """Create an unpaid order for red caps, with a tenth off."""
    arguments = {
        "lines": [{"item": "RED", "quantity": caps}],
        "contact": {"email": f"{shop.unique_name('buyer')}@example.org"},
        "address": BERLIN,
        "payment_method": "bank_transfer",
        "discount_code": "WELCOME",
    }
    return shop.operator.call("create_order", arguments)


def ship(shop, caps=2):
    order = place(shop, caps)
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    return order


def sell_at_counter(shop):
    arguments = {
        "lines": [{"item": "RED", "quantity": 2, "discount": 500}],
        "contact": {"name": "Kim Caller", "phone": "030 1234567"},
        "handed_over": True,
        "paid": {"by": "cash"},
        "expected_total": 3500,
    }
    return shop.operator.call("create_order", arguments)


def copy_order(shop, order, **changes):
    copy = shop.operator.call("get_order_copy", {"order": order["id"]})
    arguments = {**copy["arguments"], "payment_method": "bank_transfer", **changes}
    return shop.operator.call("create_order", arguments)


def related(page):
    return page.get_by_role("list", name="Related orders")


def stocks(shop):
    return stored(shop, "RED")["stock"], stored(shop, "BLUE")["stock"]


def pick(page, name, count=1):
    """Choose to exchange red caps for another product, and return the dialog."""
    click_action(page, "Exchange")
    modal = dialog(page, "Exchange items")
    card(modal, "The customer returns").get_by_label("Red cap").fill(str(count))
    search = modal.get_by_role("combobox")
    search.fill(name)
    expect(modal.get_by_role("option")).to_contain_text([name])
    press(search, "ArrowDown")
    press(search, "Enter")
    card(modal, "The customer gets").get_by_label(name).fill(str(count))
    return modal


def quote_even(page, count=1):
    confirm(pick(page, "Blue cap", count), "Continue")
    return dialog(page, "This is an even exchange")


def shown_exchange(page, shop, original):
    """Wait for the page of an order's only exchange, and return that exchange."""
    text = re.compile(f"Exchange for .*Red cap.* of order {original['number']}")
    expect(related(page)).to_have_text(text)
    (exchange,) = fetch_order(shop, original)["copies"]
    return fetch_order(shop, exchange)


def test_an_original_and_its_copies_name_each_other(visit, shop):
    original = place(shop)
    copy = copy_order(shop, original, shipping_price=100)
    page = visit(original)
    click_action(page, "Cancel order")
    confirm(dialog(page, "Cancel order"), "Cancel order")
    # Do not wait, because the next poll would bring the copies back.
    texts = related(page).all_inner_texts()
    assert texts == [f"Copied to order {copy['number']} (unpaid)"]

    successor = copy_order(shop, original)
    expect(related(page)).to_contain_text(f"Replaced by order {successor['number']}")
    check_accessibility(page)
    related(page).get_by_role("link").last.click()
    expect(related(page)).to_have_text(f"Replaces order {original['number']}")
    expect(card(page, "History")).not_to_contain_text("set to")

    page = visit(copy, ["orders"])
    expect(related(page)).to_have_text(f"Copy of order {original['number']}")
    expect(card(page, "History")).to_contain_text("Shipping set to €1.00")
    expect(card(page, "History")).not_to_contain_text(re.compile("Price|Discount"))


def test_paying_a_replaced_order_needs_a_confirmation(browsers, visit, shop):
    browsers.allow_error("409")
    original = place(shop)
    shop.operator.call("cancel_order", {"order": original["id"]})
    ann = visit(original)
    click_action(ann, "Mark as paid")
    warning = f"replaced by order {copy_order(shop, original)['number']}"
    ben = visit(original)
    click_action(ben, "Mark as paid")
    expect(dialog(ben, "as paid")).to_contain_text(warning)

    for page in ben, ann:
        modal = dialog(page, "as paid")
        modal.get_by_label("Reference").fill("bank 2")
        modal.get_by_role("button", name="Mark as paid").click()
        expect(modal).to_contain_text("Nothing was recorded")
        expect(modal).to_contain_text(warning)
    assert "payment" not in fetch_order(shop, original)
    check_accessibility(ann)
    modal.get_by_label("This is another payment").check()
    confirm(modal, "Mark as paid")
    assert fetch_order(shop, original)["payment"]["refund"] == "due"


def test_a_colleague_learns_that_the_refund_now_pays_for_a_copy(visit, shop):
    original = ship(shop)
    shop.operator.call("cancel_order", {"order": original["id"], "returned": True})
    page = visit(original)
    page.get_by_role("button", name="Mark as refunded").first.click()
    modal = dialog(page, "as refunded")
    successor = copy_order(shop, original, payment_method=None)

    modal.get_by_role("button", name="Mark as refunded").click()

    expect(modal).to_contain_text(f"now pays for order {successor['number']}")


def test_a_scan_adds_a_product_to_an_exchange(visit, shop):
    page = visit(ship(shop))
    click_action(page, "Exchange")
    modal = dialog(page, "Exchange items")
    modal.get_by_role("combobox").click()

    page.keyboard.type("BLUE\nBLUE\n")

    expect(card(modal, "The customer gets").get_by_label("Blue cap")).to_have_value("2")


def test_an_even_exchange_is_a_free_order(visit, shop, smtp):
    original = ship(shop)
    page = visit(original)
    modal = pick(page, "Blue cap")
    check_accessibility(page)
    confirm(modal, "Continue")
    # The second half of a double click lands here, and must create nothing.
    page.get_by_role("button", name="Create free order").hover()
    page.mouse.down(click_count=2)
    page.mouse.up(click_count=2)
    check_accessibility(page)
    confirm(dialog(page, "even exchange"), "Create free order")

    exchange = shown_exchange(page, shop, original)
    assert (exchange["total"], exchange["delivery"]) == (0, "open")
    assert exchange["address"] == BERLIN
    assert exchange["shipping_method"]["id"] == original["shipping_method"]["id"]
    assert stocks(shop) == (19, 19)
    assert "refunds" not in fetch_order(shop, original)
    assert "refund" not in mail_with(smtp, original["contact"]["email"], "Blue cap")
    expect(card(page, "History")).not_to_contain_text("set to")


def test_a_colleague_does_not_restock_exchanged_units_again(visit, shop):
    original = ship(shop)
    ann, ben = visit(original), visit(original)
    click_action(ben, "Mark as returned")
    returning = dialog(ben, "as returned")
    expect(returning.get_by_label("Restock")).to_be_checked()
    confirm(quote_even(ann), "Create free order")
    exchange = shown_exchange(ann, shop, original)
    returning.get_by_role("button", name="Mark as returned").click()
    expect(returning).to_contain_text("has a new exchange")
    confirm(returning, "Go back")

    expect(related(ben)).to_contain_text(f"exchanged in order {exchange['number']}")
    click_action(ben, "Exchange")
    expect(dialog(ben, "Exchange items")).to_contain_text("1 left to exchange")
    confirm(dialog(ben, "Exchange items"), "Cancel")
    refund = open_refund_dialog(ben, original)
    refund.get_by_label("Red cap", exact=True).fill("1")
    expect(refund.get_by_label("Restock")).to_be_checked()
    check_accessibility(ben)

    shop.operator.call("cancel_order", {"order": exchange["id"]})
    ben.reload()
    again = quote_even(ben)
    expect(again.get_by_label("Restock")).to_be_hidden()
    confirm(again, "Cancel")
    refund = open_refund_dialog(ben, original)
    expect(refund).to_contain_text("1 already returned")
    refund.get_by_label("Red cap").fill("1")
    expect(refund.get_by_label("Restock")).to_be_hidden()
    confirm(refund, "Cancel")
    click_action(ben, "Mark as returned")
    expect(returning.get_by_label("Restock")).to_be_checked()
    confirm(returning, "Mark as returned")
    eventually(lambda: stocks(shop) == (20, 20), "each cap is back once")


def test_a_program_does_not_restock_the_dialogs_exchange_again(visit, shop):
    original = ship(shop)
    page = visit(original)
    confirm(quote_even(page), "Create free order")
    shown_exchange(page, shop, original)
    shop.operator.call("cancel_order", {"order": original["id"], "returned": True})

    eventually(lambda: stocks(shop) == (20, 19), "each red cap is back once")


def test_two_colleagues_cannot_exchange_the_same_units(browsers, visit, shop):
    browsers.allow_error("409")
    original = ship(shop)
    ann, ben = visit(original), visit(original)
    first, second = quote_even(ann, 2), quote_even(ben, 2)
    first.get_by_label("Delivery", exact=True).select_option(label="Handed over now")
    confirm(first, "Create free order")
    second.get_by_role("button", name="Create free order").click()

    expect(second.locator(".notice.bad")).to_be_visible()
    assert shown_exchange(ann, shop, original)["delivery"] == "shipped"
    assert stocks(shop) == (20, 18)


@pytest.mark.parametrize("has_arrived", [True, False])
def test_an_interrupted_exchange_happens_once(browsers, visit, shop, has_arrived):
    browsers.allow_error("ERR_FAILED")
    original = ship(shop)
    page = visit(original)

    def lose(route):
        if has_arrived:
            assert route.fetch().ok
        route.abort()

    page.route("**/api/v1/orders", lose, times=1)
    confirm(quote_even(page), "Create free order")
    unfinished = dialog(page, "The exchange is not finished")
    confirm(unfinished, "Later")
    click_action(page, "Exchange")
    expect(unfinished).to_contain_text("not known")
    page.reload()
    confirm(unfinished, "Try again")

    shown_exchange(page, shop, original)
    assert stocks(shop) == (19, 19)
    related(page).get_by_role("link").click()
    expect(related(page)).to_contain_text("exchanged in")
    expect(unfinished).to_have_count(0)


def test_a_sold_out_exchange_can_be_repeated(browsers, visit, shop):
    browsers.allow_error("409")
    original = ship(shop)
    shop.put_item("BLUE", "Blue cap", 2000, 0)
    page = visit(original)
    modal = quote_even(page)
    modal.get_by_role("button", name="Create free order").click()
    expect(modal.locator(".notice.bad")).to_contain_text("stock")
    assert stocks(shop) == (18, 0)

    shop.put_item("BLUE", "Blue cap", 2000, 1)
    # An untracked item has no stock to change, which is no failure.
    shop.operator.call("change_item", {"item": "RED", "track_stock": False})
    confirm(modal, "Create free order")
    shown_exchange(page, shop, original)
    assert stored(shop, "RED")["track_stock"] is False


def test_exchanging_needs_payments_but_not_the_catalogue(visit, shop):
    original = sell_at_counter(shop)
    packer = visit(original, ["orders"])
    expect(order_action(packer, "Exchange")).to_have_count(0)
    page = visit(original, ["orders", "payments"])
    confirm(quote_even(page), "Create free order")

    assert shown_exchange(page, shop, original)["staff_entry"]["handed_over"]
    assert stocks(shop) == (19, 19)


def test_an_uneven_exchange_leads_to_a_refund_and_a_new_order(visit, shop):
    original = ship(shop)
    page = visit(original)
    modal = pick(page, "Felt hat")
    modal.get_by_label("Red cap").fill("3")
    modal.get_by_role("button", name="Continue").click()
    expect(modal).to_contain_text("from 0 to 2")
    modal.get_by_label("Red cap").fill("1")
    confirm(modal, "Continue")
    modal = dialog(page, "This is a refund and a new order")
    expect(modal).to_contain_text(re.compile(r"€20\.00.*€35\.00"))
    assert not {"refunds", "copies"} & fetch_order(shop, original).keys()
    check_accessibility(page)
    confirm(modal, "Start with the refund …")
    confirm(dialog(page, "Refund order"), "Refund")

    assert [each["amount"] for each in fetch_order(shop, original)["refunds"]] == [1800]
    expect(card(page, "Products")).to_contain_text("Felt hat")
    expect(card(page, "Products")).not_to_contain_text("Red cap")


def test_a_second_exchange_is_not_a_repeated_copy(visit, shop):
    original = ship(shop)
    page = visit(original)
    confirm(quote_even(page), "Create free order")
    shown_exchange(page, shop, original)

    page = visit(original)
    confirm(pick(page, "Felt hat"), "Continue")
    page.get_by_role("link", name="enter the new order without a refund").click()

    expect(card(page, "Products")).to_contain_text("Felt hat")
    expect(page.get_by_text("has been copied before")).to_have_count(0)


@pytest.mark.parametrize(("earlier", "warnings"), [("HAT", 1), ("BLUE", 0)])
def test_a_repeated_uneven_exchange_warns(visit, shop, earlier, warnings):
    original = ship(shop)
    copy_order(shop, original, lines=[{"item": earlier, "quantity": 1}])

    page = visit(original)
    confirm(pick(page, "Felt hat"), "Continue")
    page.get_by_role("link", name="enter the new order without a refund").click()

    expect(card(page, "Products")).to_contain_text("Felt hat")
    expect(page.get_by_text("has been copied before")).to_have_count(warnings)


def test_erasing_a_counter_sale_points_to_its_exchange(visit, shop):
    original = sell_at_counter(shop)
    free = exchange_by_api(shop, original)
    page = visit(original)

    page.get_by_role("button", name="Erase data").click()

    modal = dialog(page, "Erase the data")
    expect(modal).to_contain_text("Erase the related orders too")
    expect(modal.get_by_role("link", name=f"order {free['number']}")).to_be_visible()


def test_a_note_on_an_erased_order_can_be_erased_too(visit, shop):
    order = sell_at_counter(shop)
    shop.operator.call("erase_order", {"order": order["id"]})
    note = {"order": order["id"], "internal_note": "Ada rang"}
    shop.operator.call("note_order", note)
    page = visit(order)
    expect(page.get_by_text("Ada rang").first).to_be_visible()

    page.get_by_role("button", name="Erase again").click()
    confirm(dialog(page, "again?"), "Erase again")

    expect(page.get_by_text("Ada rang")).to_have_count(0)


def test_a_doubtful_late_transfer_is_not_shown_as_a_refund(browsers, visit, shop, smtp):
    call, original = shop.operator.call, place(shop)
    call("cancel_order", {"order": original["id"]})
    successor = copy_order(shop, original)
    paid = {"amount": original["total"], "reference": "typed"}
    call("confirm_payment", {**paid, "order": successor["id"]})
    token = call("create_token", {"name": "statements", "rights": ["payments"]})
    page = visit(original)
    assert page.request.post(
        f"/api/v1/orders/{original['id']}/payment",
        data={**paid, "reference": "TX 1"},
        headers={"Authorization": f"Bearer {token['token']}"},
    ).ok
    call("cancel_order", {"order": successor["id"]})

    page.goto("/operator#orders?show=pay-back")

    rows = page.get_by_role("row").filter(has_text="Check payment")
    expect(rows).to_have_count(1)
    expect(rows).not_to_contain_text("Refund due")
    customer = visit_as_customer(browsers, smtp, original)
    expect(customer.get_by_text("The shop is checking whether")).to_be_visible()
    expect(customer.get_by_text(re.compile("Your refund|be refunded"))).to_have_count(0)


def test_a_discount_without_a_code(visit, shop):
    page = visit(sell_at_counter(shop))
    expect(page.get_by_role("row", name="Discount \N{MINUS SIGN}€5.00")).to_be_visible()
    expect(card(page, "History")).to_contain_text("Discount of €5.00 given")


def test_an_order_without_an_email_address_offers_its_data(visit, shop):
    order = sell_at_counter(shop)
    for rights, count in (RIGHTS, 2), (["orders"], 0):
        customer = card(visit(order, rights), "Customer")
        expect(customer.get_by_role("button", name=" data")).to_have_count(count)


def exchange_by_api(shop, original, old="RED", new="BLUE", units=2, **more):
    returned, lines = ([{"item": item, "quantity": units}] for item in (old, new))
    arguments = {"order": original["id"], "returned": returned, "lines": lines}
    quote = shop.operator.call("quote_exchange", arguments)
    return shop.operator.call("create_order", quote["arguments"] | more)


def test_refunding_an_exchanged_unit_restocks_it_once(visit, shop):
    original = ship(shop, caps=3)
    page = visit(original)
    confirm(quote_even(page), "Create free order")
    free = shown_exchange(page, shop, original)
    page = visit(original)
    refund = open_refund_dialog(page, original)

    refund.get_by_label(re.compile("exchanged for .?Blue cap")).fill("1")
    refund.get_by_label("Red cap", exact=True).fill("1")
    expect(refund).to_contain_text("need a refund of their own")
    refund.get_by_label("Red cap", exact=True).fill("")
    expect(refund).to_contain_text(f"This also cancels order {free['number']}")
    check_accessibility(page)
    confirm(refund, "Refund")

    expect(related(page)).to_contain_text("(cancelled or returned)")
    expect(page.get_by_role("region", name="Refunds")).to_contain_text(
        "already restocked"
    )
    assert stocks(shop) == (18, 20)
    assert [each["amount"] for each in fetch_order(shop, original)["refunds"]] == [1800]
    assert "exchange_problem" not in fetch_order(shop, free)
    expect(page.get_by_role("dialog")).to_have_count(0)


def test_refund_says_which_units_an_old_refund_keeps_out_of_stock(visit, shop):
    original = ship(shop, caps=3)
    free = exchange_by_api(shop, original, units=1)
    lines = [{"item": "RED", "quantity": 1}]
    damaged = {"order": original["id"], "lines": lines, "restock": False}
    shop.operator.call("refund_order", damaged)
    as_if_old = fetch_order(shop, original)
    as_if_old["unit_counts"][0]["uncertain"] = 1
    page = visit(original)
    page.route(f"**/orders/{original['id']}", lambda it: it.fulfill(json=as_if_old))
    page.reload()
    refund = open_refund_dialog(page, original)

    expect(refund).to_contain_text(re.compile("at most 1 . .?Red cap.? can go back"))
    refund.get_by_label("Red cap", exact=True).fill("2")
    confirm(refund, "Refund")

    assert stocks(shop) == (19, 19)
    assert fetch_order(shop, free)["status"] != "cancelled"


def test_refunding_part_of_an_exchange_offers_to_take_back_its_goods(visit, shop):
    original = ship(shop)
    free = exchange_by_api(shop, original)
    page = visit(original)
    refund = open_refund_dialog(page, original)
    refund.get_by_label("exchanged for").fill("1")
    expect(refund.get_by_label("Restock")).to_be_hidden()
    confirm(refund, "Refund")

    offer = dialog(page, f"Refund order {free['number']}")
    offer.get_by_label("Blue cap").fill("1")
    confirm(offer, "Refund")

    expect(page.get_by_text("both goods and a refund")).to_have_count(0)
    assert stocks(shop) == (20, 19)


def test_an_exchange_obeys_its_box_and_offers_only_fitting_methods(visit, shop):
    original = ship(shop)
    page = visit(original)
    modal = quote_even(page)
    methods = shop.operator.call("get_settings")["shipping_methods"]
    serving = [m for m in methods if m.get("pickup") or "DE" in m["countries"]]
    assert len(serving) < len(methods)
    names = [*[each["name"] for each in serving], "Handed over now"]
    expect(modal.get_by_role("option")).to_have_text(names)

    modal.get_by_label("Restock").uncheck()
    confirm(modal, "Create free order")

    shown_exchange(page, shop, original)
    assert stocks(shop) == (18, 19)


def test_refunding_an_original_offers_to_cancel_its_exchange(visit, shop):
    original = ship(shop)
    free = exchange_by_api(shop, original, units=1)
    page = visit(original)
    refund = open_refund_dialog(page, original)
    refund.get_by_role("button", name="Select everything").click()
    confirm(refund, "Refund")

    offer = dialog(page, f"Cancel order {free['number']}")
    expect(offer).to_contain_text("both goods and a refund")
    check_accessibility(page)
    confirm(offer, "Cancel order")

    expect(related(page)).to_contain_text("(cancelled or returned)")
    expect(page.get_by_text("both goods and a refund")).to_have_count(0)
    assert stocks(shop) == (20, 20)


def test_cancelling_an_exchange_offers_to_refund_its_original(visit, shop):
    original = ship(shop)
    free = exchange_by_api(shop, original)
    page = visit(free)
    expect(related(page)).to_contain_text(f"order {original['number']}")
    click_action(page, "Cancel order")
    modal = dialog(page, "Cancel order")
    expect(modal).to_contain_text(f"free exchange for order {original['number']}")
    confirm(modal, "Cancel order")
    offer = dialog(page, f"Refund order {original['number']}")
    expect(offer.get_by_label("Red cap")).to_have_value("2")
    confirm(offer, "Cancel")

    page.goto("/operator#orders")
    page.locator("summary", has_text="unsettled exchange").click()
    link = page.get_by_role("link", name=f"Order {free['number']}", exact=True)
    expect(link).to_be_visible()
    link.click()
    expect(related(page)).to_contain_text(f"order {original['number']}")
    check_accessibility(page)
    page.get_by_role("button", name=f"Refund order {original['number']}").click()
    confirm(offer, "Refund")

    expect(page.get_by_text("Unsettled exchange")).to_have_count(0)
    assert [each["amount"] for each in fetch_order(shop, original)["refunds"]] == [3600]


def order_row(page, order):
    link = page.locator(f'a[href="#orders/{order["id"]}"]')
    return page.get_by_role("row").filter(has=link)


@pytest.fixture
def withdraw(shop, holds):
    """Provide a function that sends a statement, which is resolved after the test.

    The test's parameter ``holds`` is the setting ``withdrawal_holds``. Without it, a
    withdrawal is only a warning.
    """
    call, sent = shop.operator.call, []
    version = call("get_settings")["version"]
    settings = {"withdrawal": True, "withdrawal_holds": holds}
    call("change_settings", {"expected_version": version, **settings})

    def send(order, held):
        """Withdraw from ``order``, and wait until the order ``held`` has the hold."""
        statement = {
            "email": order["contact"]["email"],
            "contract": str(order["number"]),
        }
        sent.append(call("withdraw", {"name": "A", **statement}))
        eventually(lambda: fetch_order(shop, held)["shipping_holds"], "it has a hold")
        return sent[-1]

    yield send
    for each in sent:
        call("resolve_withdrawal", {"withdrawal": each["id"]})


@pytest.mark.parametrize("holds", [False], ids=["warned"])
def test_a_withdrawal_of_the_original_warns_before_its_exchange_ships(
    visit, shop, withdraw, request
):
    call, original = shop.operator.call, ship(shop)
    first = exchange_by_api(shop, original)
    call("mark_order", {"order": first["id"], "delivery": "shipped"})
    free = exchange_by_api(shop, first, "BLUE", "RED")
    withdrawal = withdraw(original, free)
    page = visit(free)
    expect(card(page, "Withdrawal")).to_be_visible()

    click_action(page, "Mark as shipped")

    warning = f"an open withdrawal for order {free['number']}."
    expect(page.get_by_role("dialog").get_by_text(warning)).to_be_visible()

    # Newer statements push this one off the first page of the list.
    eventually(lambda: time.time() > withdrawal["received_at"] + 1, "the next second")
    junk = {"name": "B", "email": "junk@example.org", "contract": "none"}
    ids = [call("withdraw", junk)["id"] for _ in range(WITHDRAWALS_PER_PAGE_MAX)]
    request.addfinalizer(partial(call, "discard_withdrawals", {"withdrawals": ids}))
    page.keyboard.press("Escape")
    call("mark_order", {"order": free["id"], "delivery": "packed"})
    page.goto("/operator#orders?show=packed")
    row = order_row(page, free)
    expect(row).to_contain_text("Withdrawal")
    row.get_by_role("checkbox").check()
    for action in "Download addresses", "Mark as shipped":
        page.get_by_role("button", name=action).click()
        if action == "Download addresses":
            left_out = f"Withdrawal: order {free['number']}."
            expect(page.get_by_text(left_out)).to_be_visible()
            page.get_by_label("Include orders with warnings").check()
        expect(page.get_by_text(warning)).to_be_visible()
        expect(page.get_by_text("is not matched to an order")).to_be_visible()
        page.keyboard.press("Escape")
        expect(page.get_by_role("dialog")).to_have_count(0)
    in_more_menu(page, "Upload tracking numbers").click()
    choose_files(page, {"labels.csv": f"Order,Tracking\n{free['number']},A1".encode()})
    page.get_by_label("Include orders with warnings").check()
    expect(page.get_by_text(warning)).to_be_visible()


@pytest.mark.parametrize("holds", [True, False], ids=["held", "warned"])
def test_a_withdrawal_that_arrives_after_the_preview_stops_the_upload(
    visit, shop, withdraw, holds
):
    original = ship(shop)
    free = exchange_by_api(shop, original)
    page = visit(free)
    page.goto("/operator#tracking")
    labels = {"labels.csv": f"Order,Tracking\n{free['number']},B2".encode()}
    choose_files(page, labels)
    button = page.get_by_role("button", name="Ship 1 order")
    expect(button).to_be_visible()

    withdraw(original, free)
    button.click()

    summary = "0 orders shipped." if holds else "1 order with a warning skipped"
    expect(page.get_by_text(summary)).to_be_visible()
    expect(page.get_by_role("row", name="Row 2")).to_contain_text("has withdrawn")
    assert fetch_order(shop, free)["delivery"] == "open"
    choose_files(page, labels)
    if holds:
        expect(page.get_by_text("nothing to ship")).to_be_visible()
    else:
        page.get_by_label("Include orders with warnings").check()
        button.click()
        expect(page.get_by_text("1 order shipped.")).to_be_visible()


@pytest.mark.parametrize("holds", [True, False], ids=["held", "warned"])
def test_a_withdrawal_that_the_list_does_not_show_yet_stops_packing(
    visit, shop, withdraw, holds
):
    original = ship(shop)
    free = exchange_by_api(shop, original)
    page = visit(free)
    page.evaluate("() => { window.setInterval = () => 0; }")  # No poll may help.
    page.goto("/operator#orders")
    row = order_row(page, free)
    row.get_by_role("checkbox").check()
    withdraw(original, free)
    pack = page.get_by_role("button", name="Mark as packed")

    pack.click()

    expect(page.get_by_text("is now marked “Withdrawal”")).to_be_visible()
    if holds:
        expect(row).to_have_count(0)
        page.get_by_role("link", name="On hold").click()
        row.get_by_role("checkbox").check()
    expect(row).to_contain_text("Withdrawal")
    assert fetch_order(shop, free)["delivery"] == "open"
    pack.click()
    confirm(dialog(page, "Pack 1 order"), "Mark as packed")
    assert fetch_order(shop, free)["delivery"] == "packed"
    page.get_by_role("button", name="Undo").click()
    expect(row).to_be_visible()


def test_a_withdrawal_that_is_not_a_hold_yet_warns_before_shipping(visit, shop):
    """The job that marks orders may not have run yet."""
    free = exchange_by_api(shop, ship(shop))
    shop.operator.call("mark_order", {"order": free["id"], "delivery": "packed"})
    page = visit(free)
    page.goto("/operator#orders?show=packed")
    order_row(page, free).get_by_role("checkbox").check()
    listed = {"withdrawals": [{"order": free["id"]}], "next": None}
    page.route(re.compile(r"/withdrawals\?"), lambda route: route.fulfill(json=listed))

    page.get_by_role("button", name="Mark as shipped").click()

    warning = f"There is an open withdrawal for order {free['number']}."
    expect(page.get_by_role("dialog")).to_contain_text(warning)


def test_bulk_shipping_while_a_shard_does_not_list_its_withdrawals(visit, shop):
    free = exchange_by_api(shop, ship(shop))
    shop.operator.call("mark_order", {"order": free["id"], "delivery": "packed"})
    page = visit(free)
    page.goto("/operator#orders?show=packed")
    checkbox = page.get_by_label(f"Select order {free['number']}", exact=True)
    button = page.get_by_role("button", name="Mark as shipped")
    incomplete = {"withdrawals": [], "next": None, "missing_shards": ["shard-1"]}
    url, held = re.compile(r"/withdrawals\?"), []

    # No dialog opens for an order that was deselected during the wait.
    page.route(url, lambda route: held.append(route))
    checkbox.check()
    button.click()
    checkbox.uncheck()
    page.route(url, lambda route: route.fulfill(json=incomplete))
    for route in held:
        route.fulfill(json=incomplete)
    expect(page.locator(".orders-bar [aria-busy]")).to_have_count(0)
    expect(page.get_by_role("dialog")).to_have_count(0)

    checkbox.check()
    button.click()
    expect(page.get_by_text("Some withdrawals could not be checked")).to_be_visible()


def test_the_box_for_restocking_says_that_it_covers_all_units(visit, shop):
    original = ship(shop)
    refund = open_refund_dialog(visit(original), original)

    refund.get_by_label("Red cap").fill("2")
    expect(refund).to_contain_text("To restock only some")
    refund.get_by_label("Red cap").fill("1")
    expect(refund).not_to_contain_text("To restock only some")


def visit_as_customer(browsers, smtp, order):
    """Open the private link in the mail about an order."""
    mail = mail_with(smtp, order["contact"]["email"], f"{order['id']}?key=")
    page = browsers.page()
    page.goto(re.search(r"/#/orders/[\w-]+\?key=[\w-]+", mail)[0])
    return page


def test_the_customers_pages_name_the_other_order_of_an_exchange(browsers, shop, smtp):
    original = ship(shop)
    free = exchange_by_api(shop, original)

    for order, text in (
        (original, f"Order {free['number']} is an exchange for items of this order."),
        (free, f"This is an exchange for items of order {original['number']}."),
    ):
        page = visit_as_customer(browsers, smtp, order)
        expect(page.get_by_text(text)).to_be_visible()
        check_accessibility(page)


def test_the_customers_page_of_an_addition_names_the_first_order(browsers, shop, smtp):
    first = place(shop)
    addition = copy_order(shop, first, ships_with=first["id"])

    page = visit_as_customer(browsers, smtp, addition)

    expect(page.get_by_text(f"an addition to order {first['number']}.")).to_be_visible()


def test_staff_can_leave_an_exchange_as_it_is(visit, shop):
    original = ship(shop)
    free = exchange_by_api(shop, original)
    shop.operator.call("cancel_order", {"order": original["id"], "returned": True})
    page = visit(free, ["orders"])
    badge = page.locator("#beside").get_by_text("Unsettled exchange")
    expect(badge).to_be_visible()
    expect(card(page, "History")).to_contain_text("Unsettled exchange")
    row = f'\n"{free["number"]}",'
    assert row not in page.request.get(ADDRESSES).text()
    expect(page.locator(".slip-stamp")).to_have_text("Refunded: do not ship")
    pack = page.get_by_role("button", name="Mark as packed")
    expect(pack).not_to_have_class(re.compile("primary"))

    page.get_by_role("button", name="Leave as it is").click()
    modal = dialog(page, "Leave this exchange")
    modal.get_by_label("Reason").fill("Goodwill")
    confirm(modal, "Remove the warning")

    expect(card(page, "Staff notes")).to_contain_text("Goodwill")
    expect(badge).to_have_count(0)
    assert row in page.request.get(ADDRESSES).text()


def test_a_text_is_corrected_and_then_exchanged(visit, shop, smtp):
    field = {"label": "Engraving", "required": True}
    shop.put_item("RING", "Gold ring", 9000, 5)
    shop.operator.call("change_item", {"item": "RING", "text_field": field})
    line = {"item": "RING", "quantity": 1, "texts": [{"text": "1905", "quantity": 1}]}
    order = copy_order(shop, place(shop), lines=[line])
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    page = visit(order)
    page.get_by_role("button", name="Correct text").click()
    modal = dialog(page, "Correct the text")
    modal.get_by_label("Engraving").fill("1590")
    check_accessibility(page)
    confirm(modal, "Save")
    expect(card(page, "History")).to_contain_text("Personal text corrected")
    assert "1590" in mail_with(smtp, order["contact"]["email"], "they are correct")

    shop.operator.call("ship_order", {"order": order["id"]})
    page.reload()
    click_action(page, "Exchange")
    modal = dialog(page, "Exchange items")
    card(modal, "The customer returns").get_by_label("Gold ring").fill("1")
    modal.get_by_role("combobox").click()
    page.keyboard.type("RING\n")
    expect(modal.get_by_label("Engraving")).to_have_value("")
    modal.get_by_role("button", name="Continue").click()
    expect(modal).to_contain_text("Enter a text for each")
    modal.get_by_role("button", name="Use the returned text").click()
    expect(modal.get_by_label("Engraving")).to_have_value("1590")
    modal.get_by_label("Engraving").fill("1950")
    check_accessibility(page)
    confirm(modal, "Continue")
    modal = dialog(page, "even exchange")
    expect(modal.get_by_label("Restock")).not_to_be_checked()
    confirm(modal, "Create free order")

    expect(related(page)).to_contain_text("Exchange for")
    expect(card(page, "1 item")).to_contain_text("1950")
    assert stored(shop, "RING")["stock"] == 3


def test_an_unpaid_delivery_explains_an_uneven_exchange_in_advance(visit, shop):
    order = copy_order(shop, place(shop), payment_method="on_delivery")
    page = visit(order)
    expect(card(page, "Payment")).to_contain_text("Edit order")
    shop.operator.call("ship_order", {"order": order["id"]})
    page.reload()

    confirm(pick(page, "Felt hat"), "Continue")

    modal = dialog(page, "not paid yet")
    expect(modal).to_contain_text("Copy to new order")
    confirm(modal, "Close")
    expect(quote_even(page)).to_contain_text("were sold for €18.00")


def test_a_copy_offers_to_leave_out_refunded_units(visit, shop):
    original = ship(shop)
    refund = {"order": original["id"], "lines": [{"item": "RED", "quantity": 1}]}
    shop.operator.call("refund_order", refund)
    page = visit(original)
    click_action(page, "Copy to new order")
    quantity = page.get_by_label("Quantity", exact=True)
    expect(quantity).to_have_value("2")

    page.get_by_role("button", name="Leave them out").click()

    expect(quantity).to_have_value("1")
    expect(page.get_by_label("Percentage off")).to_have_value("10")
