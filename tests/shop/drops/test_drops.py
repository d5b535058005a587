"""An item with ``available_from`` waits until that time, and then opens by itself."""

import pytest

from tests.shop.drops.cases import Drops, Pottery


@pytest.mark.standard
class TestDrops(Drops):
    @pytest.fixture
    def shop(self):
        shop = Pottery()
        yield shop
        shop.stop()
