"""The orders that staff enter belong to the account that they pick, or to a guest."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.base import versions
from tests.shop.kept_orders.shop import EMAIL, PASSWORD, Shop
from tests.shop.refusals import code_of, reason_of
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

pytestmark = pytest.mark.standard

LOGIN = {"username": "kim", **PASSWORD}


@pytest.fixture
def shop():
    shop = Shop()
    shop.ask("create_account", email="kim@example.com", **LOGIN)
    shop.kim = shop.ask("login", **LOGIN)["session"]
    yield shop
    shop.stop()


def test_the_picked_account_gets_the_order(shop):
    orders = [enter(shop, PHONE_ORDER, user="Kim") for _ in range(4)]

    assert shop.ids(shop.kim) == {order["id"] for order in orders}
    assert orders[0]["staff_entry"] == {"by": "operator"}


def test_its_orders_follow_the_accounts_new_address(shop):
    order = enter(shop, PHONE_ORDER, user="kim", contact={"email": "kim@example.com"})
    copy = enter(shop, draft(shop, order)["arguments"])
    orders = order, copy, shop.add_to(order, "kim@example.com")

    shop.ask("change_account", shop.kim, email="new@example.com", **PASSWORD)

    for each in orders:
        assert reread(shop, each)["contact"]["email"] == "new@example.com"


def test_an_equal_address_gives_no_account_an_order(shop):
    enter(shop, PHONE_ORDER, contact={"email": "kim@example.com"})
    assert shop.ids(shop.kim) == set()


@pytest.mark.parametrize("user", ["nobody", "~", "~guest", "operator"])
def test_an_unknown_account_is_not_found(shop, user):
    assert code_of(enter, shop, PHONE_ORDER, user=user) == "not_found"


def test_picking_an_account_needs_the_right_customers(shop):
    clerk = token(shop, "clerk", "orders")
    assert code_of(enter, shop, PHONE_ORDER, clerk, user="kim") == "forbidden"


def test_a_retry_outlives_the_account(shop):
    order = enter(shop, CASH_SALE, user="kim", key="k")
    shop.ask("delete_account", shop.kim, **PASSWORD)

    again = enter(shop, CASH_SALE, user="kim", key="k")

    assert (again["id"], again["user"]) == (order["id"], "~")
    assert code_of(enter, shop, CASH_SALE, user="kim") == "not_found"


def test_a_name_that_is_reused_during_the_checkout_gets_no_order(shop, monkeypatch):
    with monkeypatch.context() as patch:
        inventory = shop.groups["it"].members["it0"]
        patch.setattr(inventory, "propose", lambda _: Deferred())
        assert code_of(enter, shop, PHONE_ORDER, user="kim", key="k") == "timeout"
        shop.ask("delete_account", shop.kim, **PASSWORD)
        shop.ask("create_account", **LOGIN)

    assert enter(shop, PHONE_ORDER, user="kim", key="k")["user"].startswith("~")


def test_linked_orders_inherit_the_owner_and_refuse_another(shop):
    order = shop.buy()
    addition = shop.add_to(order, EMAIL.upper())
    cancel(shop, order)
    arguments = draft(shop, order)["arguments"]

    assert code_of(enter, shop, arguments, user="kim") == "bad_request"
    assert [addition["user"], enter(shop, arguments)["user"]] == ["ada", "ada"]


@pytest.mark.parametrize(
    ("contact", "is_inherited"),
    [({"email": "bob@example.com"}, False), ({"email": EMAIL}, True), ({}, True)],
)
def test_a_linked_order_for_a_stranger_is_a_guests(shop, contact, is_inherited):
    """The order has neither address, and the account has ``EMAIL``."""
    order = shop.correct(shop.buy(), "work@example.com")
    added = {"copied_from": order["id"], "ships_with": order["id"]}
    addition = enter(shop, PHONE_ORDER, contact=contact, **added)
    cancel(shop, order)

    successor = enter(shop, draft(shop, order)["arguments"], contact=contact)

    linked = {addition["id"], successor["id"]} if is_inherited else set()
    assert shop.ids() == {order["id"], *linked}


def test_a_plain_copy_inherits_only_with_the_same_address(shop):
    arguments = draft(shop, shop.buy())["arguments"]

    assert enter(shop, arguments)["user"] == "ada"
    assert enter(shop, arguments, user="kim")["user"] == "kim"
    for contact in {"email": "eve@example.com"}, {}:
        assert enter(shop, arguments, contact=contact)["user"].startswith("~")


def test_the_erased_owner_is_not_inherited(shop):
    shop.finish(order := shop.buy())
    shop.ask("delete_account", shop.ada, **PASSWORD)

    exchange = enter(shop, PHONE_ORDER, copied_from=order["id"], returned=[MUG])

    assert exchange["user"] not in ("~", "ada")


def test_only_an_assigned_order_leaves_with_a_strangers_address(shop):
    own, picked = shop.buy(), enter(shop, PHONE_ORDER, user="kim")
    addition = shop.add_to(own)
    copy = enter(shop, draft(shop, own)["arguments"])
    assert shop.correct(picked, "KIM@example.com")["user"] == "kim"

    for order in own, picked, copy:
        shop.correct(order, "stranger@example.com")

    assert (shop.ids(), shop.ids(shop.kim)) == ({own["id"], addition["id"]}, set())
    assert reread(shop, picked)["user"] != reread(shop, copy)["user"]


@pytest.mark.parametrize("to_cart", [False, True])
def test_the_customer_cannot_cancel_it(shop, to_cart):
    args = {"order": enter(shop, PHONE_ORDER, user="kim")["id"], "to_cart": to_cart}
    assert reason_of(shop.ask, "cancel_order", shop.kim, **args) == "staff_entry"


def test_it_does_not_count_towards_the_limit_on_unpaid_units(shop):
    shop.change_settings(unpaid_pieces=3)
    enter(shop, PHONE_ORDER, user="kim")

    shop.buy(shop.kim, {"mug": 3})

    assert code_of(shop.buy, shop.kim, {"mug": 1}) == "too_large"


def test_nothing_is_inherited_before_the_upgrade():
    shop = Shop(version=versions.V14)
    assert shop.add_to(shop.buy(), EMAIL)["user"].startswith("~")
    shop.stop()
