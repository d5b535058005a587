"""The list of buyers, a buyer's page, and the pages of orders that staff entered."""

import json
import re

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import (
    UNREPLICATED,
    ShopHelper,
    expect_to_fit,
    log_in,
    open_browsers,
    violations,
)
from tests.browser.keyboard import press
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import click_action, open_order, order_row, private_link
from tests.browser.shops import (
    BERLIN,
    EMAIL,
    GERMANY,
    apply_code,
    change_settings,
    fill_address,
    open_guest_checkout,
    set_up,
)
from tests.system.clusters import temporary_cluster

LAMP = [{"item": "LAMP", "quantity": 1}]


@pytest.fixture(scope="module", params=["replicas", "postgresql"])
def shop(request, shop_folders):
    folder = shop_folders.mktemp("buyers") / "cluster"
    groups, options = UNREPLICATED, {}
    if request.param == "postgresql":
        engine = request.getfixturevalue("server").database(folder.parent.name)
        groups, options = {"lb": 1}, {"engine": engine}
    with temporary_cluster(folder, groups, console=True, **options) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            set_up(shop, GERMANY)
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


def sell(shop, name, email, price=6850, **more):
    """Enter an order for a lamp that is paid in cash, and handed over."""
    arguments = {
        "lines": [{"item": "LAMP", "quantity": 1, "price": price}],
        "contact": {"name": name, "email": email},
        "paid": {"by": "cash"},
        "handed_over": True,
        "expected_total": price,
    }
    return shop.operator.call("create_order", arguments | more)


def check_out(shop, user, email):
    with shop.customer(user) as customer:
        customer.call("add_to_cart", LAMP[0])
        choices = {"address": BERLIN, "payment_method": "bank_transfer"}
        return customer.call("checkout", {**choices, "contact": {"email": email}})


def search(page, text):
    page.get_by_label("Search").fill(text)
    press(page.get_by_label("Search"), "Enter")


def region(page, name):
    return page.get_by_role("region", name=name, exact=True)


def test_a_buyer_has_one_row_and_one_page_for_all_her_orders(browsers, shop):
    user, email = shop.create_account("mia"), "mia+shop@example.org"
    unpaid = check_out(shop, user, email.upper())
    sell(shop, "Mia Old", email, 1000)
    newest = sell(shop, "<b>Mia</b> Falk", email, 2550)
    page = open_page(browsers, shop, "people")
    row = page.get_by_role("row").filter(has_text=email)
    expect(row.get_by_role("cell")).to_contain_text(["3", "35.50"])
    assert violations(page) == []

    row.get_by_role("link").click()
    expect(page.get_by_role("heading", level=1)).to_contain_text("Mia")
    expect(page.get_by_role("list", name="Summary")).to_contain_text("35.50")
    expect(region(page, "Orders").get_by_role("link")).to_have_count(3)
    expect(region(page, "Contact")).not_to_contain_text(BERLIN["line1"])
    expect(region(page, "Contact").get_by_role("link", name=user)).to_be_visible()
    assert violations(page) == []
    page.set_viewport_size({"width": 360, "height": 740})
    expect_to_fit(page)

    for order in (unpaid, newest):
        page.get_by_role("link", name=str(order["number"]), exact=True).click()
        page.get_by_role("link", name="View customer").click()
        expect(region(page, "Orders").get_by_role("link")).to_have_count(3)


def field(page, label):
    return page.get_by_label(label, exact=True).locator("visible=true")


def pick(page, text, option):
    page.get_by_role("combobox", name="Find a customer").fill(text)
    page.get_by_role("listbox").get_by_role("option", name=option).click()


def test_the_form_keeps_the_two_addresses_of_a_gift_apart(browsers, shop):
    email, aunt = "gift@example.org", {**BERLIN, "name": "May", "line1": "Seeweg 2"}
    contact = {"email": email, "phone": "0171 555 01 02"}
    sell(shop, None, None, contact=contact, address=aunt, billing_address=BERLIN)
    sell(shop, None, email)
    page = open_page(browsers, shop, f"buyers/{email}")
    expect(page.get_by_role("heading", level=1)).to_have_text(BERLIN["name"])
    expect(region(page, "Contact")).to_contain_text(BERLIN["line1"])

    page.goto("/operator#new-order")
    pick(page, "+491715550102", email)
    for card, address in (("Customer", BERLIN), ("Delivery", aunt)):
        street = field(region(page, card), "Street address")
        expect(street).to_have_value(address["line1"])
    assert violations(page) == []
    page.set_viewport_size({"width": 360, "height": 740})
    expect_to_fit(page)

    user = shop.create_account("quiet")
    check_out(shop, user, "other@example.org")
    pick(page, user, "Account")
    expect(field(page, "Email address")).to_have_value("other@example.org")
    expect(field(page, "Phone number")).to_have_value("")
    expect(field(page, "Street address")).to_have_value(BERLIN["line1"])
    expect(field(page, "Earlier addresses")).to_have_count(0)


def test_a_caller_without_an_email_address_is_found_again(browsers, shop):
    browsers.allow_error("40[04].*account")
    contact, address = {"phone": "030 / 765 43 21"}, {**BERLIN, "name": "Otto Alt"}
    order = sell(shop, None, None, contact=contact, address=address)
    page = open_page(browsers, shop, "people", width=360)
    search(page, "7654321")
    expect(page.get_by_role("link", name="Otto Alt")).to_be_visible()
    assert violations(page) == []
    expect_to_fit(page)
    page.get_by_role("link", name="Otto Alt").click()
    expect(order_row(page, order)).to_be_visible()

    page.goto("/operator#new-order")
    pick(page, "0307654321", "Otto Alt")
    expect(field(page, "Phone number")).to_have_value(contact["phone"])
    expect(field(page, "Street address")).to_have_value(BERLIN["line1"])


def test_an_order_without_an_email_address_is_downloaded_and_erased(browsers, shop):
    page = open_order(browsers, shop, sell(shop, "Erna Alt", None))
    page.get_by_role("button", name="Download data").click()
    with page.expect_download() as download:
        dialog(page, "Download the data").get_by_role("button", name="Download").click()
    [order] = json.loads(download.value.path().read_text())["orders"]
    assert order["contact"] == {"name": "Erna Alt"}

    page.get_by_role("button", name="Erase data").click()
    dialog(page, "Erase the data").get_by_role("button", name="Erase data").click()
    expect(page.locator("#view")).not_to_contain_text("Erna Alt")
    expect(page.get_by_role("button", name="Erase data")).to_have_count(0)


def test_an_unsubscribed_address_is_erased_after_its_orders_are_gone(browsers, shop):
    browsers.allow_error("40[04].*account")  # The text might have been a username.
    email = "gone@example.org"
    shop.operator.call("unsubscribe_customer", {"email": email})
    page = open_page(browsers, shop, "people")
    search(page, email)
    expect(region(page, "Customers")).to_contain_text("No customers match")
    page.get_by_role("link", name="download or erase that data").click()

    page.get_by_role("button", name="Erase data").click()
    modal = dialog(page, "Erase the data")
    modal.get_by_label("Type the email address").fill(email)
    modal.get_by_role("button", name="Erase data").click()

    expect(modal).to_be_hidden()
    expect(page.locator("#view")).to_contain_text("No order or account was erased.")
    assert shop.operator.call("list_unsubscribes")["unsubscribes"] == []


def test_a_request_for_data_covers_guests_orders_and_ticked_accounts(browsers, shop):
    browsers.allow_error("40[049]")
    call, email = shop.operator.call, "nora@example.org"
    own, stranger = shop.create_account("nora"), shop.create_account("stranger")
    call("change_account", {"user": stranger, "email": email})
    page = open_page(browsers, shop, "people", width=360)
    search(page, email)
    expect(page.get_by_role("heading", level=1)).to_have_text(stranger)

    call("change_account", {"user": own, "email": email})
    assigned = shop.create_account("assigned")
    sell(shop, "Somebody", email, user=assigned)
    as_guest, unpaid = sell(shop, "Nora Berg", email), check_out(shop, own, email)
    page.get_by_role("link", name="All orders and data of this address").click()
    page.get_by_role("button", name="Download data").click()
    modal = dialog(page, "Download the data")
    expect(modal.get_by_label(own)).to_be_checked()
    expect(modal.get_by_label(stranger)).not_to_be_checked()
    expect(modal.get_by_label(assigned)).not_to_be_checked()
    with page.expect_download() as download:
        modal.get_by_role("button", name="Download").click()
    data = json.loads(download.value.path().read_text())
    [account] = data["accounts"]
    assert [each["id"] for each in data["orders"]] == [as_guest["id"]]
    assert [each["id"] for each in account["orders"]] == [unpaid["id"]]
    assert account["account"]["user"] == own

    page.get_by_role("button", name="Erase data").click()
    modal = dialog(page, "Erase the data")
    modal.get_by_label("Type the email address").fill(email)
    assert violations(page) == []
    expect_to_fit(page)
    modal.get_by_role("button", name="Erase data").click()
    expect(modal).to_contain_text(f"Still open: order {unpaid['number']}.")
    expect(modal).to_contain_text("Already erased: the personal data in orders placed")
    call("cancel_order", {"order": unpaid["id"]})
    modal.get_by_role("button", name="Erase data").click()

    expect(modal).to_be_hidden()
    report = page.locator("#view .notice")
    expect(report).to_contain_text(
        re.compile(f"Erased: .*{own}.*Not erased: .*{stranger}")
    )
    expect(page.locator("#view")).not_to_contain_text(re.compile("Berg|Lovelace"))
    assert violations(page) == []
    assert call("get_account", {"user": stranger})["email"] == email
    assert call("get_order", {"order": unpaid["id"]})["user"] == "~"


def test_the_list_is_searched_and_continued(browsers, shop):
    browsers.allow_error("404.*account")  # The text might have been a username.
    for number in range(22):
        sell(shop, f"Stall <i>{number}</i>", f"stall{number}@example.org", 100)
    sell(shop, "Somebody Else", "else@example.org")
    page = open_page(browsers, shop, "people", width=360)
    buyers = page.get_by_role("table", name="Buyers")
    expect(buyers).to_contain_text("Somebody Else")
    search(page, "stall")
    expect(buyers).not_to_contain_text("Somebody Else")
    expect(buyers.get_by_role("link")).to_have_count(20)
    expect_to_fit(page)

    page.get_by_role("button", name="Show more").click()
    expect(buyers.get_by_role("link")).to_have_count(22)
    expect(buyers.get_by_role("link").nth(20)).to_be_focused()
    expect(buyers).to_contain_text("Stall <i>0</i>")
    expect(page.get_by_role("button", name="Show more")).to_have_count(0)

    page.get_by_label("Search").fill("")
    expect(buyers).to_contain_text("Somebody Else")


def test_staff_without_the_permission_for_customers_get_no_link(browsers, shop):
    order, packer = sell(shop, "Kim", "kim@example.org"), shop.create_account("packer")
    shop.operator.call("put_staff", {"user": packer, "rights": ["orders"]})
    page = browsers.page()
    log_in(page, packer)
    page.goto(f"/operator#orders/{order['id']}")
    expect(region(page, "Customer")).to_contain_text("kim@example.org")
    expect(page.get_by_role("link", name="View customer")).to_have_count(0)


def test_the_order_search_takes_whole_values_first_and_then_parts(browsers, shop):
    lea = sell(shop, "Lea Roth", "lea@example.org")
    azalea = sell(shop, "Azalea Roth", "azalea@example.org")
    page = open_page(browsers, shop, "orders?show=all&find=lea@example.org")
    expect(order_row(page, lea)).to_contain_text("Handed over")
    expect(order_row(page, azalea)).to_have_count(0)

    page.get_by_label("Search").fill("roth")
    expect(page.locator("tr[data-order]")).to_have_count(2)


def test_the_history_says_how_staff_entered_an_order(browsers, shop):
    first = sell(shop, "Tom", "tom@example.org")
    copy = sell(shop, "Tom", "tom@example.org", 500, copied_from=first["id"])
    page = open_order(browsers, shop, copy)
    history = region(page, "History")
    for text in ("Entered by staff", "operator", "Paid: Cash", "Handed over", "5.00"):
        expect(history).to_contain_text(text)
    expect(region(page, "Payment")).to_have_text("PaymentCash€5.00")
    assert violations(page) == []

    history.get_by_role("link").click()
    expect(page.get_by_role("heading", level=1)).to_have_text(
        f"Order {first['number']}"
    )


def test_a_late_payment_is_moved_to_the_copy(browsers, shop):
    late = check_out(shop, shop.create_account("late"), "late@example.org")
    shop.operator.call("cancel_order", {"order": late["id"]})
    payment = {"order": late["id"], "amount": late["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    number = sell(shop, "Late", "late@example.org", late["total"])["number"]
    page = open_order(browsers, shop, late)
    browsers.allow_error("409")
    page.get_by_role("button", name="Move payment").click()
    modal = dialog(page, "Move the payment")
    for wrong, problem in (
        (99_999, "There is no order"),
        (late["number"], "own number"),
    ):
        modal.get_by_role("textbox").fill(str(wrong))
        press(modal.get_by_role("textbox"), "Enter")
        expect(modal).to_contain_text(problem)
    modal.get_by_role("textbox").fill(str(number))
    press(modal.get_by_role("textbox"), "Enter")
    expect(region(page, "Refunds")).to_contain_text(f"Moved to order {number}")
    expect(page.get_by_role("button", name="Mark as refunded")).to_have_count(0)

    page.goto(private_link(late))
    expect(page.locator("#cancelled")).to_contain_text(f"used for order {number}")
    expect(page.locator("main")).not_to_contain_text(re.compile("refund", re.I))


def test_staff_decide_whether_a_reported_transfer_is_a_second_one(browsers, shop):
    browsers.allow_error("409")
    call = shop.operator.call
    late = check_out(shop, shop.create_account("twice"), "twice@example.org")
    own, total = {"order": late["id"]}, late["total"]
    call("cancel_order", own)
    paid = {"paid": {"by": "transfer"}, "expected_total": total}
    copy = call("create_order", call("get_order_copy", own)["arguments"] | paid)
    bank = call("create_token", {"name": "bank", "rights": ["payments"]})["token"]
    payment = {**own, "amount": total, "reference": "T1"}
    shop.operator.call("confirm_payment", payment, session=bank)

    page = open_order(browsers, shop, late)
    notices = page.locator("#payment-notices")
    expect(notices).to_contain_text("Has the customer paid twice?")
    browsers.allow_error("409")
    page.get_by_role("button", name="Move payment").click()
    press(dialog(page, "Move the payment").get_by_role("textbox"), "Enter")
    expect(region(page, "Refunds")).to_contain_text(f"Moved to order {copy['number']}")
    expect(notices).not_to_contain_text("paid twice")

    click_action(page, "Record another payment")
    modal = dialog(page, "Record another payment")
    modal.get_by_role("textbox").fill("T1")
    press(modal.get_by_role("textbox"), "Enter")
    expect(region(page, "Notifications")).to_contain_text("Payment recorded.")
    (second,) = call("list_unmatched_payments")["payments"]
    assert (second["reference"], second["amount"]) == ("T1", total)

    call("resolve_unmatched_payment", {**own, "reference": "T1"})
    click_action(page, "Record another payment")
    modal.get_by_role("textbox").fill("T1")
    press(modal.get_by_role("textbox"), "Enter")
    expect(modal).to_contain_text("already recorded")


def test_the_next_order_number_only_goes_up(browsers, shop):
    browsers.allow_error("409")
    sell(shop, "Uma", "uma@example.org")
    page = open_page(browsers, shop, "settings?show=checkout")
    page.get_by_role("button", name="Set the next order number").click()
    modal = dialog(page, "Set the next order number")
    modal.get_by_role("textbox").fill("1")
    press(modal.get_by_role("textbox"), "Enter")
    expect(modal).to_contain_text("or a higher number")
    modal.get_by_role("textbox").fill("1001")
    press(modal.get_by_role("textbox"), "Enter")
    expect(modal).to_have_count(0)

    assert sell(shop, "Uma", "uma@example.org")["number"] == 1001


def test_a_code_for_one_use_asks_for_an_address_and_refuses_it_again(browsers, shop):
    browsers.allow_error("40[09]")
    page = open_page(browsers, shop, "discounts")
    page.get_by_role("button", name="Edit WELCOME").click()
    page.get_by_label("Limit to one use per customer").check()
    page.get_by_role("button", name="Save").click()
    expect(page.get_by_role("table")).to_contain_text("Once per customer")
    change_settings(shop, {"ask": [], "payment_methods": [{"id": "bank_transfer"}]})

    try:
        page, user = browsers.page(), shop.create_account()
        log_in(page, user)
        line = {"item": "COURSE", "quantity": 1}
        assert page.request.post("/api/v1/cart/items", data=line).ok
        page.goto("/#/checkout")
        fill_address(page, BERLIN)
        apply_code(page, "WELCOME")
        expect(page.locator(".applied-code")).to_be_visible()
        page.locator("#confirm").click()
        expect(page.locator(".contact-fields")).to_contain_text("to use this code")
        page.get_by_label("Email address").fill(EMAIL)
        page.locator("#confirm").click()
        expect(page.locator(".receipt")).to_contain_text("WELCOME")

        page = open_guest_checkout(browsers.page(), {"COURSE": 1})
        fill_address(page, BERLIN)
        apply_code(page, "WELCOME")
        expect(page.locator(".applied-code")).to_be_visible()
        page.locator("#confirm").click()
        expect(page.locator("form.discount")).to_contain_text("already used this code")
        expect(page.locator("#changed-title")).to_have_text("The total has changed")
    finally:
        change_settings(shop, GERMANY)
