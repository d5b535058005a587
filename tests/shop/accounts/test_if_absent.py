"""With ``if_absent``, adding a staff member or a sale replaces nothing."""

from functools import partial

import pytest

from cartnet.base.errors import ApiError
from tests.shop.market import Market


@pytest.fixture
def market():
    market = Market()
    market.ask("create_account", username="ada", password="correct horse")
    yield market
    market.stop()


def rights_after(market, *rights, **options):
    put = partial(market.ask, "put_staff", market.operator, user="Ada")
    return [each["rights"] for each in put(rights=rights, **options)["staff"]]


def put_sale(market, percent, **options):
    sale = {"sale": "May", "percent": percent, "starts_at": 4_000_000_000}
    return market.ask("put_sale", market.operator, **sale, **options)["percent"]


def test_staff_member(market):
    rights = ["orders", "settings"]
    for _ in range(2):
        assert rights_after(market, *rights, if_absent=True) == [rights]

    for other in (["orders"], []):
        with pytest.raises(ApiError, match="already on the staff"):
            rights_after(market, *other, if_absent=True)

    assert rights_after(market, "orders") == [["orders"]]


def test_sale(market):
    for _ in range(2):
        assert put_sale(market, "10", if_absent=True, key="first") == "10"

    with pytest.raises(ApiError, match="Another sale has this name"):
        put_sale(market, "50", if_absent=True)

    assert put_sale(market, "20") == "20"
