from collections.abc import Iterator

import pytest

from tests.browser.browsers import ShopHelper
from tests.browser.shops import change_settings


@pytest.fixture(autouse=True)
def statistics(shop: ShopHelper) -> Iterator[None]:
    """Turn all statistics on for the duration of a test."""
    change_settings(shop, {"statistics": "all"})
    yield
    change_settings(shop, {"statistics": "off"})
