"""The catalogue's part of pre-orders and text fields."""

from calendar import monthrange
from collections.abc import Iterator
from itertools import product

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.api.field_types import is_valid
from cartnet.shop.catalogue.details import PreorderDate
from tests.shop.market import Market

DATE = "2027-03-31"


@pytest.fixture
def market() -> Iterator[Market]:
    market = Market()
    yield market
    market.stop()


def change(market: Market, **fields: object) -> None:
    market.ask("change_items", market.operator, items=[{"ids": ["A"], **fields}])


def test_goods_arrive_once_and_never_too_few(market: Market) -> None:
    change(market, preorder_date=DATE, stock=5)
    arrival = {"preorder_date": "", "expected_preorder_date": DATE}

    with pytest.raises(ApiError) as short:
        change(market, quantity_change=-6, **arrival)
    change(market, quantity_change=2, **arrival)
    with pytest.raises(ApiError) as repeated:
        change(market, quantity_change=2, **arrival)

    assert short.value.details["reason"] == "too_few_units"
    assert repeated.value.details["reason"] == "preorder_changed"
    item = market.ask("get_item", market.operator, item="A")
    assert (item["stock"], item.get("preorder_date")) == (7, None)


def test_list_announces_only_fields_with_a_value(market: Market) -> None:
    change(market, preorder_date="", text_field={"label": ""}, variant_position=0)
    assert "has_selling_fields" not in market.ask("list_items", market.operator)

    change(market, text_field={"label": "Name"})
    assert market.ask("list_items", market.operator)["has_selling_fields"]


def add_variant(market: Market, call: str) -> None:
    staff, new = market.operator, {"name": "N", "price": 1, "variant_position": 2}
    if call == "change_items":
        sibling = {"ids": ["B"], "variant_position": 1}
        market.ask(call, staff, items=[sibling, {"ids": ["x"], **new}], add=["x"])
    else:
        market.ask(call, staff, batch="b", part=0, items=[{"item": "x", **new}])
        market.ask("import_items", staff, batch="b", parts=1)


@pytest.mark.parametrize("call", ["change_items", "stage_items"])
def test_new_variants_keep_their_order(market, call) -> None:
    add_variant(market, call)
    assert market.ask("get_item", item="x")["variant_position"] == 2


def test_a_key_repeats_a_text_field(market: Market) -> None:
    args = {"item": "A", "text_field": {"label": "Name"}}
    call = market.clients["it"].call
    for _ in range(2):
        market.wait(
            call("change_item", args, session=market.operator, key="k", resend=False)
        )


def test_exactly_the_days_of_the_calendar_are_valid() -> None:
    for year, month, day in product(range(2026, 2041), range(1, 13), range(33)):
        exists = 1 <= day <= monthrange(year, month)[1]
        assert is_valid(f"{year}-{month:02}-{day:02}", PreorderDate) == exists


@pytest.mark.parametrize("date", ["2027-02-30", "20270331", "soon"])
def test_invalid_dates(market: Market, date: str) -> None:
    with pytest.raises(ApiError, match="preorder_date must be"):
        change(market, preorder_date=date)
