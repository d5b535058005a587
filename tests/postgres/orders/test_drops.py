"""On PostgreSQL too, an item waits for its ``available_from``, and then opens."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.conftest import true_wall_clock  # noqa: F401 (a fixture)
from tests.shop.drops.cases import Drops, Pottery


class TestDrops(Drops):
    @pytest.fixture
    def shop(self, engine):
        with markets_on(engine):
            shop = Pottery()
            yield shop
            shop.stop()
