"""An erased customer leaves nothing behind in SQLite."""

import pytest

from tests.fake_stripe.server import FakeStripe
from tests.shop.customers.leak_cases import Leaks
from tests.shop.customers.marked_shop import marked_shop

pytestmark = pytest.mark.standard


@pytest.fixture
def shop():
    with FakeStripe() as stripe, marked_shop(stripe) as shop:
        yield shop


class TestLeaks(Leaks):
    """Runs the shared cases on SQLite."""
