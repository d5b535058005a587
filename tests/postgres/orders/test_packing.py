"""A packer has the same orders and limits on PostgreSQL."""

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.postgres.market import markets_on
from tests.shop.orders.packing_cases import Packing
from tests.shop.orders.packing_shop import PackingShop


@pytest.fixture
def shop(engine):
    with markets_on(engine), FakeStripe() as stripe:
        shop = PackingShop(stripe)
        yield shop
        shop.stop()


class TestPacking(Packing):
    """Runs the shared cases on PostgreSQL."""
