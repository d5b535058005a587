"""The replicas' state machines agree with the model, also after a restore."""

from itertools import count
from pathlib import Path

import pytest
from twisted.internet.defer import Deferred

from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy, tables_of
from tests.shop.exchange_model.walk import SITUATIONS, Walk
from tests.shop.log_fixture import MachineFixture
from tests.shop.market import Market
from tests.tools.backup.history import stock
from tests.tools.backup.reconciliation import restored, uses
from tests.verification.offline.cluster_files import topology


@pytest.fixture
def shop():
    shop = Market()
    yield shop
    shop.stop()


def run(shop, coroutine):
    shop.wait(Deferred.fromCoroutine(coroutine))


def open_walk(shop, seed):
    keys = count()

    async def ask(call, session, **args):
        return shop.ask(call, session, key=f"k{next(keys)}", **args)

    walk = Walk(ask, shop.operator, seed)
    run(shop, walk.open_shop())
    return walk


def back_up(shop, name):
    """Return a copy of a group's tables, and its log index."""
    group = shop.groups[name]
    [member] = group.members.values()
    replica = MachineFixture(group.kind)
    source, copy = (GroupCopy(group.group, it.cursor, 0) for it in (member, replica))
    for table in tables_of(group.group):
        copy.write(table, source.read(table))
    return replica, len(group.entries)


def assert_restores(shop, model, **older):
    """Restore the groups as they are now, except for the given older backups."""
    backups = {name: back_up(shop, name) for name in shop.groups} | older
    with ShopCopy(topology(), Path()) as copy:
        for group in topology().groups:
            replica, index = backups[group.name]
            copy.groups[group.name] = GroupCopy(group, replica.cursor, index)
        restored(copy)
        assert model.stock.items() <= stock(copy).items()
        assert uses(copy)["THIRD"] == model.code_uses


@pytest.mark.standard
def test_short_walk(shop):
    walk = open_walk(shop, seed=0)

    run(shop, walk.take(100))

    assert walk.model.seen["exchange_cancelled"]
    assert_restores(shop, walk.model)


@pytest.mark.full
@pytest.mark.parametrize("seed", [1, 2])
def test_long_walk(shop, seed):
    walk = open_walk(shop, seed)

    run(shop, walk.take(1_000))

    assert SITUATIONS - set(walk.model.seen) == set()
    assert_restores(shop, walk.model)


@pytest.mark.full
def test_restore_of_an_inventory_that_has_lost_every_order(shop):
    walk = open_walk(shop, seed=3)
    walk.cancels_without_restock = False  # A shard does not always record that choice.
    opened = back_up(shop, "it")

    run(shop, walk.take(1_000))

    assert SITUATIONS - set(walk.model.seen) == set()
    assert_restores(shop, walk.model, it=opened)
