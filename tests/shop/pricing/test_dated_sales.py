"""Quotes and checkouts follow a sale's dates without waiting for a log entry."""

import pytest

from cartnet.shop.pricing.order_prices import quote_cart
from cartnet.shop.pricing.results import Choice
from cartnet.shop.sales.commands import PutSale
from tests.shop.sales import GERMANY, Sales


@pytest.fixture
def shop():
    shop = Sales()
    now = shop.inventory.time
    shop.inventory.do(PutSale(None, None, "short", "25", now + 100, now + 200))
    return shop


def test_price_changes_on_the_second(shop):
    def quote(tables):
        now = shop.inventory.time
        return quote_cart(tables, now, 1, [("book", 1)], GERMANY, Choice("DE"))

    for seconds, price in (99, 2000), (1, 1500), (99, 1500), (1, 2000):
        shop.wait(seconds)
        quoted = shop.inventory.read(quote)
        order = shop.buy({"book": 1}, expected_total=quoted.total)

        assert (order.lines[0].price, order.total) == (price, price + 590)


def test_customer_is_not_charged_more_after_the_sale_has_ended(shop):
    shop.wait(200)

    assert shop.buy({"book": 1}, expected_total=2090).code == "price_changed"
