"""An erased customer leaves nothing behind in PostgreSQL."""

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.postgres.market import markets_on
from tests.shop.customers.leak_cases import Leaks
from tests.shop.customers.marked_shop import marked_shop


@pytest.fixture
def shop(engine):
    with markets_on(engine), FakeStripe() as stripe, marked_shop(stripe) as shop:
        yield shop


class TestLeaks(Leaks):
    """Runs the shared cases on PostgreSQL."""
