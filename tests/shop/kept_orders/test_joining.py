"""A guest's orders join an account at a login, if they have its email address."""

import pytest

from cartnet.shop.orders.rules import by_id
from tests.shop.kept_orders.shop import EMAIL, PASSWORD
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import MUG, enter, link, reread

pytestmark = pytest.mark.standard


def test_the_account_gets_the_order_and_no_event_is_recorded(shop, shard):
    shop.ask("change_account", shop.ada, email=EMAIL.upper(), **PASSWORD)
    order = shop.buy(guest := shop.new_guest(shard))

    shop.log_in_after(guest)

    [joined] = shop.ask("list_orders", shop.ada)["orders"]
    assert joined == {**order, "user": joined["user"]}
    found = shop.staff("find_orders", user="Ada")["orders"]
    assert [each["id"] for each in found] == [order["id"]]
    assert shop.ids(guest) == set()
    assert shop.groups[shard].query(lambda t: by_id(t, order["id"])).key is None


@pytest.mark.parametrize("email", ["", "bob@example.com", "a.da@example.com"])
def test_the_next_person_on_the_browser_gets_nothing(shop, shard, email):
    shop.ask("change_account", shop.bob, email=email, **PASSWORD)
    order = shop.buy(guest := shop.new_guest(shard))

    shop.log_in_after(guest, "bob")

    assert (shop.ids(shop.bob), shop.ids(guest)) == (set(), {order["id"]})
    assert "other_shards" not in shop.ask("get_account", shop.bob)


def test_only_a_live_guests_session_and_the_right_password_count(shop, shard):
    shop.buy(shop.bob)  # This order has Ada's address too.
    shop.buy(guest := shop.new_guest(shard))
    wrong = {"username": "ada", "password": "wrong horse"}
    assert code_of(shop.ask, "login", guest, **wrong) == "unauthenticated"
    shop.ask("logout", guest)

    for former in guest, shop.bob, shop.operator, "s9.unknown", None:
        assert shop.ids(shop.log_in_after(former)) == set()


def test_linked_orders_join_unless_they_have_another_address(shop, shard):
    order = shop.buy(guest := shop.new_guest(shard))
    added = {"lines": [MUG], "copied_from": order["id"], "ships_with": order["id"]}
    own = shop.add_to(order), enter(shop, added, address=order["address"])
    shop.add_to(order, "eve@example.com")

    shop.log_in_after(guest)

    later = shop.add_to(order)
    assert shop.ids() == {each["id"] for each in (order, *own, later)}


def test_typing_an_additions_address_does_not_give_its_link(shop):
    order = shop.buy()
    shop.add_to(order, "bob@example.com")

    shop.ask("change_account", shop.ada, email="bob@example.com", **PASSWORD)

    changed = shop.ask("get_order", shop.ada, order=order["id"])
    assert changed["contact"]["email"] == "bob@example.com"
    assert [each.get("access_key") for each in changed["additions"]] == [None]


def test_staff_change_the_address_on_all_shards_in_their_own_name(shop, shard):
    order = shop.joined(shard)
    old = link(shop, order)

    shop.staff("change_account", user="ada", email="new@example.com")

    changed = reread(shop, order)
    assert changed["contact"]["email"] == "new@example.com"
    assert changed["changes"][-1]["by"] == "operator"
    assert code_of(shop.ask, "view_order", **old) == "not_found"


def test_a_wrong_password_changes_no_order(shop, shard):
    order = shop.joined(shard)
    change = {"email": "new@example.com", "password": "wrong horse"}

    assert code_of(shop.ask, "change_account", shop.ada, **change) == "forbidden"
    assert reread(shop, order)["contact"]["email"] == EMAIL


def test_deleting_the_account_waits_for_the_order(shop, shard):
    order, own = shop.joined(shard), shop.buy()
    shop.finish(own)

    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "conflict"

    assert all("contact" in reread(shop, each) for each in (order, own))


def test_the_account_cannot_cancel_a_paid_order_or_name_an_alias(shop, shard):
    paid, unpaid = shop.joined(shard), shop.joined("s2")
    shop.pay(paid)
    forged = {"order": unpaid["id"], "alias": unpaid["user"]}

    assert code_of(shop.ask, "cancel_order", shop.ada, order=paid["id"]) == "conflict"
    assert code_of(shop.ask, "cancel_order", shop.bob, **forged)
    assert reread(shop, unpaid)["status"] == "unpaid"
