"""Plain copies, and the discounts that let them repeat an order's amounts."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.base import versions
from cartnet.shop.orders import copies
from tests.shop.books.bookshop import Bookshop
from tests.shop.memory import EPOCH
from tests.shop.refusals import code_of, reason_of, refusal
from tests.shop.staff_orders.entries import (
    CASH_SALE,
    MUG,
    PHONE_ORDER,
    cancel,
    draft,
    enter,
    reread,
    token,
)
from tests.shop.staff_orders.random_copies import copy_random_orders

REDUCED = [{**MUG, "discount": 90}]


@pytest.mark.standard
@pytest.mark.parametrize(
    "seed", [0, 1, *(pytest.param(n, marks=pytest.mark.full) for n in range(2, 12))]
)
def test_random_copies_have_their_originals_amounts(shop, seed):
    async def ask(call, session, **args):
        key = shop.environment.token_bytes(8).hex()
        return shop.ask(call, session, key=key, **args)

    async def staff(call, **args):
        return await ask(call, shop.operator, **args)

    shop.change_settings(prices_include_tax=seed % 2 == 0)
    shop.wait(Deferred.fromCoroutine(copy_random_orders(staff, ask, seed, 20, EPOCH)))


def test_original_lists_its_copies_for_staff_only(shop):
    original = shop.buy()

    made = [enter(shop, draft(shop, original)["arguments"]) for _ in range(6)]

    listed = [
        {"id": c["id"], "number": c["number"], "status": "unpaid", "replaces": False}
        for c in made
    ]
    assert reread(shop, original)["copies"] == draft(shop, original)["copies"] == listed
    assert "copies" not in shop.ask("get_order", shop.ada, order=original["id"])


def test_many_plain_copies_do_not_hide_a_successor(shop, monkeypatch):
    monkeypatch.setattr(copies, "COPIES_LISTED_MAX", 2)
    original = cancel(shop, shop.buy())

    made = [enter(shop, draft(shop, original)["arguments"])["id"] for _ in range(4)]

    assert [each["id"] for each in reread(shop, original)["copies"]] == made[::3]


def test_original_of_a_plain_copy_need_not_exist(shop):
    copy = enter(shop, PHONE_ORDER, copied_from="0123456789abcdef-7")

    assert copy["staff_entry"]["copied_from"] == "0123456789abcdef-7"


def test_shard_of_the_previous_format_copies_without_listing():
    shop = Bookshop(version=versions.V10)
    original = shop.buy()

    copy = enter(shop, draft(shop, original)["arguments"])

    assert copy["total"] == original["total"]
    assert "copies" not in reread(shop, original)
    assert shop.pay(cancel(shop, original))["payment"]["refund"] == "due"
    shop.stop()


def test_staff_without_payments_get_todays_prices_and_the_code(shop):
    shop.staff("put_discount", code="TEN", percent="10")
    original = cancel(shop, shop.buy(units={"mug": 1}, discount_code="TEN"))
    shop.staff("change_item", item="mug", price=3000)
    packer = token(shop, "packer", "orders")

    drafted = draft(shop, original, packer)

    assert drafted["original_total"] == 1791 + 490
    assert enter(shop, drafted["arguments"], packer)["total"] == 2700 + 490


def test_staff_without_payments_copy_a_counter_sale_as_a_pickup(shop):
    packer = token(shop, "packer", "orders")

    arguments = draft(shop, enter(shop, CASH_SALE), packer)["arguments"]

    assert enter(shop, arguments, packer)["shipping_method"]["id"] == "pickup"


def test_draft_leaves_out_what_the_shop_no_longer_has(shop):
    original = shop.buy()
    shop.staff("remove_item", item="book")
    shop.staff("change_item", item="mug", hidden=True)
    express = {"id": "express", "name": "Express", "price": 990, "countries": ["*"]}
    shop.change_settings(shipping_methods=[express])

    drafted = draft(shop, original)

    assert drafted["missing"] == [{"item": "book", "name": "Book"}]
    assert enter(shop, drafted["arguments"])["total"] == 3 * 1990 + 490


def test_percentage_is_spread_like_a_code(shop):
    shop.staff("put_discount", code="OFF", percent="12.5")
    args = {**PHONE_ORDER, "lines": [MUG, {"item": "book", "quantity": 3}]}
    with_code = enter(shop, args, discount_code="OFF")

    order = enter(shop, args, discount_percent="12.5")

    assert (order["discount"], order["lines"]) == (567, with_code["lines"])


def test_discount_can_make_a_line_free_but_no_cheaper(shop):
    def total(discount):
        return enter(shop, PHONE_ORDER, lines=[{**MUG, "discount": discount}])["total"]

    assert total(1990) == 490
    assert reason_of(total, 1991) == "discount_too_large"


@pytest.mark.parametrize("discount", [{"lines": REDUCED}, {"discount_percent": "5"}])
def test_discount_needs_payments(shop, discount):
    packer = token(shop, "packer", "orders")

    assert code_of(enter, shop, PHONE_ORDER, packer, **discount) == "forbidden"


@pytest.mark.parametrize(
    ("changes", "field"),
    [
        ({"lines": REDUCED, "discount_code": "TEN"}, "discount_code"),
        ({"discount_percent": "5", "discount_code": "TEN"}, "discount_code"),
        ({"lines": REDUCED, "discount_percent": "5"}, "discount_percent"),
        ({"replaces": True}, "copied_from"),
        ({"returned": [MUG]}, "copied_from"),
        ({"returned": [MUG, MUG], "copied_from": "a-1"}, "returned"),
        ({"returned": [MUG], "replaces": True, "copied_from": "a-1"}, "returned"),
    ],
)
def test_contradictions(shop, changes, field):
    assert refusal(enter, shop, PHONE_ORDER, **changes) == ("bad_request", field)
