"""Fixtures for the tests of the settings."""

import pytest

from tests.shop.market import Market


@pytest.fixture
def open_market():
    """Provide a function that opens a shop, which is stopped after the test."""
    markets = []

    def open_market(*args, **options):
        markets.append(Market(*args, **options))
        return markets[-1]

    yield open_market
    for market in markets:
        market.stop()


@pytest.fixture
def market(open_market):
    return open_market()
