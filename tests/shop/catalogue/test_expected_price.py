"""A change with ``expected_price`` never overwrites a price that was edited since."""

import pytest

from cartnet.base.errors import ApiError
from tests.shop.market import Market
from tests.shop.refusals import error_of

RAISE_A = {"item": "A", "price": 110, "expected_price": 100}
RAISE_B = {"item": "B", "price": 275, "expected_price": 250}


@pytest.fixture
def market():
    market = Market()
    yield market
    market.stop()


def staff(market, call, **args):
    return market.ask(call, market.operator, **args)


def prices(market):
    return [each["price"] for each in staff(market, "list_items")["items"]]


def change_item(market, change):
    staff(market, "change_item", **change)


def put_item(market, change):
    staff(market, "put_item", name="New", stock=1, **change)


def change_items(market, *changes):
    items = [dict(each) for each in changes]
    staff(market, "change_items", items=[{"ids": [i.pop("item")], **i} for i in items])


def small_import(market, *changes):
    batch = f"b{changes[0]['price']}"
    staff(market, "stage_items", batch=batch, part=0, items=changes)
    staff(market, "import_items", batch=batch, parts=1)


def stage_job(market, *changes):
    batch = f"b{changes[0]['price']}"
    staff(market, "begin_import", batch=batch)
    staff(market, "add_import_items", batch=batch, part=0, items=changes)
    return {"batch": batch, "count": len(changes)}


def job(market, *changes):
    staff(market, "commit_import", **stage_job(market, *changes))
    market.run(1)


@pytest.mark.parametrize(
    "send", [change_item, put_item, change_items, small_import, job]
)
def test_it_is_compared_with_the_stored_price(market, send):
    staff(market, "put_sale", sale="half", percent="50")
    send(market, RAISE_A)

    with pytest.raises(ApiError) as raised:
        send(market, RAISE_A | {"price": 120})

    assert (raised.value.code, raised.value.details) == ("conflict", {"items": ["A"]})
    assert prices(market) == [110, 250, 999]


@pytest.mark.parametrize("send", [change_items, small_import, job])
def test_all_edited_items_are_named_and_nothing_changes(market, send):
    change_items(market, {"item": "B", "price": 1}, {"item": "C", "price": 2})

    with pytest.raises(ApiError, match="B, C") as raised:
        send(market, RAISE_A, RAISE_B, {"item": "C", "price": 9, "expected_price": 0})

    assert raised.value.details == {"items": ["B", "C"]}
    assert prices(market) == [100, 1, 2]


def test_a_removed_item_is_not_created_again(market):
    staff(market, "remove_item", item="A")

    with pytest.raises(ApiError, match="expected"):
        put_item(market, RAISE_A)


def test_an_edit_of_a_staged_price_cancels_the_job(market):
    commit = stage_job(market, RAISE_A, RAISE_B)
    staff(market, "change_item", item="A", name="Apple", stock=3)
    staff(market, "change_item", item="C", price=5)
    assert staff(market, "get_import")["state"] == "staging"

    staff(market, "change_item", item="B", price=300)

    error = error_of(market, "commit_import", market.operator, **commit)
    assert error.code == "conflict"
    assert "price of B" in error.message
    assert prices(market) == [100, 300, 5]
    job(market, RAISE_A | {"price": 111})
    assert prices(market) == [111, 300, 5]


def test_a_retry_succeeds_although_the_price_has_changed(market):
    for _ in range(2):
        staff(market, "change_item", key="once", **RAISE_A)

    assert prices(market)[0] == 110


def test_it_is_no_change_by_itself(market):
    error = error_of(market, "change_item", market.operator, item="A", expected_price=1)

    assert error.code == "bad_request"
