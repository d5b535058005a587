"""On PostgreSQL too, a quote and a trial link promise only what holds."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.books.bookshop import Bookshop
from tests.shop.checkout.delivery_cases import Promises


class TestPromises(Promises):
    @pytest.fixture
    def shop(self, engine):
        with markets_on(engine):
            shop = Bookshop()
            yield shop
            shop.stop()
