"""The invoice of a free exchange names its original, and lists no refunded goods."""

import pytest

from cartnet.base import versions
from tests.shop.books.bookshop import Bookshop
from tests.shop.staff_orders.entries import MUG, enter


@pytest.fixture
def shop(request):
    shop = Bookshop(version=getattr(request, "param", versions.NEWEST))
    yield shop
    shop.stop()


def ship(shop, order):
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def exchange_two_mugs(shop):
    """Return an original and its free order."""
    original = ship(shop, shop.pay(shop.buy(units={"mug": 2})))
    mugs = [{**MUG, "quantity": 2}]
    quote = shop.staff(
        "quote_exchange", order=original["id"], returned=mugs, lines=mugs
    )
    return original, enter(shop, quote["arguments"])


def test_invoice_names_the_original(shop):
    original, free = exchange_two_mugs(shop)
    ship(shop, free)

    assert shop.documents(free)[0]["exchange_for"] == original["number"]
    assert "exchange_for" not in shop.documents(original)[0]


def test_refunded_exchange_gets_no_invoice(shop):
    _, free = exchange_two_mugs(shop)

    shop.refund(free, lines=[{**MUG, "quantity": 2}])

    assert shop.documents(free) == []


def test_partly_refunded_exchange_is_invoiced_for_what_is_shipped(shop):
    _, free = exchange_two_mugs(shop)
    shop.refund(free, lines=[MUG])
    assert shop.documents(free) == []

    ship(shop, free)

    [invoice] = shop.documents(free)
    assert [(ln["item"], ln["quantity"]) for ln in invoice["lines"]] == [("mug", 1)]
    assert invoice["total"] == 0


@pytest.mark.parametrize("shop", [versions.V12], indirect=True)
def test_nothing_changes_before_format_13(shop):
    _, free = exchange_two_mugs(shop)

    shop.refund(free, lines=[MUG])

    [invoice] = shop.documents(free)
    assert invoice["lines"][0]["quantity"] == 2
    assert "exchange_for" not in invoice
