"""The orders that block an erasure, and the payment references that it removes."""

import json

import pytest

from cartnet.base.errors import ApiError
from cartnet.shop.order_index.indexer import read_batch
from cartnet.shop.order_index.machine import LookupRow
from tests.shop.books.bookshop import Bookshop
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import MUG, PHONE_ORDER, cancel, enter, reread

TYPED = "Eve Quill, order 1"


@pytest.fixture
def shop():
    shop = Bookshop()
    login = {"username": "eve", "password": "correct horse"}
    shop.ask("create_account", **login)
    shop.eve = shop.ask("login", **login)["session"]
    yield shop
    shop.stop()


def ship(shop, order):
    return shop.staff("mark_order", order=order["id"], delivery="shipped")


def test_unsettled_exchange_keeps_its_account(shop):
    original = ship(shop, shop.pay(shop.buy(shop.eve, {"mug": 1})))
    units = {"returned": [MUG], "lines": [MUG]}
    quote = shop.staff("quote_exchange", order=original["id"], **units)
    free = cancel(shop, enter(shop, quote["arguments"]))
    assert reread(shop, free)["exchange_problem"]["reason"] == "refund_missing"

    with pytest.raises(ApiError, match="has open orders") as refused:
        shop.staff("delete_account", user="eve")

    assert refused.value.details == {"orders": [free["id"]]}
    [refund] = shop.refund(original, lines=[MUG])["refunds"]
    shop.staff("confirm_refund", order=original["id"], refund=refund["id"])
    shop.staff("delete_account", user="eve")
    assert reread(shop, free)["user"] == "~"


def pay(shop, order, reference=TYPED):
    payment = {"order": order["id"], "amount": order["total"], "reference": reference}
    return shop.staff("confirm_payment", **payment)


def terms(shop):
    def select(tables):
        return [row.term for row in tables.select(LookupRow, "TRUE")]

    return {term for name in shop.shards for term in shop.groups[name].query(select)}


@pytest.mark.parametrize(
    ("method", "is_erased"),
    [("bank_transfer", True), ("on_delivery", True), ("outside", False)],
)
def test_payment_method_decides_about_the_reference(shop, method, is_erased):
    shop.change_settings(payment_methods=[{"id": method}])
    order = ship(shop, pay(shop, shop.buy(shop.eve)))
    shop.staff("find_buyers")
    assert TYPED.lower() in terms(shop)

    shop.staff("delete_account", user="eve")

    assert ("Quill" not in json.dumps(reread(shop, order))) == is_erased
    assert (TYPED.lower() not in terms(shop)) == is_erased
    assert (shop.staff("find_orders", text=TYPED)["orders"] == []) == is_erased


def test_erased_reference_still_tells_a_retry_from_a_second_payment(shop):
    order = ship(shop, pay(shop, shop.buy(shop.eve)))
    shop.staff("delete_account", user="eve")

    assert "Quill" not in json.dumps(pay(shop, order))
    assert shop.staff("list_unmatched_payments")["payments"] == []

    assert code_of(pay, shop, order, "again") == "conflict"
    [second] = shop.staff("list_unmatched_payments")["payments"]
    assert second["reference"] == "again"


@pytest.mark.parametrize("reference", [TYPED, "mug", None])
def test_reference_of_an_order_entered_as_paid(shop, reference):
    """The order stays in the index, even if the reference was also its SKU."""
    paid = {"paid": {"by": "transfer", "reference": reference}, "expected_total": 2480}
    order = ship(shop, enter(shop, PHONE_ORDER | paid))
    shop.staff("find_buyers")

    shop.staff("erase_guest", **PHONE_ORDER["contact"])
    shop.staff("find_buyers")

    stored = reread(shop, order)["payment"]["reference"]
    assert stored.startswith("erased-" if reference else "transfer")
    assert {"mug", stored} <= terms(shop)
    assert TYPED.lower() not in terms(shop)


def test_indexer_that_read_before_the_erasure_adds_no_reference(shop):
    ship(shop, pay(shop, shop.buy(shop.eve)))
    shop.run(2)
    batches = [
        (shop.groups[n], shop.groups[n].query(read_batch)[0]) for n in shop.shards
    ]
    assert "quill" in str(batches)
    shop.staff("delete_account", user="eve")

    for group, command in batches:
        shop.wait(group.members[group.group.names[0]].propose(command))
    shop.staff("find_buyers")

    assert "mug" in terms(shop)
    assert TYPED.lower() not in terms(shop)
