"""On PostgreSQL too, only goods that were sent are reviewed and named in requests."""

from contextlib import ExitStack

import pytest

from tests.postgres.market import markets_on
from tests.shop.conftest import true_wall_clock  # noqa: F401 (a fixture)
from tests.shop.consent.asking_shop import AskingShop
from tests.shop.consent.sent_goods import (
    check_naming_of_hidden_variant,
    check_only_sent_products_are_named,
    check_wait_for_repeated_shipment,
)
from tests.shop.product_reviews.purchase import (
    Purchase,
    check_refund_after_shipping,
    check_refund_before_shipping,
)
from tests.shop.product_reviews.review_shop import ReviewShop

pytestmark = pytest.mark.usefixtures("true_wall_clock")


@pytest.fixture
def open_shop(engine):
    with markets_on(engine), ExitStack() as stack:

        def open_shop(kind):
            shop = kind()
            stack.callback(shop.stop)
            return shop

        yield open_shop


def test_item_refunded_before_shipping_cannot_be_reviewed(open_shop):
    purchase = Purchase(open_shop(ReviewShop))
    check_refund_before_shipping(purchase)


def test_refund_after_shipping_allows_a_review(open_shop):
    purchase = Purchase(open_shop(ReviewShop))
    check_refund_after_shipping(purchase)


def test_request_names_only_sent_and_shown_products(open_shop):
    shop = open_shop(AskingShop)
    check_only_sent_products_are_named(shop)


def test_shown_variant_keeps_its_product_in_the_request(open_shop):
    shop = open_shop(AskingShop)
    check_naming_of_hidden_variant(shop, False)


def test_request_waits_while_its_shipment_is_taken_back(open_shop):
    check_wait_for_repeated_shipment(open_shop(AskingShop), "open")
