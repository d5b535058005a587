"""Tests of the calculation of totals, shipping and tax."""

from __future__ import annotations

import pytest

from cartnet.config.shop import Terms
from cartnet.shop.catalogue.results import Item
from cartnet.shop.pricing.quote import Quote, quote

LAMP = Item("lamp", "Lamp", 10_810, 9)
BOOK = Item("book", "Book", 10_260, 9, tax="2.60")
PIN = Item("pin", "Pin", 5, 9)


@pytest.mark.parametrize(
    ("terms", "expected"),
    [
        (Terms(), Quote(10_810, None, None)),
        (Terms(shipping=500), Quote(11_310, 500, None)),
        (Terms(shipping=500, shipping_free_from=10_811), Quote(11_310, 500, None)),
        (Terms(shipping=500, shipping_free_from=10_810), Quote(10_810, 0, None)),
        (Terms(shipping_free_from=1), Quote(10_810, None, None)),
        (Terms(shipping=1_081, tax=810), Quote(11_891, 1_081, 891)),
    ],
)
def test_total_includes_shipping_and_tax(terms, expected):
    assert quote([(LAMP, 1)], terms) == expected


def test_item_rate_overrides_the_default_rate():
    lines = [(LAMP, 2), (BOOK, 1)]
    assert quote(lines, Terms(tax=810)).tax == 2 * 810 + 260
    assert quote(lines, Terms()).tax == 260


def test_tax_is_rounded_once_for_each_rate():
    terms = Terms(tax=810)
    assert quote([(PIN, 1)], terms).tax == 0
    assert quote([(PIN, 1), (PIN, 1)], terms).tax == 1
