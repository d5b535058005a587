import pytest

from tests.shop.crossings.backups import check
from tests.shop.crossings.shop import CoffeeShop


@pytest.fixture
def shop(true_wall_clock):
    shop = CoffeeShop()
    yield shop
    check(shop)
    shop.stop()
