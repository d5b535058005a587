"""A return fee, from the refund dialog to the customer's credit note."""
# ruff: noqa: F811

from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, violations
from tests.browser.german_shop import (  # noqa: F401
    both_engines,
    browsers,
    card,
    confirm,
    open_refund_dialog,
    place_order,
    shop,
)
from tests.browser.order_pages import (
    click_action,
    fetch_order,
    open_order,
    private_link,
)


@both_engines
def test_a_fee_is_kept_back_and_shown(browsers: Browsers, shop: ShopHelper) -> None:
    order = place_order(shop, paid=False)
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    page = open_order(browsers, shop, order)
    modal = open_refund_dialog(page, order)
    modal.get_by_label("Return fee").fill("36")
    expect(modal).to_contain_text("the shipping to deduct this from")
    modal.get_by_label("Pot").fill("1")
    expect(modal).to_contain_text("Enter less than €36.00.")
    modal.get_by_label("Return fee").fill("4,95")
    expect(modal.get_by_role("status")).to_have_text("Refund amount €31.05")
    assert violations(page) == []
    confirm(modal, "Refund")
    expect(card(page, "Refunds")).to_contain_text("Return fee of €4.95 kept")
    click_action(page, "Cancel order …")
    expect(page.get_by_role("dialog")).to_contain_text("the remaining €32.87 back")

    note, customer = fetch_order(shop, order)["documents"][1], browsers.page()
    customer.goto(private_link(order, ""))
    expect(card(customer, "Refunds")).to_contain_text("Return fee\u2212€4.95")
    customer.goto(private_link(order, f"/documents/{note['id']}"))
    expect(customer.locator(".invoice-lines")).to_contain_text("Return fee\u2212€4.95")
