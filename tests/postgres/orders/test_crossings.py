"""The stories in which several features meet, on PostgreSQL."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.conftest import true_wall_clock  # noqa: F401 (a fixture)
from tests.shop.crossings.drop_cases import Launches
from tests.shop.crossings.invoice_cases import Supplies
from tests.shop.crossings.shop import CoffeeShop


class TestStories(Launches, Supplies):
    @pytest.fixture
    def shop(self, engine, true_wall_clock):  # noqa: F811
        with markets_on(engine):
            shop = CoffeeShop()
            yield shop
            shop.stop()
