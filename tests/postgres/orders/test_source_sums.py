"""The overview's table of sources adds up on PostgreSQL."""

import pytest

from tests.postgres.market import markets_on
from tests.shop.conftest import true_wall_clock  # noqa: F401 (a fixture)
from tests.shop.overview.counting_shop import CountingShop, check_table_adds_up


@pytest.mark.usefixtures("true_wall_clock")
@pytest.mark.parametrize("seed", range(5, 8))
def test_table_adds_up(engine, monkeypatch, seed):
    with markets_on(engine):
        shop = CountingShop()
        check_table_adds_up(shop, monkeypatch, seed)
        shop.stop()
