"""An item with ``available_from`` waits until that time, and then opens by itself."""

from functools import partial

import pytest

from cartnet.base import versions
from cartnet.replication.objects.group import minimum_version
from tests.shop.drops.cases import Drops, Pottery
from tests.shop.market import Market
from tests.shop.refusals import code_of


@pytest.mark.standard
class TestDrops(Drops):
    @pytest.fixture
    def shop(self):
        shop = Pottery()
        yield shop
        shop.stop()


def test_only_a_time_shuts_out_the_previous_release():
    shop = Market(version=versions.OLDEST_SERVED)
    change = partial(shop.ask, "change_item", shop.operator, item="A")
    inventory = shop.groups["it"]

    change(price=5, available_from=0)
    assert code_of(change, available_from=0) == "unavailable"
    assert b"available_from" not in b"".join(inventory.entries)
    for group in shop.groups.values():
        group.upgrade(versions.V15)
    change(available_from=0)
    shop.ask("change_items", shop.operator, items=[{"ids": ["A"], "available_from": 0}])
    assert inventory.query(minimum_version) <= versions.OLDEST_SERVED

    change(available_from=4_000_000_000)
    for name in ("it", "s1", "s2"):  # The shards must be able to decode the refusal.
        assert shop.groups[name].query(minimum_version) == versions.V15
    shop.stop()
