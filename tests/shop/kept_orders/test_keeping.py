"""``keep_order`` lists a guest's order in an account, on one shard or two."""

import pytest

from cartnet.shop.orders.kept import KeptOrderRow
from tests.shop.kept_orders.shop import EMAIL, PASSWORD
from tests.shop.refusals import code_of, reason_of
from tests.shop.staff_orders.entries import cancel, draft, enter, link, reread

pytestmark = pytest.mark.standard


def count_links(shop):
    def count(tables):
        return len(tables.select(KeptOrderRow, "TRUE"))

    return sum(shop.groups[name].query(count) for name in shop.shards)


def test_the_account_lists_the_order_as_its_link_shows_it(shop, shard):
    order = shop.buy_as_guest(shard)
    before = reread(shop, order)

    kept = shop.keep(order)

    shown = shop.ask("view_order", **link(shop, order))
    shown["state"]["actions"].remove("cancel")
    assert kept == {**shown, "by_link": True} == shop.keep(order)
    assert shop.ask("get_order", shop.ada, order=order["id"]) == kept
    assert shop.ask("list_orders", shop.ada) == {"orders": [kept], "next": None}
    assert reread(shop, order) == before
    assert shop.staff("find_orders", user="Ada")["orders"] == []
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

    assert count_links(shop) == 0
    assert "other_shards" not in shop.ask("get_account", shop.ada)


def test_another_accounts_order_is_a_conflict(shop, shard):
    order = shop.joined(shard)

    assert reason_of(shop.keep, order, shop.bob) == "has_account"
    assert shop.keep(order) == order
    assert count_links(shop) == 0


def test_an_erased_order_is_neither_found_nor_listed(shop, shard):
    order = shop.kept(shard)
    private = link(shop, order)
    cancel(shop, order)

    shop.staff("erase_order", order=order["id"])

    assert shop.ids() == set()
    assert code_of(shop.ask, "keep_order", shop.ada, **private) == "not_found"


def test_a_forwarded_link_does_not_take_the_order_from_its_buyer(shop, shard):
    order = shop.buy(guest := shop.new_guest(shard))
    shop.keep(order, shop.bob)
    shop.keep(order)

    shop.log_in_after(guest)

    [own] = shop.ask("list_orders", shop.ada)["orders"]
    [listed] = shop.ask("list_orders", shop.bob)["orders"]
    assert (own.get("by_link"), listed["by_link"]) == (None, True)
    assert shop.ask("list_kept_orders", shop.ada) == {"orders": []}


def test_dropping_an_order_changes_only_the_accounts_own_list(shop, shard):
    order, own = shop.kept(shard), shop.joined(shard)
    shop.keep(order, shop.bob)

    for each in order, order, own:
        assert shop.ask("drop_kept_order", shop.ada, order=each["id"]) == {}

    assert (shop.ids(), shop.ids(shop.bob)) == ({own["id"]}, {order["id"]})
    assert code_of(shop.ask, "get_order", shop.ada, order=order["id"]) == "not_found"


def test_a_new_link_ends_the_listing(shop, shard):
    order = shop.kept(shard)

    shop.correct(order, "bob@example.com")

    assert shop.ids() == set()
    assert code_of(shop.ask, "get_order", shop.ada, order=order["id"]) == "not_found"
    shop.keep(order)
    assert shop.ids() == {order["id"]}


def test_linked_orders_and_copies_stay_the_guests(shop, shard):
    order = shop.kept(shard)

    later = shop.add_to(order), enter(shop, draft(shop, order)["arguments"])

    assert shop.ids() == {order["id"]}
    assert {each["user"] for each in later} == {order["user"]}


def test_the_keeper_is_not_the_account_of_a_draft(shop, shard):
    order = shop.keep(shop.buy_as_guest(shard), shop.bob)

    for source in {"copy": order["id"]}, {"email": EMAIL}:
        assert "bob" not in str(shop.staff("draft_order", **source))


def test_a_deletion_names_the_kept_orders_and_leaves_no_link(shop):
    orders = shop.kept("s1"), shop.kept("s2")
    named = {"orders": [{"id": e["id"], "number": e["number"]} for e in orders]}
    assert shop.ask("list_kept_orders", shop.ada) == named
    assert shop.staff("list_kept_orders", user="Ada") == named
    assert code_of(shop.ask, "list_kept_orders", shop.bob, user="ada") == "forbidden"

    shop.ask("delete_account", shop.ada, **PASSWORD)

    assert count_links(shop) == 0
    assert [reread(shop, each)["contact"]["email"] for each in orders] == [EMAIL] * 2
