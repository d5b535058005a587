"""An outdated edit is refused, and so is a condition that a group cannot check."""

from functools import partial

import pytest

from cartnet.base import versions
from cartnet.base.errors import ApiError
from tests.shop.market import Market

SALE = {"sale": "May", "percent": "10", "starts_at": 4_000_000_000}
CODE = {"code": "MAY", "percent": "10"}
STAFF = {"user": "ada", "rights": ["orders", "settings"]}
PAGE = {"slug": "terms", "title": "T", "text": "a"}
LISTS = {"staff": "staff", "sale": "sales", "discount": "discounts"}


@pytest.fixture
def market(request):
    market = Market(version=getattr(request, "param", versions.NEWEST))
    market.ask("create_account", username="ada", password="correct horse")
    yield market
    market.stop()


@pytest.mark.parametrize(
    ("kind", "first", "change", "removal"),
    [
        ("staff", STAFF, {"rights": ["orders"]}, ("put_staff", STAFF | {"rights": []})),
        ("sale", SALE, {"excluded_items": ["a"]}, ("remove_sale", {"sale": "May"})),
        ("discount", CODE, {"uses": 3}, ("remove_discount", {"code": "MAY"})),
    ],
)
def test_outdated_edit(market, kind, first, change, removal):
    put = partial(market.ask, f"put_{kind}", market.operator)

    def listed():
        return market.ask(f"list_{LISTS[kind]}", market.operator)[LISTS[kind]]

    def assert_refused(version):
        before = listed()
        with pytest.raises(ApiError, match="changed or removed") as refused:
            put(**first, expected_version=version)
        assert refused.value.code == "conflict"
        assert listed() == before

    put(**first)
    opened = listed()[0]["version"]
    for _ in range(2):  # The second is a retry.
        put(**first | change, expected_version=opened, key="edit")
    assert_refused(opened)

    changed = listed()[0]["version"]
    market.ask(removal[0], market.operator, **removal[1])
    assert_refused(changed)
