"""Writing back an item that was read during a sale keeps its stored prices."""

import json

import pytest

from cartnet.base import versions
from cartnet.shop.catalogue import commands
from cartnet.shop.catalogue.commands import SharedChange, StagedItem
from cartnet.shop.machines import owner_notices
from tests.shop.dated_sales.shop import DAY, HatShop


def change_item(shop, **fields):
    shop.edit(**fields)


def change_items(shop, **fields):
    shop.do(commands.ChangeItems(None, None, (SharedChange(ids=("hat",), **fields),)))


def small_import(shop, **fields):
    shop.do(commands.StageItems(None, None, "b", 0, (StagedItem("hat", **fields),)))
    shop.do(commands.ImportItems(None, None, "b", 1))


def import_job(shop, **fields):
    shop.commit_job(StagedItem("hat", **fields))
    shop.end()
    shop.merge()


@pytest.mark.parametrize("write", [change_item, change_items, small_import, import_job])
@pytest.mark.parametrize(
    ("fields", "stored"),
    [
        ({"price": 800, "compare_at_price": 1000}, (1000, None)),
        ({"price": 800, "compare_at_price": 1200}, (1000, 1200)),
        ({"price": 800, "regular_price": 900, "compare_at_price": 900}, (900, None)),
        ({"price": 700, "regular_price": 900, "compare_at_price": 700}, (700, 700)),
        ({"regular_price": 800}, (800, None)),
        ({"regular_price": 0}, (0, None)),
    ],
)
def test_stored_prices(shop, write, fields, stored):
    shop.sale()
    write(shop, **fields)
    assert (shop.row().price, shop.row().compare_at_price) == stored


@pytest.mark.parametrize(
    "times", [{"start": 5}, {"end": 5}], ids=["not yet shown", "still shown"]
)
def test_sale_price_is_recognised_at_a_boundary(shop, times):
    shop.sale(**times)
    shop.time += 5
    shop.put("hat", 800)
    assert shop.row().price == 1000


def test_only_sales_that_select_the_item_count(shop):
    shop.sale()
    shop.sale("deeper", "30")
    shop.sale("other", "50", items=("A",))
    shop.put("hat", 800)
    assert shop.row().price == 1000
    shop.put("hat", 500)
    assert shop.row().price == 500


def test_recreated_item_takes_its_price_as_given(shop):
    shop.sale()
    shop.do(commands.RemoveItem(None, None, "hat"))
    shop.put("hat", 800)
    assert shop.row().price == 800


def test_regular_price_is_enough_for_a_new_item(shop):
    shop.sale()
    shop.commit_job(StagedItem("cap", "Cap", regular_price=500))
    assert shop.prices("cap") == (400, 500, 500)


def test_part_that_is_resent_after_the_sale_changes_nothing(shop):
    def add(part, **fields):
        items = (StagedItem("hat", price=800, **fields),)
        return shop.do(commands.AddImportItems(None, None, "b", part, items))

    shop.sale(end=5)
    shop.do(commands.BeginImport(None, None, "b"))
    first = add(0)
    shop.wait(5)
    assert add(0) == first
    assert add(1).code == add(0, stock=1).code == "conflict"
    assert shop.do(commands.CommitImport(None, None, "b", 1)).unchanged == 1
    assert shop.item().price == 1000


@pytest.mark.parametrize(
    ("stored", "percent", "paid"),
    [(2, "20", 2), (0, "20", 0), (5000, "99.99", 0), (5001, "99.99", 1)],
)
def test_reduction_that_rounds_to_nothing_or_everything(shop, stored, percent, paid):
    shop.edit(price=stored)
    shop.sale(percent=percent)
    before = shop.row()
    assert shop.prices() == (paid, stored, stored or None)
    shop.edit(price=paid, compare_at_price=stored)
    assert shop.row() == before


def notices(shop):
    queued = shop.read(lambda tables: owner_notices.oldest(tables, 9))
    return [json.loads(each.details) for each in queued]


@pytest.mark.parametrize("write", [change_item, change_items, small_import, import_job])
def test_late_write_back_is_ignored_and_reported(shop, write):
    shop.sale(end=5)
    shop.wait(5)
    write(shop, price=800, compare_at_price=1000, brand="Acme")
    assert (shop.prices(), shop.row().brand) == ((1000, None, None), "Acme")
    assert notices(shop) == [{"sale": "sale", "item": "hat", "price": "1000"}]


@pytest.mark.parametrize(("seconds", "name"), [(0, "regular_price"), (DAY, "price")])
def test_sale_price_can_be_kept(shop, seconds, name):
    shop.sale(end=5)
    shop.wait(5)
    shop.wait(seconds)
    shop.edit(**{name: 800})
    assert (shop.row().price, notices(shop)) == (800, [])


def test_older_format_version_stores_a_late_write_back():
    shop = HatShop(versions.V15)
    shop.sale(end=5)
    shop.wait(5)
    shop.edit(price=800)
    assert (shop.row().price, len(notices(shop))) == (800, 1)


def test_late_write_backs_are_reported_once_an_hour(shop):
    shop.sale(end=5)
    for seconds, price, count in (5, 800, 1), (3599, 800, 1), (1, 800, 2):
        shop.wait(seconds)
        shop.edit(price=price)
        assert len(notices(shop)) == count


@pytest.mark.parametrize(
    ("seconds", "item", "price"),
    [(4, "hat", 800), (5, "hat", 799), (5, "A", 80), (5 + DAY, "hat", 800)],
)
def test_other_price_cuts_are_not_reported(shop, seconds, item, price):
    shop.sale(end=5, items=("hat",))
    shop.wait(seconds)
    shop.edit(item, price=price)
    assert notices(shop) == []
