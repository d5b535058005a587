import pytest

from tests.shop.kept_orders.shop import Shop


@pytest.fixture
def shop():
    shop = Shop()
    yield shop
    shop.stop()


@pytest.fixture(params=["s1", "s2"], ids=["own_shard", "other_shard"])
def shard(request):
    """The shard of the guest's order. Ada's account is on ``s1``."""
    return request.param
