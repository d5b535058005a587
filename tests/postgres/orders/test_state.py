"""An order's state agrees with PostgreSQL's conditions."""

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.postgres.market import markets_on
from tests.shop.order_table.shop import TableShop
from tests.shop.orders.state_cases import States


@pytest.fixture
def shop(engine):
    with markets_on(engine), FakeStripe() as stripe:
        shop = TableShop(stripe, "transfer")
        yield shop
        shop.stop()


class TestStates(States):
    """Runs the shared cases on PostgreSQL."""
