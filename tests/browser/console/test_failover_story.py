"""An end-to-end story: a customer shops while the operator kills a leader."""

import pytest
from playwright.sync_api import expect

from tests.browser.browsers import Browsers, ShopHelper, log_in
from tests.browser.operator_page import expect_leader, node, open_page, run_command
from tests.browser.storefront.steps import item, line, quantity


@pytest.mark.standard
def test_shopping_continues_through_a_failover(
    browsers: Browsers, shop: ShopHelper
) -> None:
    """The cart, checkout and live stock keep working when the shard's leader dies."""
    mug = shop.put_item(shop.unique_name("MUG"), "Enamel mug", price=900, stock=9)
    user = shop.create_account()
    with shop.customer(user) as customer:
        shard = customer.call("whoami")["shard"]
    first, second = f"{shard}r0", f"{shard}r1"
    shopper, operator = browsers.page(), open_page(browsers, shop)
    log_in(shopper, user)
    shopper.goto("/")
    add = shopper.get_by_role("button", name="Add Enamel mug to cart")
    add.click()
    expect(quantity(line(shopper, mug))).to_have_value("1")
    expect_leader(operator, first)

    run_command(operator, "Kill", first)
    add.click()
    expect(quantity(line(shopper, mug))).to_have_value("2")
    expect(shopper.locator("#cart-total")).to_have_text("18.00")
    expect_leader(operator, second)
    expect(node(operator, first)).to_contain_text("dead")
    shopper.get_by_role("link", name="Check out").click()
    shopper.get_by_role("button", name="Place order for 18.00").click()
    expect(shopper.get_by_text("Thank you for your order")).to_be_visible()
    shopper.locator("#footer").get_by_role("link", name="Your orders").click()
    expect(shopper.locator(".order-row")).to_have_count(1)
    shopper.locator("#brand").click()
    expect(item(shopper, mug)).to_contain_text("7 in stock")

    run_command(operator, "Start", first)
    expect_leader(operator, first)
    expect(operator.locator(".health")).to_contain_text("All servers are running.")
    add.click()
    shopper.locator("#cart-link").click()  # The purchase has closed the panel.
    expect(quantity(line(shopper, mug))).to_have_value("1")
    assert shop.stock(mug) == 7
