"""The rights and arguments of ``create_order`` and ``quote_order``."""

import pytest

from cartnet.base.limits import CART_LINES_MAX
from tests.shop.books.bookshop import ADDRESS
from tests.shop.refusals import code_of, error_of, refusal
from tests.shop.staff_orders.entries import CASH_SALE, MUG, PHONE_ORDER, enter, token

BOTH_CALLS = pytest.mark.parametrize("call", ["create_order", "quote_order"])


@BOTH_CALLS
def test_rights(shop, call):
    def ask(session, **changes):
        return shop.ask(call, session, key="k", **{**PHONE_ORDER, **changes})

    clerk, cashier = token(shop, "clerk", "orders"), token(shop, "till", "payments")

    assert code_of(ask, None) == "unauthenticated"
    assert code_of(ask, shop.ada) == code_of(ask, cashier) == "forbidden"
    assert code_of(ask, clerk, lines=[{**MUG, "price": 0}]) == "forbidden"
    assert code_of(ask, clerk, shipping_price=0) == "forbidden"
    assert code_of(ask, clerk, paid={"by": "cash"}, expected_total=2480) == "forbidden"
    assert code_of(ask, clerk, by="operator") == "bad_request"
    assert shop.stock("mug") == 10_000
    assert ask(clerk)["total"] == 2480


@BOTH_CALLS
def test_invalid_arguments_name_their_field(shop, call):
    many = [{"item": f"i{n}", "quantity": 1} for n in range(CART_LINES_MAX + 1)]
    for field, changes in [
        ("lines", {"lines": []}),
        ("lines", {"lines": many}),
        ("lines", {"lines": [MUG, {**MUG, "price": 1}]}),
        ("lines.0.quantity", {"lines": [{**MUG, "quantity": 0}]}),
        ("lines.0.price", {"lines": [{**MUG, "price": -1}]}),
        ("paid.by", {"paid": {"by": "stripe"}}),
        ("payment_method", {"payment_method": "bank_transfer"}),
        ("shipping_method", {"shipping_method": "pickup"}),
        ("shipping_price", {"shipping_price": 0}),
        ("address.country", {"address": {**ADDRESS, "country": "QQ"}}),
    ]:
        found = refusal(shop.staff, call, key="k", **{**CASH_SALE, **changes})
        assert found == ("bad_request", field)


def test_order_needs_a_key_and_a_paid_one_its_total(shop):
    error = error_of(shop, "create_order", shop.operator, **CASH_SALE)

    assert (error.code, "idempotency key" in error.message) == ("bad_request", True)
    found = refusal(enter, shop, CASH_SALE, expected_total=None)
    assert found == ("bad_request", "expected_total")


def test_refusals_of_the_inventory_leave_no_order(shop):
    too_many = [{**MUG, "quantity": 10_001}]

    assert code_of(enter, shop, PHONE_ORDER, lines=too_many) == "out_of_stock"
    assert code_of(enter, shop, CASH_SALE, expected_total=1989) == "price_changed"
    assert refusal(enter, shop, CASH_SALE, paid=None) == ("bad_request", "paid")
    assert refusal(enter, shop, {"lines": [MUG]}) == ("bad_request", "address")
    assert shop.staff("find_orders")["orders"] == []
    assert shop.stock("mug") == 10_000


@pytest.mark.parametrize(
    ("args", "total"),
    [
        ({**CASH_SALE, "expected_total": None, "discount_code": "ten"}, 1791),
        ({**PHONE_ORDER, "shipping_method": "pickup"}, 1990),
        ({**PHONE_ORDER, "lines": [{**MUG, "price": 5}], "shipping_price": 7}, 12),
    ],
)
def test_quote_agrees_with_the_order_and_changes_nothing(shop, args, total):
    shop.staff("put_discount", code="TEN", percent="10")
    entries = [len(group.entries) for group in shop.groups.values()]

    quote = shop.staff("quote_order", **args)

    assert [len(group.entries) for group in shop.groups.values()] == entries
    order = enter(shop, args, expected_total=total)
    assert (quote["version"], quote["total"]) == (0, total)
    assert quote["taxes"] == order["taxes"]


def test_quote_ignores_the_stock_and_names_what_is_missing(shop):
    quote = shop.staff("quote_order", lines=[{**MUG, "quantity": 10_001}])
    lines = [{"item": "gone", "quantity": 1}]
    unknown = error_of(shop, "quote_order", shop.operator, lines=lines)

    assert quote["needs"] == "address"
    assert (unknown.code, unknown.details) == ("not_found", {"item": "gone"})


@pytest.mark.standard
def test_largest_order(shop):
    items = [f"{n:064}" for n in range(CART_LINES_MAX)]
    for item in items:
        shop.staff("put_item", item=item, name="N", price=1, stock=1)
    lines = [{"item": item, "quantity": 1, "price": 10**9} for item in items]

    order = enter(shop, CASH_SALE, lines=lines, expected_total=10**9 * len(items))

    assert [line["item"] for line in order["lines"]] == items
    assert len(shop.documents(order)[0]["lines"]) == len(items)
