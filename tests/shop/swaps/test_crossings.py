"""Swaps work together with shipping rules, reviews, sources, expiry and erasure."""

import pytest

from tests.shop.swaps.crossings import Crossings, FurnitureShop


@pytest.mark.standard
class TestCrossings(Crossings):
    @pytest.fixture
    def shop(self):
        shop = FurnitureShop()
        yield shop
        shop.stop()
