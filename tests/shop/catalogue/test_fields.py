"""Sale prices, untracked stock, named options, several pictures and large values."""

from collections.abc import Iterator
from typing import Any

import pytest

from cartnet.base.errors import ApiError
from cartnet.base.limits import PRICE_MAX, STOCK_MAX
from tests.shop.market import Market


@pytest.fixture
def market() -> Iterator[Market]:
    market = Market()
    yield market
    market.stop()


def change(market: Market, **fields: Any) -> dict[str, Any]:
    market.ask("change_item", market.operator, item="A", **fields)
    item: dict[str, Any] = market.ask("get_item", item="A")
    return item


def test_fields_are_set_and_cleared(market):
    plain = market.ask("get_item", item="A")
    options = {"Size": "M", "Colour": "Blue"}
    item = change(market, compare_at_price=150, options=options, pictures=["a.png"])
    assert list(item["options"].items()) == list(options.items())
    assert (item["option"], item["picture"]) == ("M / Blue", "a.png")
    assert item["compare_at_price"] == 150
    assert change(market, compare_at_price=0, options={}, pictures=[]) == plain


def test_released_picture_field_is_the_first_picture(market):
    assert "pictures" not in change(market, picture="a.png")
    change(market, pictures=["b.png", "c.png"])
    assert change(market, picture="d.png")["pictures"] == ["d.png", "c.png"]
    assert not change(market, picture="").keys() & {"picture", "pictures"}


def test_untracked_stock_never_changes(market):
    assert change(market, track_stock=False)["stock"] == STOCK_MAX
    session = market.log_in("s1", "ann")
    market.ask("add_to_cart", session, item="A", quantity=500)
    order = market.ask("checkout", session)
    market.ask("update_inventory", market.operator, item="A", quantity_change=-5)
    assert change(market, stock=3)["stock"] == STOCK_MAX

    market.ask("cancel_order", market.operator, order=order["id"])
    assert change(market, price=1)["stock"] == STOCK_MAX
    assert change(market, track_stock=True)["stock"] == 0


def test_total_above_2_to_the_53_takes_no_stock(market):
    change(market, price=PRICE_MAX, name="ไ" * 255)
    session = market.log_in("s1", "ann")
    market.ask("add_to_cart", session, item="A", quantity=10)
    with pytest.raises(ApiError) as raised:
        market.ask("checkout", session)
    assert raised.value.code == "too_large"
    assert market.ask("get_item", item="A")["stock"] == 100

    market.ask("set_quantity", session, item="A", quantity=9)
    assert market.ask("checkout", session)["total"] == 9 * PRICE_MAX


@pytest.mark.parametrize(
    "fields",
    [
        {"options": {"": "M"}},
        {"options": {"Size": "a\nb"}},
        {"options": dict.fromkeys("abcdef", "x")},
        {"pictures": [""]},
        {"pictures": ["javascript:alert(1)"]},
        {"pictures": ["a.png"] * 13},
        {"compare_at_price": PRICE_MAX + 1},
        {"category": "x" * 256},
    ],
)
def test_invalid_values_name_their_field(market, fields):
    with pytest.raises(ApiError) as raised:
        change(market, **fields)
    assert raised.value.details["field"].split(".")[0] in fields


@pytest.mark.parametrize(
    ("name", "expected"),
    [("Linen shirt", "Linen shirt (L / Red)"), ("Shirt, red, L", "Shirt, red, L")],
)
def test_lines_name_the_chosen_options(market, name, expected):
    change(market, name=name, options={"Size": "L", "Colour": "Red"})
    market.run(1)  # The balancer's cache follows.
    session = market.log_in("s1", "ann")
    cart = market.ask("add_to_cart", session, item="A", quantity=1)
    quote, order = market.ask("quote", session), market.ask("checkout", session)
    lines = [*cart["items"], *quote["lines"], *order["lines"]]
    assert [line["name"] for line in lines] == [expected] * 3


def test_released_option_field_replaces_the_named_options(market):
    change(market, options={"Size": "M"})
    assert change(market, option="M")["options"] == {"Size": "M"}
    assert "options" not in change(market, option="XL")
