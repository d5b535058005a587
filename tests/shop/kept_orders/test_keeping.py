"""``keep_order`` gives a guest's order to an account, on one shard or two."""

import pytest

from cartnet.shop.orders.rules import by_id
from tests.shop.kept_orders.shop import EMAIL, PASSWORD
from tests.shop.refusals import code_of, reason_of
from tests.shop.staff_orders.entries import cancel, draft, enter, link, reread

pytestmark = pytest.mark.standard


def test_the_account_gets_the_order_and_no_event_is_recorded(shop, shard):
    order = shop.buy_as_guest(shard)

    kept = shop.keep(order)

    assert kept == {**order, "user": kept["user"]} == shop.keep(order)
    assert shop.ask("get_order", shop.ada, order=order["id"]) == kept
    assert shop.ask("list_orders", shop.ada) == {"orders": [kept], "next": None}
    found = shop.staff("find_orders", user="Ada")["orders"]
    assert [each["id"] for each in found] == [order["id"]]
    assert shop.ask("list_own_product_reviews", shop.ada, order=order["id"])["products"]
    assert code_of(shop.ask, "get_order", shop.bob, order=order["id"]) == "not_found"


def test_an_equal_address_reveals_no_order(shop, shard):
    order, other = shop.buy_as_guest(shard), shop.kept(shard)

    assert shop.ids() == {other["id"]}
    assert code_of(shop.ask, "get_order", shop.ada, order=order["id"]) == "not_found"


def test_refusals_leave_the_order_and_the_account_alone(shop, shard):
    order = shop.buy_as_guest(shard)
    guest = shop.ask("create_guest")["session"]
    wrong = {"order": order["id"], "access_key": "wrong"}

    assert code_of(shop.ask, "keep_order", shop.ada, **wrong) == "not_found"
    assert code_of(shop.keep, order, guest) == "forbidden"
    assert code_of(shop.keep, order, shop.operator) == "forbidden"
    assert code_of(shop.keep, order, "s1.unknown") == "unauthenticated"

    assert reread(shop, order)["user"] == order["user"]
    assert "other_shards" not in shop.ask("get_account", shop.ada)


def test_another_accounts_order_is_a_conflict(shop, shard):
    order = shop.buy_as_guest(shard)
    shop.keep(order, shop.bob)

    assert reason_of(shop.keep, order) == "has_account"
    assert (shop.ids(), shop.ids(shop.bob)) == (set(), {order["id"]})


def test_an_erased_order_is_not_found(shop, shard):
    order = shop.buy_as_guest(shard)
    private = link(shop, order)
    cancel(shop, order)
    shop.staff("erase_order", order=order["id"])

    assert code_of(shop.ask, "keep_order", shop.ada, **private) == "not_found"


def test_linked_orders_follow_if_they_have_the_same_address(shop, shard):
    order = shop.buy_as_guest(shard)
    addition = shop.add_to(order, "ADA@example.com")
    shop.add_to(order, "eve@example.com")
    cancel(shop, addition)
    successor = enter(shop, draft(shop, addition)["arguments"])
    enter(shop, draft(shop, order)["arguments"])  # A plain copy is its own purchase.

    shop.keep(order)

    assert shop.ids() == {order["id"], addition["id"], successor["id"]}


def test_typing_an_additions_address_gives_neither_its_link_nor_the_order(shop):
    order = shop.buy()
    shop.add_to(order, "bob@example.com")

    shop.ask("change_account", shop.ada, email="bob@example.com", **PASSWORD)

    changed = shop.ask("get_order", shop.ada, order=order["id"])
    assert changed["contact"]["email"] == "bob@example.com"
    assert [each.get("access_key") for each in changed["additions"]] == [None]
    shop.keep(changed)
    assert shop.ids() == {order["id"]}


def test_an_additions_key_does_not_take_the_first_order(shop, shard):
    addition = shop.add_to(shop.buy_as_guest(shard))

    shop.keep(addition)

    assert shop.ids() == {addition["id"]}


def test_a_later_addition_joins_the_kept_order(shop, shard):
    order = shop.kept(shard)
    addition = shop.add_to(order)
    assert shop.ids() == {order["id"], addition["id"]}


def test_a_strangers_address_returns_the_orders_to_guests(shop, shard):
    order = shop.kept(shard)
    addition = shop.add_to(order)
    shop.correct(order, EMAIL.upper())
    assert shop.ids() == {order["id"], addition["id"]}

    shop.correct(order, "bob@example.com")

    assert shop.ids() == set()
    shop.keep(order, shop.bob)
    assert shop.ids(shop.bob) == {order["id"], addition["id"]}


def test_deleting_the_account_waits_for_the_order_and_erases_it(shop, shard):
    order, own = shop.kept(shard), shop.buy()
    shop.finish(own)
    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "conflict"
    assert "contact" in reread(shop, own)
    shop.finish(order)
    assert (
        code_of(shop.ask, "delete_account", shop.ada, password="wrong horse")
        == "forbidden"
    )
    assert "contact" in reread(shop, order)

    shop.ask("delete_account", shop.ada, **PASSWORD)

    assert [reread(shop, each)["user"] for each in (order, own)] == ["~", "~"]


def test_a_reused_username_reveals_no_order(shop, shard):
    order = shop.kept(shard)
    shop.finish(order)
    shop.staff("delete_account", user="ada")
    shop.run(1)
    shop.ada = shop.log_in("s1", "ada")

    other = shop.kept(shard)

    assert other["user"] == "ada" or other["user"] != order["user"]
    assert shop.ids() == {other["id"]}


def test_the_keeper_cannot_take_the_mails_or_the_link_from_the_buyer(shop, shard):
    order = shop.keep(shop.buy_as_guest(shard), shop.bob)
    copy = enter(shop, draft(shop, order)["arguments"])
    links = [link(shop, each) for each in (order, shop.add_to(order), copy)]

    for email in EMAIL, "bob@example.com":
        shop.ask("change_account", shop.bob, email=email, **PASSWORD)

    for each in links:
        assert shop.ask("view_order", **each)["contact"]["email"] == EMAIL


def test_the_keeper_can_cancel_only_an_unpaid_order_on_her_own_shard(shop):
    unpaid, paid, elsewhere = map(shop.kept, ("s1", "s1", "s2"))
    shop.pay(paid)

    shop.ask("cancel_order", shop.ada, order=unpaid["id"])
    for order in paid, elsewhere:
        assert code_of(shop.ask, "cancel_order", shop.ada, order=order["id"])

    statuses = [reread(shop, each)["status"] for each in (unpaid, paid, elsewhere)]
    assert statuses == ["cancelled", "placed", "unpaid"]


def test_an_order_from_the_guests_own_session_follows_the_new_account(shop):
    guest = shop.ask("create_guest")["session"]
    order, login = shop.buy(guest), {"username": "kim", **PASSWORD}
    shop.ask("create_account", guest, email=EMAIL, keep_orders=True, **login)
    kim = shop.ask("login", **login)["session"]

    shop.ask("change_account", kim, email="new@example.com", **PASSWORD)

    assert reread(shop, order)["contact"]["email"] == "new@example.com"


def test_a_guests_idempotency_key_is_not_carried_over(shop, shard):
    order = shop.kept(shard)
    assert shop.groups[shard].query(lambda t: by_id(t, order["id"])).key is None
