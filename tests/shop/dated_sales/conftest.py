"""The fixture of the tests for sales."""

import pytest

from tests.shop.dated_sales.shop import HatShop


@pytest.fixture
def shop() -> HatShop:
    return HatShop()
