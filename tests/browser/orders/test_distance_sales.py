"""The threshold for the home VAT rates, in the Books view and under To do."""

from playwright.sync_api import expect

from tests.browser.accessibility import check_accessibility
from tests.browser.browsers import Browsers, ShopHelper
from tests.browser.german_shop import (
    ADDRESS,
    SETTINGS,
    both_engines,
    browsers,
    card,
    numbered,
    shop,
)
from tests.browser.operator_page import open_page
from tests.browser.settings_page import change

__all__ = ["browsers", "shop"]


@both_engines
def test_sales_above_the_threshold(browsers: Browsers, shop: ShopHelper) -> None:
    parcel = {"id": "eu", "name": "Parcel", "countries": ["DE", "FR"], "price": 0}
    change(shop, country="DE", shipping_methods=[parcel])
    piano = shop.put_item("PIANO", "Piano", 1_428_000)
    with shop.customer(shop.create_account()) as customer:
        customer.call("add_to_cart", {"item": piano, "quantity": 1})
        address = ADDRESS | {"country": "FR", "postcode": "75001"}
        order = customer.call("checkout", {"address": address})
    payment = {"order": order["id"], "amount": order["total"], "reference": "bank"}
    shop.operator.call("confirm_payment", payment)
    numbered(shop, order)

    page = open_page(browsers, shop, "")
    expect(card(page, "To do")).to_contain_text("Add the rates of France.")
    page.goto("/operator#books")
    sales = card(page, "Sales to other EU countries")
    expect(sales).to_contain_text("€12,000.00 of €10,000.00 Exceeded")
    expect(sales).to_contain_text("no longer suffice")
    check_accessibility(page)

    change(shop, tax_rates=[*SETTINGS["tax_rates"], {"country": "FR", "rate": "20"}])
    page.reload()
    expect(sales).to_contain_text("Exceeded")
    expect(sales).not_to_contain_text("no longer suffice")
