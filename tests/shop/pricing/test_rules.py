"""Tests of the recorded currency, and of the currency in which an order is shown."""

import pytest

from cartnet.base import versions
from cartnet.base.currencies import Currency
from cartnet.replication.objects import group
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.orders import rules as orders
from cartnet.shop.pricing import rules as currency
from cartnet.shop.pricing.commands import RecordCurrency
from tests.shop.log_fixture import LogFixture, inventory, shard

TODAY = Currency("EUR", 3)


@pytest.mark.parametrize(
    ("own", "recorded", "shown"),
    [
        ((None, None), [], TODAY),
        ((None, None), [("CHF", 2), ("JPY", 0)], ("CHF", 2)),
        (("JPY", 0), [("CHF", 2)], ("JPY", 0)),
        ((None, 2), [(None, 2), ("CHF", 2), ("EUR", 2)], ("CHF", 2)),
        ((None, 2), [(None, 2), ("JPY", 0)], (None, 2)),
    ],
)
def test_currency_of_an_order(own, recorded, shown):
    log = shard()
    session = log.log_in("ann")
    log.do(AddToCart(session, None, "A", 1))
    begun = log.do(BeginCheckout(session, None, None, currency=own[0], decimals=own[1]))
    for each in recorded:
        log.do(RecordCurrency(*each))

    order = log.read(lambda tables: orders.find(tables, None, begun.order))

    assert order.currency_or(TODAY) == shown


def test_latest():
    log = inventory()
    assert log.read(currency.latest) is None
    log.do(RecordCurrency("CHF", 2))
    log.do(RecordCurrency("JPY", 0))
    assert log.read(currency.latest) == ("JPY", 0)


@pytest.mark.parametrize(("version", "first"), [(6, 0), (versions.V7, versions.V7)])
def test_only_new_groups_record_their_first_version(version, first):
    """An older release would not store it, and its digest would differ."""
    assert LogFixture("inventory", version=version).read(group.first_version) == first
