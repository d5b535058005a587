import pytest

from tests.shop.books.bookshop import Bookshop


@pytest.fixture
def shop():
    shop = Bookshop()
    yield shop
    shop.stop()
