"""An order and its additions follow each other on PostgreSQL."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.books.bookshop import Bookshop
from tests.shop.staff_orders.linked_orders import Following


class TestFollowing(Following):
    @pytest.fixture
    def shop(self, engine):
        with markets_on(engine):
            shop = Bookshop()
            yield shop
            shop.stop()
