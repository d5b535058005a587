"""The shop for these tests."""

import pytest

from tests.shop.preorders.workshop import Workshop


@pytest.fixture
def shop():
    shop = Workshop()
    yield shop
    shop.stop()
