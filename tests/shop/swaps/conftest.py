import pytest

from tests.shop.swaps.shop import ShirtShop


@pytest.fixture
def shop():
    shop = ShirtShop()
    yield shop
    shop.stop()
