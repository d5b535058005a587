"""An account with orders on two shards, while calls fail and shards are down."""

from __future__ import annotations

import pytest
from twisted.internet.defer import fail, succeed

from cartnet.base.errors import ApiError
from cartnet.shop.kept_orders.rules import KeepOrder
from cartnet.shop.shards.clients import ShardClients
from tests.shop.kept_orders.shop import EMAIL, PASSWORD
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import MUG, enter, link, reread

NEW = {"email": "new@example.com", **PASSWORD}


def take_down(monkeypatch, name, **details):
    assigned = ShardClients.assigned

    async def unless_down(self, wanted, deadline):
        if wanted == name:
            raise ApiError("unavailable", "down", details)
        return await assigned(self, wanted, deadline)

    monkeypatch.setattr(ShardClients, "assigned", unless_down)


@pytest.mark.parametrize("limit", [1, 2, 3, 6])
def test_pages_list_each_order_once_and_newest_first(shop, limit):
    placed = []
    for seconds in 0, 1, 1:
        placed.append(shop.kept("s2"))
        shop.run(seconds)
        placed.append(shop.buy(units={"mug": 1}))

    listed, cursor = [], {}
    while True:
        page = shop.ask("list_orders", shop.ada, limit=limit, **cursor)
        listed += page["orders"]
        if page["next"] is None:
            break
        assert page["next"] == page["orders"][-1]["id"]
        cursor = {"before": page["next"]}

    assert sorted(each["id"] for each in listed) == sorted(e["id"] for e in placed)
    times = [each["placed_at"] for each in listed]
    assert times == sorted(times, reverse=True)


def test_a_shard_that_is_down_is_named_and_blocks_changes(shop, monkeypatch):
    order, own = shop.kept("s2"), shop.buy()
    take_down(monkeypatch, "s2")

    page = shop.ask("list_orders", shop.ada)

    assert page == {"orders": [own], "next": None, "missing_shards": ["s2"]}
    assert code_of(shop.ask, "get_order", shop.ada, order=order["id"]) == "unavailable"
    assert code_of(shop.ask, "change_account", shop.ada, **NEW) == "unavailable"
    assert reread(shop, own)["contact"]["email"] == EMAIL
    shop.finish(own)
    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "unavailable"
    assert reread(shop, own)["user"] == "ada"


def test_the_export_for_staff_has_the_orders_on_both_shards(shop):
    orders = shop.kept("s2"), shop.buy()
    shop.buy_as_guest("s2")

    exported = shop.staff("export_account", user="ada")["orders"]

    assert {each["id"] for each in exported} == {each["id"] for each in orders}


def test_a_lost_shard_is_skipped(shop, monkeypatch):
    shop.kept("s2")
    take_down(monkeypatch, "s2", reason="account_lost")

    assert shop.ask("list_orders", shop.ada) == {"orders": [], "next": None}
    assert shop.ask("delete_account", shop.ada, **PASSWORD) == {}


def test_an_open_order_at_home_protects_those_elsewhere(shop):
    order = shop.kept("s2")
    shop.finish(order)
    shop.buy()

    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "conflict"
    assert "contact" in reread(shop, order)


@pytest.mark.parametrize(
    ("call", "args"), [("delete_account", PASSWORD), ("change_account", NEW)]
)
def test_a_call_straight_to_the_shard_changes_nothing(shop, call, args):
    shop.finish(shop.kept("s2"))

    sent = shop.clients["s1"].call(
        call, args, session=shop.ada, resend=True, deadline=shop.clock.seconds() + 1
    )
    codes = []
    sent.addErrback(lambda failure: codes.append(failure.value.code))
    shop.run(1.5)

    assert codes == ["unavailable"]
    assert shop.ask("get_account", shop.ada)["email"] == EMAIL


@pytest.mark.parametrize("is_applied", [False, True])
@pytest.mark.parametrize("failing", ["s1", "s2"])
def test_an_interrupted_call_leaves_one_owner(shop, monkeypatch, failing, is_applied):
    order = shop.buy_as_guest("s2")
    addition = shop.add_to(order)
    store = shop.groups[failing].members[f"{failing}r0"]
    propose = store.propose

    def die(command):
        done = propose(command) if is_applied else succeed(None)
        return done.addCallback(lambda _: fail(ApiError("internal", "killed")))

    with monkeypatch.context() as patch:
        patch.setattr(store, "propose", die)
        assert code_of(shop.keep, order) == "internal"

    both = {order["id"], addition["id"]}
    is_kept = (failing, is_applied) == ("s2", True)
    assert shop.ids() == (both if is_kept else set())
    assert reread(shop, order)["user"] == reread(shop, addition)["user"]
    shop.keep(order)
    assert shop.ids() == both


def test_an_order_that_outlives_its_account_is_erased_as_a_guests(shop):
    shop.finish(first := shop.kept("s2"))
    shop.finish(late := shop.buy_as_guest("s2"))
    shop.ask("delete_account", shop.ada, **PASSWORD)
    store = shop.groups["s2"].members["s2r0"]
    store.propose(KeepOrder(**link(shop, late), alias=first["user"]))
    shop.run(1)

    shop.ada = shop.log_in("s1", "ada")
    shop.finish(other := shop.kept("s2"))

    assert shop.ids() == {other["id"]}
    assert reread(shop, late)["user"] == first["user"]
    shop.staff("erase_guest", email=EMAIL)
    assert reread(shop, late)["user"] == "~"


def test_a_guests_data_leaves_out_the_orders_of_an_account(shop):
    shop.finish(kept := shop.kept("s2"))
    shop.finish(guests := shop.buy_as_guest("s2"))
    shop.kept("s2")  # It is open, but that must not prevent the erasure.

    exported = shop.staff("export_guest", email=EMAIL)["orders"]

    assert [each["id"] for each in exported] == [guests["id"]]
    assert shop.staff("erase_guest", email=EMAIL) == {"erased": 1}
    assert code_of(shop.staff, "erase_order", order=kept["id"]) == "conflict"
    assert reread(shop, kept)["contact"]["email"] == EMAIL
    assert shop.staff("get_account", user=kept["user"])["user"] == "ada"


def test_an_unsettled_exchange_protects_the_orders_on_other_shards(shop, shard):
    shop.finish(elsewhere := shop.kept("s2"))
    shop.finish(order := shop.kept(shard))
    units = {"order": order["id"], "returned": [MUG], "lines": [MUG]}
    free = enter(shop, shop.staff("quote_exchange", **units)["arguments"])
    shop.staff("cancel_order", order=free["id"])

    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "conflict"
    assert "contact" in reread(shop, elsewhere)
