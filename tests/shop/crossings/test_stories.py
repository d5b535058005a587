"""Runs the shared stories on SQLite."""

import pytest

from tests.shop.crossings.drop_cases import Launches
from tests.shop.crossings.invoice_cases import Supplies


@pytest.mark.full
class TestStories(Launches, Supplies):
    pass
