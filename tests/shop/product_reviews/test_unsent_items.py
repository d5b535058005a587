"""An item that was wholly refunded before shipping cannot be reviewed."""

import pytest

from tests.shop.product_reviews.purchase import (
    Purchase,
    check_refund_after_shipping,
    check_refund_before_shipping,
)
from tests.shop.product_reviews.review_shop import ReviewShop


@pytest.fixture
def purchase():
    shop = ReviewShop()
    yield Purchase(shop)
    shop.stop()


def test_item_refunded_before_shipping_is_neither_listed_nor_accepted(purchase):
    check_refund_before_shipping(purchase)


def test_refund_of_the_last_unit_after_shipping_allows_a_review(purchase):
    check_refund_after_shipping(purchase)


@pytest.mark.parametrize(("unsent", "sent"), [("hat-S", "hat-M"), ("hat-M", "hat-S")])
def test_variant_that_was_sent_stands_for_the_product(purchase, unsent, sent):
    purchase.refund(unsent, 1)
    purchase.mark("shipped")

    assert purchase.listed() == {"mug", sent}


@pytest.mark.parametrize("is_reviewed", [False, True])
def test_refund_while_shipping_is_undone_leaves_only_an_existing_review(
    purchase, is_reviewed
):
    purchase.mark("shipped")
    if is_reviewed:
        purchase.review("mug")
    purchase.mark("open")
    purchase.refund("mug", 2)
    purchase.mark("shipped")

    assert ("mug" in purchase.listed()) is is_reviewed
