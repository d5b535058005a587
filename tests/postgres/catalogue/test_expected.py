"""The argument ``expected`` works alike on PostgreSQL."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.api.expected_cases import ExpectedValues
from tests.shop.books.bookshop import Bookshop


@pytest.fixture
def shop(engine):
    with markets_on(engine):
        shop = Bookshop()
        yield shop
        shop.stop()


class TestExpectedValues(ExpectedValues):
    """Runs the shared cases on PostgreSQL."""
