"""On PostgreSQL too, swaps work together with the shop's other features."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.conftest import true_wall_clock  # noqa: F401 (a fixture)
from tests.shop.swaps.crossings import Crossings, FurnitureShop


class TestCrossings(Crossings):
    @pytest.fixture
    def shop(self, engine):
        with markets_on(engine):
            shop = FurnitureShop()
            yield shop
            shop.stop()
