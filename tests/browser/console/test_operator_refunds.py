"""Refunds, payments, invoices and the sales overview on the operator's page."""

from pathlib import Path

from playwright.sync_api import Browser, Route, expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import (
    UNREPLICATED,
    Browsers,
    ShopHelper,
    open_browsers,
    violations,
)
from tests.browser.german_shop import (
    SETTINGS,
    both_engines,
    browsers,
    card,
    confirm,
    open_refund_dialog,
    place_order,
    shop,
)
from tests.browser.operator_page import dialog, open_page
from tests.browser.order_pages import (
    click_action,
    fetch_order,
    open_order,
    order_action,
    order_row,
    printed_page_count,
)
from tests.fake_stripe.server import FakeStripe
from tests.system.clusters import temporary_cluster

__all__ = ["browsers", "shop"]


def test_refund_in_parts(browsers: Browsers, shop: ShopHelper) -> None:
    """Two refunds show their amounts first, and are confirmed one by one."""
    order = place_order(shop)
    tea = order["lines"][0]["item"]
    page = open_order(browsers, shop, order)
    expect(card(page, "4 items")).to_contain_text("Discount (TEN)\u2212€7.00")
    expect(card(page, "Customer")).to_contain_text("28195 Bremen")
    expect(card(page, "Shipping")).to_contain_text("Parcel")

    modal = open_refund_dialog(page, order)
    modal.get_by_role("button", name="Refund", exact=True).click()
    expect(modal).to_contain_text("Choose the units or the shipping")
    modal.get_by_label("Tea").fill("4")
    expect(modal).to_contain_text("Enter a number from 0 to 3.")
    modal.get_by_label("Tea").fill("2")
    modal.get_by_label("Extra amount").fill("50,90")
    expect(modal).to_contain_text("At most €50.89 more can be refunded.")
    modal.get_by_label("Extra amount").fill("1,50")
    expect(modal.get_by_role("status")).to_have_text("Refund amount €19.48")
    modal.get_by_label("Message to the customer").fill("Sorry!")
    assert violations(page) == []
    confirm(modal, "Refund")
    expect(card(page, "History")).to_contain_text("Refund due: €19.48")
    expect(page.locator(".slip-quantity")).to_have_text(["1 \u00d7", "1 \u00d7"])
    assert shop.stock(tea) == 19

    modal = open_refund_dialog(page, order)
    modal.get_by_label("Tea").fill("1")
    modal.get_by_label("Shipping (€5.90)").check()
    modal.get_by_label("Restock these items").uncheck()
    confirm(modal, "Refund")
    second = card(page, "Refunds").get_by_role("listitem").nth(1)
    second.get_by_role("button", name="Mark as refunded …").click()
    confirm(dialog(page, "Mark €14.89 as refunded?"), "Mark as refunded")
    refunds = fetch_order(shop, order)["refunds"]
    assert [(each["amount"], each["status"]) for each in refunds] == [
        (1948, "due"),
        (1489, "done"),
    ]
    assert shop.stock(tea) == 19

    click_action(page, "Cancel order …")
    expect(page.get_by_role("dialog")).to_contain_text("the remaining €34.50 back")
    page.goto("/operator#orders?show=pay-back")
    expect(order_row(page, order)).to_contain_text("Refund due")


def test_a_retry_refunds_once(browsers: Browsers, shop: ShopHelper) -> None:
    """After a lost response, the same refund is not made again, and nor is another."""
    browsers.allow_error("ERR_FAILED")

    def lose_response(route: Route) -> None:
        route.fetch()
        route.abort()

    order = place_order(shop)
    page = open_order(browsers, shop, order)
    for is_changed in (False, True):
        page.route("**/refunds", lose_response, times=1)
        modal = open_refund_dialog(page, order)
        modal.get_by_label("Extra amount").fill("2")
        modal.get_by_role("button", name="Refund", exact=True).click()
        expect(modal).to_contain_text("may have been saved anyway")
        if is_changed:
            modal.get_by_label("Extra amount").fill("3")
            modal.get_by_role("button", name="Refund", exact=True).click()
            expect(modal).to_contain_text("has a new refund")
        else:
            confirm(modal, "Refund")

    assert [each["amount"] for each in fetch_order(shop, order)["refunds"]] == [200] * 2


def test_print_documents(browsers: Browsers, shop: ShopHelper) -> None:
    """Each button prints its own document on one sheet, and nothing else."""
    order = place_order(shop)
    page = open_order(browsers, shop, order)
    modal = open_refund_dialog(page, order)
    modal.get_by_role("button", name="Select everything").click()
    expect(modal.get_by_role("status")).to_contain_text("€68.87")
    page.set_viewport_size({"width": 390, "height": 700})
    expect(modal.get_by_role("button", name="Refund", exact=True)).to_be_in_viewport()
    confirm(modal, "Refund")
    expect(order_action(page, "Refund …")).to_have_count(0)
    check_accessibility(page)

    for button, texts in {
        "Print invoice": ("Invoice INV-", "DE123456789", "<b>Pot</b>", "Paid on"),
        "Print credit note": ("Credit note INV-", "Jörg Müller", "€68.87"),
        "Print packing slip": ("Parcel", "REFUNDED: DO NOT SHIP"),
    }.items():
        if button == "Print packing slip":
            click_action(page, button)
        else:
            page.get_by_role("button", name=button).click()
        page.emulate_media(media="print")
        expect(page.locator("body")).to_contain_text(texts[0], use_inner_text=True)
        printed = page.locator("body").inner_text()
        assert [text for text in texts if text not in printed] == []
        assert ("Packing slip" in printed) == (button == "Print packing slip")
        assert "History" not in printed
        assert printed_page_count(page) == 1
        page.emulate_media(media="screen")


def test_extend_the_deadline(browsers: Browsers, shop: ShopHelper) -> None:
    order = place_order(shop, paid=False)
    page = open_order(browsers, shop, order)
    expect(card(page, "Payment")).to_contain_text("Bank transfer")
    expect(order_action(page, "Refund …")).to_have_count(0)
    click_action(page, "Extend deadline …")
    modal = page.get_by_role("dialog")
    modal.get_by_label("Additional days").fill("0")
    modal.get_by_role("button", name="Extend").click()
    expect(modal).to_contain_text("Enter a number from 1 to 365.")
    modal.get_by_label("Additional days").fill("3")
    assert violations(page) == []
    confirm(modal, "Extend")

    expect(card(page, "History")).to_contain_text("Payment deadline extended")
    assert fetch_order(shop, order)["pay_by"] == order["pay_by"] + 3 * 24 * 3600


def test_payment_on_delivery(browsers: Browsers, shop: ShopHelper) -> None:
    """The slip names the amount to collect, and a refund waits for the payment."""
    order = place_order(shop, "on_delivery", paid=False)
    page = open_order(browsers, shop, order)
    expect(page.locator(".slip")).to_contain_text("To pay on delivery: €68.87")
    expect(order_action(page, "Refund …")).to_have_count(0)
    click_action(page, "Mark as paid …")
    page.get_by_label("Reference").fill("cash")
    confirm(page.get_by_role("dialog"), "Mark as paid")

    expect(order_action(page, "Refund …")).to_be_attached()
    expect(page.locator(".slip")).not_to_contain_text("To pay on delivery")


def test_pickup(browsers: Browsers, shop: ShopHelper) -> None:
    """An order that the customer collects is never described as shipped."""
    with shop.customer(shop.create_account()) as customer:
        customer.call(
            "add_to_cart", {"item": shop.put_item("CUP", "Cup"), "quantity": 1}
        )
        choices = {"shipping_method": "shop", "payment_method": "on_delivery"}
        order = customer.call("checkout", {**choices, "contact": {"name": "Robin"}})
    page = open_order(browsers, shop, order)
    expect(page.locator(".slip")).to_contain_text("The customer collects this order")
    expect(card(page, "Customer")).to_contain_text("Robin")
    expect(page.get_by_role("button", name="Copy address")).to_have_count(0)
    click_action(page, "Mark as ready to collect")
    expect(card(page, "History")).to_contain_text("Ready to collect")
    click_action(page, "Mark as collected …")
    confirm(page.get_by_role("dialog"), "Mark as collected")

    expect(card(page, "History")).to_contain_text("Collected")
    assert fetch_order(shop, order)["delivery"] == "shipped"


def test_refund_through_stripe(chromium: Browser, tmp_path: Path) -> None:
    """A card refund needs staff only if it fails, and the page gives the reason."""
    with (
        FakeStripe() as stripe,
        temporary_cluster(
            tmp_path / "cluster",
            UNREPLICATED,
            console=True,
            extra=f"[shop]\nurl = http://localhost\n{stripe.ini}",
        ) as cluster,
    ):
        stripe.shop_url = f"http://127.0.0.1:{cluster.console_port}"
        stripe.account.refund_status = "pending"
        cluster.start_all()
        with cluster.operator() as operator, open_browsers(chromium, cluster) as tabs:
            shop = ShopHelper(cluster, operator)
            settings = {**SETTINGS, "payment_methods": [{"id": "stripe"}]}
            operator.call("change_settings", {"expected_version": 0, **settings})
            operator.call("put_discount", {"code": "TEN", "percent": "10"})
            order = place_order(shop, "stripe", paid=False)
            link = {"order": order["id"], "access_key": order["access_key"]}
            with shop.customer(order["user"]) as customer:
                payment = stripe.account.pay(
                    customer.call("start_payment", link)["url"]
                )
                customer.call("check_payment", link)

            page = open_order(tabs, shop, order)
            modal = open_refund_dialog(page, order)
            modal.get_by_label("Tea").fill("1")
            expect(modal).to_contain_text("€8.99Stripe sends it back")
            confirm(modal, "Refund")
            refunds = card(page, "Refunds")
            expect(refunds).to_contain_text("Stripe re_")
            expect(refunds).to_contain_text("Pending at Stripe")
            expect(refunds.get_by_role("button")).to_have_count(0)

            (sent,) = stripe.account.refunds_of(payment)
            assert sent["amount"] == 899
            stripe.account.fail_refund(sent["id"])
            expect(refunds).to_contain_text("Stripe could not send this refund")
            expect(refunds.get_by_role("button", name="as refunded")).to_be_visible()
            click_action(page, "Cancel order …")
            expect(page.get_by_role("dialog")).to_contain_text("€59.88 back. Stripe")


def test_unmatched_payment(browsers: Browsers, shop: ShopHelper) -> None:
    """A second payment for an order is listed as due until staff mark it."""
    browsers.allow_error("409")
    order = place_order(shop)
    page = open_page(browsers, shop, "orders")
    second = {"amount": 6887, "reference": "<i>transfer 2</i>"}
    path = f"/api/v1/orders/{order['id']}/payment"
    assert page.request.post(path, data=second).status == 409

    tabs = page.get_by_role("group", name="Filter orders")
    tabs.get_by_role("link", name="Refund due").click()
    payments = card(page, "Unmatched payments")
    expect(payments).to_contain_text("<i>transfer 2</i>The order was already paid")
    check_accessibility(page)
    payments.get_by_role("button", name="Mark as refunded …").click()
    confirm(dialog(page, "Mark €68.87 as refunded?"), "Mark as refunded")
    expect(payments).to_have_count(0)
    assert shop.operator.call("list_unmatched_payments")["payments"] == []


def test_overview_compares_with_the_period_before(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """Each currency is compared on its own, and nothing is a percentage of zero."""
    sold = {
        "CHF": {7: (1, 500)},
        "EUR": {0: (1, 1000), 6: (3, 3000), 7: (1, 2000), 13: (1, 3000)},
        "USD": {6: (2, 900)},
    }

    def respond(route: Route) -> None:
        overview = route.fetch().json()
        days = overview["sales"][0]["days"]
        assert len(days) == 14
        overview["sales"] = []
        for currency, figures in sold.items():
            filled = [
                {**day, "orders": orders, "amount": amount, "refunded": 0}
                for n, day in enumerate(days)
                for orders, amount in [figures.get(n, (0, 0))]
            ]
            sales = {"currency": currency, "decimals": 2, "days": filled}
            overview["sales"].append(sales)
        route.fulfill(json=overview)

    place_order(shop)
    page = open_page(browsers, shop, "sales?days=90")
    expect(card(page, "Revenue")).to_contain_text("The 90 days before: €0.00")
    page.route("**/overview?*", respond)
    page.get_by_role("link", name="7 days").click()

    euros = card(page, "Revenue in EUR")
    expect(euros).to_contain_text("€50.00+25%2 orders -50% in 7 days")
    expect(euros).to_contain_text("The 7 days before: €40.00 from 4 orders")
    expect(euros.locator("tbody tr")).to_have_count(2)
    expect(card(page, "Revenue in CHF").locator(".badge")).to_have_count(0)
    expect(card(page, "Revenue in USD")).to_contain_text("$0.00-100%")
    assert violations(page) == []


@both_engines
def test_overview(browsers: Browsers, shop: ShopHelper) -> None:
    """New orders change each figure, and the figures link to their lists."""

    def figures() -> list[int]:
        overview = shop.operator.call("get_overview")
        days = [day for sales in overview["sales"] for day in sales["days"]]
        counts = [overview[name] for name in ("to_pack", "unpaid", "refunds_due")]
        return [*counts, sum(day["amount"] for day in days)]

    before = figures()
    refunded, unpaid = place_order(shop), place_order(shop, paid=False)
    on_delivery = place_order(shop, "on_delivery", paid=False)
    shop.operator.call("refund_order", {"order": refunded["id"], "amount": 887})
    shop.put_item("LAST", "Last cup", stock=1)
    after = figures()
    assert [new - old for old, new in zip(before, after, strict=True)] == [
        2,
        1,
        1,
        6000,
    ]

    page = open_page(browsers, shop, "sales")
    expect(card(page, "Revenue")).to_contain_text(f"€{after[3] / 100:.2f}")
    expect(card(page, "Low stock").get_by_role("link", name="Last cup")).to_be_visible()
    check_accessibility(page)
    for label, listed, other in (
        (f"To pack {after[0]}", on_delivery, unpaid),
        (f"Unpaid {after[1]}", unpaid, refunded),
        (f"Refunds due {after[2]}", refunded, on_delivery),
    ):
        page.get_by_role("link", name=label).click()
        expect(order_row(page, listed)).to_be_visible()
        expect(order_row(page, other)).to_have_count(0)
        page.go_back()
    card(page, "Revenue").get_by_role("table").get_by_role("link").first.click()
    expect(order_row(page, refunded)).to_be_visible()
    expect(page.get_by_role("link", name="Show all dates")).to_be_visible()
    page.goto("/operator#orders?show=all&since=0&until=86400")
    expect(page.get_by_text("No orders in this period.")).to_be_visible()


@both_engines
def test_counter_sale_in_the_overview(browsers: Browsers, shop: ShopHelper) -> None:
    call = shop.operator.call
    for number in range(7):
        shop.put_item(f"FEW-{number}", f"Bowl {number}", stock=2)
    shop.put_item("CARD", "Postcard", 100, 500, group="Postcard", option="Large")
    sale = {"lines": [{"item": "CARD", "quantity": 90}], "handed_over": True}
    sale |= {"paid": {"by": "cash"}, "discount_percent": "10", "expected_total": 8100}
    order = call("create_order", sale)
    units = {"order": order["id"], "lines": [{"item": "CARD", "quantity": 2}]}
    [refund] = call("refund_order", units)["refunds"]
    call("confirm_refund", {"order": order["id"], "refund": refund["id"]})
    place_order(shop)

    page = open_page(browsers, shop, "sales")
    cash = card(page, "Takings").get_by_role("row", name="Cash").get_by_role("cell")
    expect(cash).to_have_text(["€79.20after €1.80 refunded"] * 2)
    expect(card(page, "Takings")).to_contain_text("Bank transfer")
    expect(card(page, "Best sellers")).to_contain_text("Postcard (Large)88")
    expect(card(page, "Low stock").locator("tbody tr")).to_have_count(5)
    expect(card(page, "Low stock").get_by_role("link", name="more")).to_be_visible()
    assert violations(page) == []

    browsers.allow_error("504")
    page.route("**/takings?days=30", lambda route: route.fulfill(status=504))
    page.reload()
    expect(cash).to_have_text(["€79.20after €1.80 refunded"])

    page.route("**/takings?*", lambda route: route.fulfill(status=504))
    page.reload()
    expect(card(page, "Takings")).to_contain_text("cannot be loaded")
    expect(card(page, "Revenue")).to_be_visible()
