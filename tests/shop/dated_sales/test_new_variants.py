"""A new variant of a product that waits for a drop waits too."""

import pytest

from cartnet.base import versions
from cartnet.shop.catalogue import commands
from cartnet.shop.catalogue.commands import SharedChange, StagedItem
from cartnet.shop.catalogue.details import ID_SEPARATOR
from tests.shop.dated_sales.shop import DAY, HatShop

pytestmark = pytest.mark.standard

NEW = {"name": "Hat", "price": 1000, "stock": 5, "group": "hats"}


def put_item(shop, item, **fields):
    shop.do(commands.PutItem(None, None, item, **NEW, **fields))


def change_items(shop, item, **fields):
    change = SharedChange(ids=(item,), **NEW, **fields)
    shop.do(commands.ChangeItems(None, None, (change,), add=(item,)))


def small_import(shop, item, **fields):
    items = (StagedItem(item, **NEW, **fields),)
    shop.do(commands.StageItems(None, None, "b", 0, items))
    shop.do(commands.ImportItems(None, None, "b", 1))


def import_job(shop, item, **fields):
    shop.commit_job(StagedItem(item, **NEW, **fields))
    shop.merge()


@pytest.mark.parametrize("add", [put_item, change_items, small_import, import_job])
@pytest.mark.parametrize("days", [None, 0, 2])
def test_it_inherits_the_time_unless_it_names_one(shop, add, days):
    time = shop.time + DAY
    shop.edit(group="hats", available_from=time)
    named = days and time + days * DAY

    add(shop, "red", available_from=named)

    assert shop.row("red").available_from == (time if days is None else named or None)


@pytest.mark.parametrize(("hidden", "waits"), [(False, False), (True, True)])
def test_it_sells_at_once_if_another_variant_does(shop, hidden, waits):
    shop.edit(group="hats", available_from=shop.time + DAY)
    put_item(shop, "blue", available_from=0, hidden=hidden)

    put_item(shop, "red")

    assert bool(shop.row("red").available_from) == waits


@pytest.mark.parametrize("first", ["hat", "blue"])
def test_it_gets_the_time_that_the_same_import_sets(shop, first):
    later = shop.time + 2 * DAY
    shop.edit(group="hats" if first == "hat" else "", available_from=shop.time + DAY)

    shop.commit_job(
        StagedItem(first, **NEW, available_from=later), StagedItem("red", **NEW)
    )

    assert shop.row("red").available_from == later


def test_it_inherits_from_the_single_item_that_it_replaces(shop):
    time = shop.time + DAY
    shop.edit(available_from=time)

    small_import(shop, f"hat{ID_SEPARATOR}red")

    assert shop.row(f"hat{ID_SEPARATOR}red").available_from == time


def test_older_format_version_sells_it_at_once():
    shop = HatShop(versions.V15)
    shop.edit(group="hats", available_from=shop.time + DAY)

    put_item(shop, "red")

    assert shop.row("red").available_from is None
