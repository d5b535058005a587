import pytest

from tests.shop.books.bookshop import Bookshop


@pytest.fixture
def shop():
    shop = Bookshop(has_stripe=True)
    yield shop
    shop.stop()
