"""The product index, as it follows a catalogue."""

from collections import Counter
from random import Random

import pytest

from cartnet.base import versions
from cartnet.base.categories import path_and_ancestors
from cartnet.replication.storage.recovery import index_after_gap
from cartnet.shop.catalogue import commands, rules
from cartnet.shop.product_ids import job, machine, prices, queries
from cartnet.shop.product_ids.calls import PageProductsArgs
from cartnet.shop.restores.commands import ReportRecovery
from cartnet.shop.restores.rules import new_review
from tests.shop.dated_sales.shop import HatShop

PRODUCTS = ("simple", "variable", "variation")


def catch_up(shop):
    while step := shop.read(job.next_step):
        shop.do(step)


def rows(shop, types=PRODUCTS, **filters):
    args = PageProductsArgs(types, limit=100, **filters)
    return {row.name: row for row in shop.read(lambda t: queries.page(t, args)).rows}


@pytest.mark.parametrize(
    ("change", "modified"),
    [
        (lambda shop: shop.edit("hat", description="Felt"), {"hat"}),
        (lambda shop: (shop.edit("hat", 1), shop.edit("hat", 1000)), {"hat"}),
        (lambda shop: shop.edit("L", 7), {"L", "Shirt"}),
        (lambda shop: shop.edit("L", group=""), {"L", "Shirt"}),
        (lambda shop: shop.do(commands.RemoveItem(None, None, "L")), {"Shirt"}),
        (lambda shop: shop.sale(categories=("Men",)), {"hat"}),
        (
            lambda shop: shop.commit_job(commands.StagedItem("B", description="x")),
            {"B"},
        ),
    ],
)
def test_a_change_modifies_only_its_products(change, modified):
    shop = HatShop()
    shop.put("S", 5, group="Shirt")
    shop.put("L", 6, group="Shirt")
    catch_up(shop)
    since = shop.time = shop.time + 100
    change(shop)
    catch_up(shop)
    assert rows(shop, modified_since=since).keys() == modified


def change_at_random(shop, random):
    sku = random.choice("abcdefg")
    details = {
        "group": random.choice(["", "G", "H"]),
        "category": random.choice(["", "X", "X > Y", "Z"]),
        "hidden": random.random() < 0.3,
    }
    match random.randrange(6):
        case 0:
            shop.do(commands.RemoveItem(None, None, sku))
        case 1:
            shop.merge()
            item = commands.StagedItem(sku, sku, random.randrange(10**6), 9, **details)
            shop.commit_job(item, replace=random.random() < 0.3)
        case _:
            shop.put(sku, random.randrange(10**6), **details)


@pytest.mark.parametrize("seed", range(4))
def test_index_matches_the_catalogue_despite_late_steps(monkeypatch, seed):
    monkeypatch.setattr(job, "STEP_ITEMS", 2)
    monkeypatch.setattr(job, "_CHANGES_MAX", 2)
    shop, random, steps, ids = HatShop(), Random(seed), [], {}
    for _ in range(15):
        for _ in range(5):
            change_at_random(shop, random)
            steps += filter(None, [shop.read(job.next_step)])
            shop.do(random.choice(steps[-3:]))
        catch_up(shop)
        items = shop.read(rules.items).items
        best_last = sorted(items, key=lambda i: (i.hidden, i.price), reverse=True)
        products = {item.group or item.id: item for item in best_last}
        listed, categories = rows(shop), rows(shop, ("category",))
        assert {name: (r.price, r.parent_id) for name, r in listed.items()} == {
            **{name: (item.price, 0) for name, item in products.items()},
            **{i.id: (i.price, listed[i.group].id) for i in items if i.group},
        }
        assert {path: row.product_count for path, row in categories.items()} == Counter(
            path for i in products.values() for path in path_and_ancestors(i.category)
        )
        for name, row in (listed | categories).items():
            assert ids.setdefault(name, row.id) == row.id
    assert len(set(ids.values())) == len(ids)


def test_a_scan_of_the_items_shows_what_customers_see():
    shop = HatShop()
    shop.edit("B", hidden=True)
    shop.sale(items=("hat",))
    page = shop.read(lambda tables: rules.list_page(tables, "A", 999, as_shown=True))
    assert [(item.id, item.price) for item in page.items] == [("C", 999), ("hat", 800)]


def test_no_id_is_reused_after_restoring_a_backup_that_begins_no_review():
    """A backup of 0.7.0 has no ids, and is restored in a format without reviews."""
    ids = []
    for restored_at in (None, 2_000_000, 2_000_060):
        shop = HatShop()
        if restored_at:
            shop.index = index_after_gap(shop.index, restored_at)
        catch_up(shop)
        ids += [row.id for row in rows(shop).values()]
    assert len(set(ids)) == len(ids)


def test_a_restore_from_before_the_first_scan_modifies_every_product(monkeypatch):
    shop = HatShop()
    connected = shop.time
    monkeypatch.setattr(machine, "connected_at", lambda _: connected)
    shop.time += 1000
    shop.do(ReportRecovery(new_review(shop.time, connected)))
    catch_up(shop)
    assert len(rows(shop, modified_since=shop.time)) == 4


def test_prices_are_recorded_from_version_10_and_up_to_a_limit():
    def recorded():
        catch_up(shop)
        return [each.regular for each in prices.prices_of(rows(shop)["hat"])]

    shop = HatShop(versions.V9)
    shop.edit("hat", 1100)
    assert recorded() == []
    shop = HatShop()
    assert recorded() == [1000]
    shop.edit("hat", 1200)
    assert recorded() == [1000, 1200]
    shop.edit("hat", description="Felt")
    assert recorded() == [1000, 1200]
    for price in range(1, 21):
        shop.edit("hat", price)
        catch_up(shop)
    assert recorded() == list(range(5, 21))
