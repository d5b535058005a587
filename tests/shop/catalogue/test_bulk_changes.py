"""``change_items`` changes, adds and removes several items: all of them, or none."""

import pytest

from cartnet.base.errors import ApiError
from cartnet.base.limits import ITEM_IDS_MAX, SMALL_CATALOGUE_ITEMS_MAX, STOCK_MAX
from cartnet.shop.catalogue import calls
from cartnet.shop.catalogue.commands import ChangeItems, SharedChange
from tests.shop.accounting import assert_conserved
from tests.shop.log_fixture import inventory
from tests.shop.market import Market

HIDE = {"ids": ["A", "B"], "hidden": True}
NEW = {"ids": ["D"], "name": "Date", "price": 4}


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def change(market, *items, **args):
    return market.ask("change_items", market.operator, items=items, **args)


def listed(market):
    items = market.ask("list_items", market.operator)["items"]
    return {each.pop("id"): each for each in items}


def test_changes_adds_and_removes(market):
    shared = {"ids": ["A", "B", "C", "D"], "description_markdown": "**Ripe**"}
    plain = {"ids": ["B"], "description": "Green"}

    change(market, shared, HIDE, NEW, plain, add=["D"], remove=["C", "gone"])

    ripe = {"description": "Ripe", "description_markdown": "**Ripe**"}
    hidden = {"stock": 100, "hidden": True}
    assert listed(market) == {
        "A": {"name": "Item A", "price": 100, **hidden, **ripe},
        "B": {"name": "Item B", "price": 250, **hidden, "description": "Green"},
        "D": {"name": "Date", "price": 4, "stock": 0, **ripe},
    }


def test_one_bad_item_prevents_all_changes(market):
    """A removed item does not come back, and a new one replaces no other."""
    market.ask("remove_item", market.operator, item="C")
    before = listed(market)
    many = [f"i{n}" for n in range(ITEM_IDS_MAX)]
    for item, args, code in (
        (NEW | {"ids": ["C"]}, {}, "not_found"),
        (NEW | {"ids": ["A"]}, {"add": ["A"]}, "conflict"),
        (NEW | {"ids": ["B"]}, {"add": ["B"]}, "conflict"),
        ({"ids": ["D"], "name": "Date"}, {"add": ["D"]}, "not_found"),
        (NEW | {"ids": many}, {"add": many}, "too_large"),
    ):
        with pytest.raises(ApiError) as caught:
            change(market, HIDE, item, remove=["B"], **args)
        assert caught.value.code == code
        assert listed(market) == before


def test_quantity_changes_of_one_item_add_up(market):
    change(market, *({"ids": ["A"], "quantity_change": n} for n in (5, 3)), HIDE)
    assert listed(market)["A"]["stock"] == 108


def test_quantity_change_keeps_sales_and_applies_once(market):
    more = {"ids": ["A"], "quantity_change": 10}
    none = {"ids": ["B"], "quantity_change": -101}
    most = {"ids": ["C"], "quantity_change": STOCK_MAX}
    market.order(market.log_in("s1", "ann"))
    stock = market.stock()

    for _ in range(2):
        change(market, more, none, most, key="k")

    assert [market.stock(item) for item in "ABC"] == [stock + 10, 0, STOCK_MAX]
    market.groups["it"].query(lambda tables: assert_conserved(tables.cursor))
    with pytest.raises(ApiError, match="key was used before"):
        change(market, more, key="k")


def test_audit_log_shows_ids_and_numbers_but_no_texts(market):
    change(market, NEW | {"description": "Secret"}, add=["D"], remove=["C"])

    assert market.acts[-1].args == {
        "items": (NEW | {"ids": ("D",), "description": "(not shown)"},),
        "add": ("D",),
        "remove": ("C",),
    }


def test_arguments_and_command_have_the_same_fields():
    fields = calls.SharedChangeArgs.__struct_fields__
    assert sorted(fields) == sorted(SharedChange.__struct_fields__)


@pytest.mark.full
def test_size_limit_applies_to_the_result():
    """Until older releases are shut out, a full catalogue can only swap items."""
    group = inventory()

    def add(*ids, remove=()):
        new = SharedChange(ids=ids, name="x", price=1)
        return group.do(ChangeItems(None, None, (new,), ids, remove))

    ids = [f"i{n}" for n in range(SMALL_CATALOGUE_ITEMS_MAX - 3)]
    for start in range(0, len(ids), ITEM_IDS_MAX):
        assert add(*ids[start : start + ITEM_IDS_MAX]).revision

    assert add("D", "E", remove=("A",)).code == "too_large"
    assert add("D", remove=("A",)).revision
