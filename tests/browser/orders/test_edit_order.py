"""Swapping and adding items on an order's page, and sending its confirmation again."""

import re

import pytest
from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import (
    UNREPLICATED,
    ShopHelper,
    expect_to_fit,
    log_in,
    open_browsers,
)
from tests.browser.german_shop import card, confirm, open_refund_dialog
from tests.browser.operator_page import choose_files, dialog, open_page, stored
from tests.browser.order_pages import (
    click_action,
    download,
    fetch_order,
    order_row,
    private_link,
)
from tests.browser.shops import BERLIN, GERMANY, set_up
from tests.browser.storefront.steps import mail_with
from tests.fake_stripe.server import LIVE_KEY, FakeStripe
from tests.shop.notifications.smtp_server import SmtpServer
from tests.system.clusters import temporary_cluster
from tests.system.conditions import eventually

PHONE = 390
SHIRTS = {"S": (2000, 0), "M": (2000, 20), "L": (2000, 7), "XL": (2400, 3)}
"""The price and the stock of each size."""


@pytest.fixture(scope="module")
def smtp():
    server = SmtpServer()
    yield server
    server.stop()


@pytest.fixture(scope="module")
def stripe():
    with FakeStripe() as stripe:
        stripe.secret_key = LIVE_KEY
        yield stripe


@pytest.fixture(scope="module")
def shop(shop_folders, smtp, stripe):
    extra = (
        f"[shop]\nurl = https://shop.test\n{stripe.ini}\n"
        f"[mail]\nserver = 127.0.0.1\nport = {smtp.port}\ntls = none\n"
        "from = shop@example.org\n"
    )
    folder = shop_folders.mktemp("edit-order") / "cluster"
    with temporary_cluster(folder, UNREPLICATED, console=True, extra=extra) as cluster:
        cluster.start_all()
        with cluster.operator() as operator:
            shop = ShopHelper(cluster, operator)
            methods = [*GERMANY["payment_methods"], {"id": "stripe"}]
            set_up(shop, {**GERMANY, "payment_methods": methods})
            yield shop


@pytest.fixture
def browsers(chromium, shop):
    for size, (price, stock) in SHIRTS.items():
        details = {"group": "Shirt", "options": {"Size": size}}
        shop.put_item(f"SHIRT-{size}", "Shirt", price, stock, **details)
    for metal in "Gold", "Silver":
        details = {"group": "Ring", "options": {"Metal": metal}}
        field = {"label": "Engraving", "max_length": 20}
        shop.put_item(f"RING-{metal}", "Ring", 9000, text_field=field, **details)
    search = {"text": "Ring Silver"}
    eventually(lambda: shop.operator.call("find_items", search)["items"], "it is found")
    with open_browsers(chromium, shop.cluster) as browsers:
        yield browsers


@pytest.fixture
def visit(browsers, shop):
    def visit(order, width=PHONE):
        return open_page(browsers, shop, f"orders/{order['id']}", width)

    return visit


def line(item, quantity=1, **fields):
    return {"item": item, "quantity": quantity, **fields}


def place(shop, *lines, is_paid=True, **arguments):
    """Enter an order that is paid by bank transfer. By default, it is for one M."""
    arguments = {
        "lines": list(lines) or [line("SHIRT-M")],
        "contact": {"email": f"{shop.unique_name('buyer')}@example.org"},
        "address": BERLIN,
        "payment_method": "bank_transfer",
        **arguments,
    }
    order = shop.operator.call("create_order", arguments)
    return pay(shop, order) if is_paid else order


def pay(shop, order):
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    return shop.operator.call("confirm_payment", payment)


def add_to(shop, original, is_paid=True):
    link = {"copied_from": original["id"], "ships_with": original["id"]}
    return place(shop, line("LAMP"), is_paid=is_paid, shipping_price=0, **link)


def buy_by_card(shop, stripe):
    """Buy one M as a customer, with a tenth off."""
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", line("SHIRT-M"))
        choices = {
            "contact": {"email": f"{shop.unique_name('buyer')}@example.org"},
            "address": BERLIN,
            "payment_method": "stripe",
            "discount_code": "WELCOME",
            "expected_total": 2390,
        }
        order = customer.call("checkout", choices)
        link = {"order": order["id"], "access_key": order["access_key"]}
        stripe.account.pay(customer.call("start_payment", link)["url"])
        return {**customer.call("check_payment", link), **link}


def units(shop, order):
    return {
        each["item"]: each["quantity"] for each in fetch_order(shop, order)["lines"]
    }


def open_wishes(page):
    page.get_by_role("button", name="Edit order").click()
    return dialog(page, "Edit order")


def wish(page, label):
    open_wishes(page).get_by_role("button", name=re.compile(f"^{label}")).click()


def start_swap(page):
    wish(page, "Swap an item")
    return dialog(page, "Swap items")


def choose(modal, name):
    modal.get_by_role("radio", name=name).check()


def search_for(modal, name):
    modal.get_by_role("combobox", name="product").fill(name)
    modal.get_by_role("option", name=name).click()


def submit(modal, label="Swap"):
    """Submit a dialog that stays open, and return the place of its error."""
    modal.get_by_role("button", name=label, exact=True).click()
    return modal.locator(".notice.bad")


# --- Swaps -------------------------------------------------------------------------


def test_m_becomes_l_in_five_taps_on_a_phone(browsers, shop, stripe, smtp):
    order = buy_by_card(shop, stripe)
    page = open_page(browsers, shop, "orders", PHONE)

    order_row(page, order).get_by_role("link").click()
    page.get_by_role("button", name="Edit order").click()
    check_accessibility(page)
    page.get_by_role("button", name=re.compile("^Swap an item")).click()
    page.get_by_role("radio", name="Shirt (L)").click()
    check_accessibility(page)
    expect_to_fit(page)
    confirm(dialog(page, "Swap items"), "Swap")

    expect(card(page, "1 item")).to_contain_text("SHIRT-L")
    expect(page.locator(".slip")).to_contain_text("SHIRT-L")
    expect(card(page, "History")).to_contain_text(re.compile(r"\(L\).* instead of"))
    swapped = fetch_order(shop, order)
    assert (swapped["total"], swapped["payment"]["amount"]) == (2390, 2390)
    assert "refunds" not in swapped
    assert [stored(shop, f"SHIRT-{size}")["stock"] for size in "ML"] == [20, 6]
    assert "(L)" in mail_with(smtp, order["contact"]["email"], "instead of")


def test_the_customer_sees_the_swap_and_a_new_invoice(browsers, visit, shop, stripe):
    order = buy_by_card(shop, stripe)
    modal = start_swap(visit(order))
    choose(modal, "Shirt (L)")
    modal.get_by_label("Message to the customer").fill("As <b>agreed</b>.")
    confirm(modal, "Swap")

    page = browsers.page(width=PHONE)
    page.goto(private_link(order))
    expect(page.locator(".receipt")).to_contain_text("(L)")
    expect(page.locator(".receipt")).not_to_contain_text("(M)")
    entry = page.get_by_role("listitem").filter(has_text="Items swapped")
    expect(entry).to_contain_text(re.compile(r"\(L\).* instead of .*\(M\)"))
    expect(entry).to_contain_text("As <b>agreed</b>.")
    documents = page.locator(".document-row")
    expect(documents).to_have_count(3)
    expect(documents.first).to_contain_text("Replaced")
    expect(documents.filter(has_text="Replaced")).to_have_count(1)
    documents.last.get_by_role("link").click()
    expect(page.locator(".invoice-lines").last).to_contain_text("(L)")


def test_the_other_variants_come_first_with_their_stock(visit, shop):
    modal = start_swap(visit(place(shop)))

    expect(modal.get_by_role("radiogroup").locator("label")).to_contain_text(
        ["Out of stock", "7 in stock", "3 in stock"]
    )
    expect(modal.get_by_role("radio")).to_have_count(3)
    submit(modal)
    expect(modal).to_contain_text("Choose the item that the customer gets instead.")


def test_some_units_of_two_lines_are_swapped_together(visit, shop):
    order = place(shop, line("SHIRT-M", 3), line("RING-Gold"), line("LAMP"))
    modal = start_swap(visit(order))
    modal.get_by_text("3 \u00d7 Shirt").click()
    choose(modal, "Shirt (L)")
    modal.get_by_label("Units to swap").first.fill("2")
    modal.get_by_text("1 \u00d7 Ring").click()
    choose(modal, "Ring (Silver)")
    modal.get_by_text("1 \u00d7 Desk lamp").click()
    expect(modal).to_contain_text("This product has no other variants.")
    confirm(modal, "Swap")

    expected = {"SHIRT-M": 1, "SHIRT-L": 2, "RING-Silver": 1, "LAMP": 1}
    assert units(shop, order) == expected


def test_a_choice_can_be_taken_back(visit, shop):
    modal = start_swap(visit(place(shop, line("SHIRT-M"), line("LAMP"))))
    modal.get_by_text("Shirt (M)").click()
    choose(modal, "Shirt (L)")
    modal.get_by_role("button", name="Do not swap this item").click()

    submit(modal)
    expect(modal).to_contain_text("Choose the item that the customer gets instead.")


def test_an_engraving_moves_with_its_units(visit, shop):
    texts = [{"text": "For Kim", "quantity": 2}]
    order = place(shop, line("RING-Gold", 2, texts=texts))
    modal = start_swap(visit(order))
    choose(modal, "Ring (Silver)")
    expect(modal.get_by_label("Engraving")).to_have_value("For Kim")
    modal.get_by_label("Units to swap").fill("1")
    confirm(modal, "Swap")

    lines = fetch_order(shop, order)["lines"]
    assert [each["texts"] for each in lines] == [[{**texts[0], "quantity": 1}]] * 2


@pytest.mark.parametrize(
    ("name", "advice"),
    [
        ("Shirt (S)", "is out of stock. Choose another item"),
        ("A history of light", "is taxed differently.*cancel the order, and change"),
    ],
)
def test_a_refusal_says_what_to_do_instead(browsers, visit, shop, name, advice):
    browsers.allow_error("409")
    order = place(shop)
    modal = start_swap(visit(order))
    if name.startswith("Shirt"):
        choose(modal, name)
    else:
        search_for(modal, name)
    expect(submit(modal)).to_contain_text(re.compile(f"{re.escape(name)}.*{advice}"))

    choose(modal, "Shirt (L)")
    expect(modal.locator(".notice.bad")).to_have_count(0)
    confirm(modal, "Swap")
    assert units(shop, order) == {"SHIRT-L": 1}


def test_another_price_needs_a_confirmation_for_that_item(browsers, visit, shop):
    browsers.allow_error("409")
    order = place(shop)
    page = visit(order)
    modal = start_swap(page)
    anyway = modal.get_by_label("at the price that was paid")
    choose(modal, "Shirt (XL)")
    submit(modal)
    expect(modal).to_contain_text(re.compile("costs €24.00 today, and .* €20.00"))
    check_accessibility(page)
    anyway.check()
    search_for(modal, "Desk lamp")
    submit(modal)
    expect(modal).to_contain_text("costs €68.50 today")
    assert units(shop, order) == {"SHIRT-M": 1}

    anyway.check()
    confirm(modal, "Swap")
    assert units(shop, order) == {"LAMP": 1}
    assert fetch_order(shop, order)["total"] == order["total"]


def test_another_price_is_shown_as_soon_as_its_item_is_chosen(visit, shop):
    modal = start_swap(visit(place(shop)))
    choose(modal, "Shirt (XL)")
    expect(modal).to_contain_text("costs €24.00 today")

    choose(modal, "Shirt (L)")
    expect(modal).not_to_contain_text("costs")


def test_every_price_that_differs_is_named(browsers, visit, shop):
    browsers.allow_error("409")
    shop.put_item("RING-Silver", "Ring", 7000)
    modal = start_swap(visit(place(shop, line("SHIRT-M"), line("RING-Gold"))))
    for product, variant in ("Shirt", "Shirt (XL)"), ("Ring", "Ring (Silver)"):
        modal.locator("summary", has_text=product).click()
        choose(modal, variant)
    both = re.compile("costs €24.00 today.* costs €70.00 today")
    expect(modal).to_contain_text(both)

    submit(modal)

    expect(modal).to_contain_text("Nothing is swapped yet")
    expect(modal).to_contain_text(both)


def test_a_swap_to_a_preorder_warns_of_paying_later_through_stripe(visit, shop):
    shop.put_item("VASE", "Vase", 2000, preorder_date="2099-03-01")
    search = {"text": "Vase"}
    eventually(lambda: shop.operator.call("find_items", search)["items"], "it is found")
    modal = start_swap(visit(place(shop, is_paid=False, payment_method="stripe")))

    search_for(modal, "Vase")

    expect(modal).to_contain_text("Klarna and Afterpay do not allow")


def test_an_unpaid_order_has_no_price_that_was_paid(visit, shop):
    page = visit(place(shop, is_paid=False))
    wishes = open_wishes(page)
    expect(wishes).not_to_contain_text("was paid")
    wishes.get_by_role("button", name="at another price").click()
    modal = dialog(page, "Swap items")
    choose(modal, "Shirt (XL)")
    expect(modal.get_by_label("Swap anyway, at the price in the order")).to_be_visible()


def test_refund_and_add_needs_a_valid_number_of_units(visit, shop):
    modal = start_swap(visit(place(shop, line("SHIRT-M", 2))))
    choose(modal, "Shirt (XL)")
    modal.get_by_label("Units to swap").fill("")
    modal.get_by_role("button", name="Refund and add").click()
    expect(modal).to_contain_text("Enter 1 or more.")


def test_refund_and_add_says_that_it_drops_the_discount_code(visit, shop):
    page = visit(place(shop, line("SHIRT-M", 2), discount_code="WELCOME"))
    modal = start_swap(page)
    choose(modal, "Shirt (XL)")
    modal.get_by_label("Units to swap").fill("1")
    expect(modal).to_contain_text(re.compile("WELCOME.* is not carried over"))
    modal.get_by_role("button", name="Refund and add").click()
    confirm(dialog(page, "Refund order"), "Refund")

    expect(page.get_by_role("button", name="Create order · €24.00")).to_be_visible()
    expect(
        page.get_by_text(re.compile("WELCOME.* is not carried over"))
    ).to_be_visible()


def test_the_new_price_is_charged_by_a_refund_and_an_addition(visit, shop):
    order = place(shop, line("SHIRT-M", 2))
    page = visit(order)
    modal = start_swap(page)
    choose(modal, "Shirt (XL)")
    modal.get_by_label("Units to swap").fill("1")
    modal.get_by_role("button", name="Refund and add").click()
    confirm(dialog(page, "Refund order"), "Refund")
    page.get_by_role("button", name="Create order · €24.00").click()

    expect(page.get_by_text("Addition to")).to_be_visible()
    refunded = fetch_order(shop, order)
    assert [refund["amount"] for refund in refunded["refunds"]] == [2000]
    assert units(shop, refunded["copies"][0]) == {"SHIRT-XL": 1}


def test_a_packer_is_told_whom_to_ask(browsers, shop):
    browsers.allow_error("409")
    order, user = place(shop), shop.create_account("packer")
    shop.operator.call("put_staff", {"user": user, "rights": ["orders"]})
    page = browsers.page(width=PHONE)
    log_in(page, user)
    page.goto(f"/operator#orders/{order['id']}")
    modal = start_swap(page)
    choose(modal, "Shirt (XL)")
    submit(modal)
    expect(modal).to_contain_text("Ask someone with the Payments permission")

    choose(modal, "Shirt (L)")
    confirm(modal, "Swap")
    assert units(shop, order) == {"SHIRT-L": 1}


def test_a_swap_whose_answer_is_lost_happens_once(browsers, visit, shop):
    browsers.allow_error("ERR_FAILED")
    order = place(shop, line("SHIRT-M", 2))
    page = visit(order)

    def lose(route):
        assert route.fetch().ok
        route.abort()

    page.route("**/swaps", lose, times=1)
    modal = start_swap(page)
    choose(modal, "Shirt (L)")
    modal.get_by_label("Units to swap").fill("1")
    expect(submit(modal)).to_contain_text("may have been saved")
    confirm(modal, "Swap")

    assert units(shop, order) == {"SHIRT-M": 1, "SHIRT-L": 1}


def test_a_colleague_does_not_ship_the_old_item(visit, shop):
    order = place(shop)
    page = visit(order)
    click_action(page, "Mark as shipped")
    modal = dialog(page, "Ship order")
    expect(modal).to_be_visible()
    swap = {"order": order["id"], "swaps": [line("SHIRT-M", to="SHIRT-L")]}
    shop.operator.call("swap_items", swap)

    expect(submit(modal, "Mark as shipped")).to_contain_text("has other items now")


# --- Removing items ----------------------------------------------------------------


def test_removing_an_item_is_a_refund_that_ends_swapping(visit, shop):
    page = visit(place(shop, line("SHIRT-M", 2)))
    wish(page, "Remove an item")
    refund = dialog(page, "Refund order")
    refund.get_by_label("Shirt").fill("1")
    confirm(refund, "Refund")

    wishes = open_wishes(page)
    expect(wishes).to_contain_text("has a refund")
    expect(wishes.get_by_role("button", name=re.compile("^Swap"))).to_have_count(0)


def test_an_unpaid_order_is_cancelled_and_copied(visit, shop):
    order = place(shop, is_paid=False)
    page = visit(order)
    wish(page, "Remove an item, or change the total")
    confirm(dialog(page, "Cancel order"), "Cancel order")

    text = f"This order replaces the cancelled order {order['number']}"
    expect(page.get_by_text(text)).to_be_visible()


@pytest.mark.parametrize("method", ["bank_transfer", "on_delivery", "stripe"])
def test_a_copy_keeps_the_payment_method(visit, shop, method):
    page = visit(place(shop, is_paid=False, payment_method=method))
    wish(page, "Remove an item, or change the total")
    confirm(dialog(page, "Cancel order"), "Cancel order")

    expect(page.get_by_label("Payment method")).to_have_value(method)


def test_the_cancel_dialog_also_cancels_the_ticked_additions(visit, shop):
    order = place(shop)
    ticked, unticked, shipped = additions = [add_to(shop, order) for _ in range(3)]
    page = visit(order)
    click_action(page, "Cancel order")
    modal = dialog(page, "Cancel order")
    box = modal.get_by_label(f"Also cancel the addition, order {ticked['number']}")
    expect(box).to_be_checked()
    modal.get_by_label(f"the addition, order {unticked['number']}").uncheck()
    check_accessibility(page)
    shop.operator.call("mark_order", {"order": shipped["id"], "delivery": "shipped"})

    modal.get_by_role("button", name="Cancel order").click()

    report = dialog(page, "Not every addition was cancelled")
    expect(report.get_by_role("link")).to_have_text([f"Order {shipped['number']}"])
    statuses = [fetch_order(shop, each)["status"] for each in (order, *additions)]
    assert statuses == ["cancelled", "cancelled", "placed", "placed"]


def test_the_replacement_of_an_unpaid_order_adopts_its_addition(visit, shop):
    order = place(shop, is_paid=False)
    addition = add_to(shop, order, is_paid=False)
    page = visit(order)
    wish(page, "Remove an item, or change the total")
    modal = dialog(page, "Cancel order")
    expect(modal.get_by_label("Also cancel the addition")).not_to_be_checked()

    modal.get_by_role("button", name="Cancel order").click()
    page.get_by_role("button", name="Create order · ").click()

    page.get_by_role("link", name=f"order {addition['number']}").first.click()
    expect(page.get_by_text("Added to the order that replaces")).to_be_visible()
    successor = fetch_order(shop, order)["copies"][-1]
    expect(page.get_by_text("Addition to")).to_contain_text(
        f"order {successor['number']}"
    )
    expect(page.get_by_text("Copy of")).to_have_count(0)
    related = visit(order).get_by_role("list", name="Related orders")
    expect(related).to_contain_text(f"Items were added in order {addition['number']}")


def test_the_customers_page_shows_the_additions(browsers, shop, smtp):
    order = place(shop)
    ids = {"copied_from": order["id"], "ships_with": order["id"]}
    own = place(
        shop,
        line("SHIRT-L", 2),
        is_paid=False,
        contact=order["contact"],
        shipping_price=0,
        **ids,
    )
    other = place(shop, line("SHIRT-XL"), **ids)
    mail = mail_with(smtp, order["contact"]["email"], f"{order['id']}?key=")
    page = browsers.page()
    page.set_viewport_size({"width": PHONE, "height": 800})

    page.goto(re.search(r"/#/orders/[\w-]+\?key=[\w-]+", mail)[0])

    rows = page.get_by_role("region", name="Added to this order").get_by_role(
        "listitem"
    )
    expect(rows.first).to_contain_text(re.compile("2 \u00d7 .*L.*€40.00 to pay"))
    expect(rows.last).to_have_text(f"Order {other['number']}")
    check_accessibility(page)
    rows.get_by_role("link", name="View order").click()
    expect(page.get_by_role("heading", level=1)).to_have_text(f"Order {own['number']}")
    expect(rows).to_have_count(0)


def test_the_refund_dialog_names_other_money(visit, shop):
    order = place(shop)
    shop.operator.call("refund_order", {"order": order["id"], "amount": 300})

    refund = open_refund_dialog(visit(order), order)
    expect(refund).to_contain_text("extra amount of €3.00")


# --- Additions ---------------------------------------------------------------------


def enter_addition(page):
    wish(page, "Add an item")
    search_for(page, "Desk lamp")
    return page.get_by_role("button", name="Create order · €68.50")


def test_an_addition_ships_free_and_has_a_day_to_be_paid(visit, shop, stripe):
    order = buy_by_card(shop, stripe)
    page = visit(order)
    create = enter_addition(page)
    expect(page.get_by_label("Payment method")).to_have_value("stripe")
    check_accessibility(page)
    create.click()

    expect(page.get_by_text("Addition to")).to_contain_text(f"order {order['number']}")
    addition = fetch_order(shop, fetch_order(shop, order)["copies"][0])
    assert addition["address"] == order["address"]
    assert addition["pay_by"] - addition["placed_at"] == pytest.approx(86400, abs=5)


def test_an_addition_to_an_addition_belongs_to_the_first_order(visit, shop):
    order = place(shop)
    page = visit(add_to(shop, order))
    enter_addition(page).click()

    expect(page.get_by_text("Addition to")).to_contain_text(f"order {order['number']}")
    assert len(fetch_order(shop, order)["copies"]) == 2


def test_a_late_addition_is_shipped_separately(browsers, visit, shop):
    browsers.allow_error("409")
    order = place(shop)
    page = visit(order)
    create = enter_addition(page)
    shop.operator.call("mark_order", {"order": order["id"], "delivery": "shipped"})
    create.click()
    page.get_by_role("button", name="Ship this order separately").click()
    page.get_by_role("button", name="Create order · €74.40").click()

    expect(card(page, "History")).to_be_visible()
    assert "copies" not in fetch_order(shop, order)


def test_three_orders_ship_with_one_tracking_number(visit, shop):
    order = place(shop)
    first, second = add_to(shop, order), add_to(shop, order)
    page = visit(first)
    expect(page.locator(".slip-stamp")).to_have_text(
        f"Pack with order {order['number']}"
    )
    expect(page.locator(".order-badges .badge:visible")).to_have_text(
        ["Paid", "To pack", f"Pack with order {order['number']}"]
    )
    click_action(page, "Mark as shipped")
    modal = dialog(page, "Ship order")
    modal.get_by_label("Tracking number").fill("DHL-1")
    check_accessibility(page)
    confirm(modal, "Mark as shipped")

    shipped = [fetch_order(shop, each) for each in (order, first, second)]
    assert {(each["delivery"], each["tracking"]) for each in shipped} == {
        ("shipped", "DHL-1")
    }

    click_action(page, "Edit tracking")
    modal = dialog(page, "Tracking for order")
    expect(modal).to_contain_text(f"also applies to order {order['number']}")
    modal.get_by_label("Tracking number").fill("DHL-2")
    confirm(modal, "Save")
    expect(page.locator(".change-what").first).to_have_text("Tracking edited")


def test_the_ship_dialog_names_the_amount_to_collect_for_an_addition(visit, shop):
    order = place(shop)
    link = {"copied_from": order["id"], "ships_with": order["id"]}
    terms = {"payment_method": "on_delivery", "shipping_price": 0}
    addition = place(shop, is_paid=False, **link, **terms)
    page = visit(order)

    click_action(page, "Mark as shipped")

    expect(dialog(page, "Ship order").locator(".notice .title")).to_have_text(
        f"Collect €20.00 for order {addition['number']}"
    )


def test_an_unpaid_addition_is_not_shipped_along(visit, shop):
    order = place(shop)
    addition = add_to(shop, order, is_paid=False)
    page = visit(order)
    click_action(page, "Mark as shipped")
    modal = dialog(page, "Ship order")
    expect(modal).to_contain_text(f"Order {addition['number']} is marked “Unpaid”.")
    confirm(modal, "Mark as shipped")

    assert fetch_order(shop, order)["delivery"] == "shipped"
    assert fetch_order(shop, addition)["status"] == "unpaid"


def test_an_order_with_a_hold_says_that_only_it_is_shipped(visit, shop):
    order = place(shop)
    addition = add_to(shop, order)
    call = shop.operator.call
    version = call("get_settings")["version"]
    call("change_settings", {"expected_version": version, "withdrawal": True})
    email, contract = addition["contact"]["email"], str(addition["number"])
    call("withdraw", {"name": "A", "email": email, "contract": contract})
    eventually(
        lambda: len(fetch_order(shop, addition)["shipping_holds"]) == 2, "it has a hold"
    )
    page = visit(addition)
    click_action(page, "Mark as shipped")

    text = f"Only order {addition['number']} will be marked as shipped, because it has"
    expect(dialog(page, "Ship order")).to_contain_text(text)


def test_a_partner_that_has_changed_is_named_and_can_be_left_out(visit, shop):
    order = place(shop)
    addition = add_to(shop, order)
    page = visit(order)
    click_action(page, "Mark as shipped")
    modal = dialog(page, "Ship order")
    also = modal.get_by_label(f"Also mark order {addition['number']}")
    expect(also).to_be_checked()
    shop.operator.call("cancel_order", {"order": addition["id"]})
    error = submit(modal, "Mark as shipped")
    expect(error).to_contain_text(f"but order {addition['number']} is not")

    also.uncheck()
    confirm(modal, "Mark as shipped")
    changes = [each["what"] for each in fetch_order(shop, order)["changes"]]
    assert changes.count("shipped") == 1


def test_packing_in_the_list_warns_only_if_a_partner_is_left_out(browsers, shop):
    order = place(shop)
    addition = add_to(shop, order)
    page = open_page(browsers, shop, "orders")
    pack = page.get_by_role("button", name="Mark as packed")
    order_row(page, order).get_by_role("checkbox").check()
    order_row(page, addition).get_by_role("checkbox").uncheck()
    pack.click()
    warning = f"Pack order {order['number']} with order {addition['number']}."
    expect(dialog(page, "Pack 1 order")).to_contain_text(warning)
    confirm(dialog(page, "Pack 1 order"), "Cancel")

    order_row(page, addition).get_by_role("checkbox").check()
    pack.click()
    expect(page.get_by_text("2 orders packed.", exact=True)).to_be_visible()


@pytest.mark.parametrize("is_paid", [True, False])
def test_the_address_dialog_says_if_an_order_waits(browsers, shop, is_paid):
    order = place(shop)
    addition = add_to(shop, order, is_paid)
    page = open_page(browsers, shop, "orders")
    order_row(page, order).get_by_role("checkbox").check()
    page.get_by_role("button", name="Download addresses").click()
    modal = dialog(page, "Download addresses")
    file = modal.get_by_role("button", name="Download")
    expect(file).to_be_visible()
    waits = modal.get_by_text("Waits for an order in the same parcel")
    expect(waits).to_have_count(0 if is_paid else 1)

    rows = download(file).read_text("utf-8").splitlines()[1:]
    pair = f"{order['number']}+{addition['number']}"
    assert [pair in row for row in rows] == ([True] if is_paid else [])


def test_an_upload_warns_only_if_it_leaves_out_a_partner(browsers, shop):
    order = place(shop)
    first, second = order["number"], add_to(shop, order)["number"]
    page = open_page(browsers, shop, "tracking")
    warning = page.get_by_text(f"Pack order {first} with order {second}.")
    choose_files(page, {"one.csv": f"Order,Tracking\n{first},A1".encode()})
    expect(warning).to_be_visible()

    choose_files(page, {"both.csv": f"Order,Tracking\n{first}+{second},A1".encode()})
    expect(page.get_by_role("button", name="Ship 2 orders")).to_be_visible()
    expect(warning).to_have_count(0)


# --- Confirmations -----------------------------------------------------------------


def resend(page):
    page.get_by_role("button", name="Resend confirmation").click()
    return dialog(page, "Resend the confirmation")


def test_the_confirmation_is_sent_again(visit, shop, smtp):
    order = place(shop)
    page = visit(order)
    modal = resend(page)
    expect(modal).to_contain_text(order["contact"]["email"])
    confirm(modal, "Send email")

    expect(card(page, "History")).to_contain_text("Confirmation sent again")
    assert "Shirt" in mail_with(smtp, order["contact"]["email"], "confirmation again")


def test_the_sixth_confirmation_is_refused(browsers, visit, shop):
    browsers.allow_error("413")
    order = place(shop)
    for _ in range(5):
        shop.operator.call("resend_confirmation", {"order": order["id"]})

    error = submit(resend(visit(order)), "Send email")
    expect(error).to_contain_text("at most 5 times for one order. Write to")
