"""Drafts follow the same rules on PostgreSQL."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.books.bookshop import Bookshop
from tests.shop.staff_orders.draft_cases import Drafts


@pytest.fixture
def shop(engine):
    with markets_on(engine):
        shop = Bookshop()
        yield shop
        shop.stop()


class TestDrafts(Drafts):
    """Runs the shared cases on PostgreSQL."""
