"""An account with orders on two shards, while calls fail and shards are down."""

import pytest
from twisted.internet.defer import Deferred

from cartnet.base.errors import ApiError
from cartnet.shop.accounts import rules as account_rules
from cartnet.shop.accounts.commands import ChangeAccount, DeleteAccount
from cartnet.shop.kept_orders.rules import AddOtherShard, JoinOrders
from cartnet.shop.shards.clients import ShardClients
from tests.shop.kept_orders.shop import EMAIL, PASSWORD
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import MUG, enter, reread

pytestmark = pytest.mark.standard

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
        placed += [shop.joined("s2"), shop.kept("s2"), shop.kept("s1")]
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


def test_a_shard_that_is_down_is_named_and_blocks_the_deletion(shop, monkeypatch):
    order, own = shop.joined("s2"), shop.buy()
    take_down(monkeypatch, "s2")

    page = shop.ask("list_orders", shop.ada)

    assert page == {"orders": [own], "next": None, "missing_shards": ["s2"]}
    assert code_of(shop.ask, "get_order", shop.ada, order=order["id"]) == "unavailable"
    assert code_of(shop.ask, "change_account", shop.ada, **NEW) == "unavailable"
    assert shop.ask("get_account", shop.ada)["email"] == EMAIL
    shop.finish(own)
    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "unavailable"
    assert reread(shop, own)["user"] == "ada"


def test_the_export_for_staff_has_the_orders_on_both_shards(shop):
    orders = shop.joined("s2"), shop.buy()
    shop.buy_as_guest("s2")

    exported = shop.staff("export_account", user="ada")["orders"]

    assert {each["id"] for each in exported} == {each["id"] for each in orders}


def test_a_lost_shard_is_skipped(shop, monkeypatch):
    shop.joined("s2")
    take_down(monkeypatch, "s2", reason="account_lost")

    assert shop.ask("list_orders", shop.ada) == {"orders": [], "next": None}
    assert shop.ask("delete_account", shop.ada, **PASSWORD) == {}


def test_an_open_order_at_home_protects_those_elsewhere(shop):
    order = shop.joined("s2")
    shop.finish(order)
    shop.buy()

    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "conflict"
    assert "contact" in reread(shop, order)


def test_a_deletion_straight_to_the_shard_changes_nothing(shop):
    shop.finish(shop.joined("s2"))

    deadline = shop.clock.seconds() + 1
    sent = shop.clients["s1"].call(
        "delete_account", PASSWORD, session=shop.ada, resend=True, deadline=deadline
    )
    codes = []
    sent.addErrback(lambda failure: codes.append(failure.value.code))
    shop.run(1.5)

    assert codes == ["unavailable"]
    assert shop.ask("get_account", shop.ada)["email"] == EMAIL


@pytest.mark.parametrize("is_applied", [False, True])
@pytest.mark.parametrize("failing", ["s1", "s2"])
def test_an_interrupted_join_leaves_one_owner(shop, failing, is_applied):
    order = shop.buy(guest := shop.new_guest("s2"))
    addition = shop.add_to(order)
    dispatcher = shop.calls[failing]._dispatcher
    propose = dispatcher.propose

    async def die(command, deadline):
        if not isinstance(command, AddOtherShard | JoinOrders):
            return await propose(command, deadline)
        dispatcher.propose = propose
        if is_applied:
            await propose(command, deadline)
        raise ApiError("internal", "killed")

    dispatcher.propose = die
    session = shop.log_in_after(guest)

    both = {order["id"], addition["id"]}
    has_joined = (failing, is_applied) == ("s2", True)
    assert shop.ids(session) == (both if has_joined else set())
    assert reread(shop, order)["user"] == reread(shop, addition)["user"]
    assert shop.ids(shop.log_in_after(guest)) == both


def test_a_login_succeeds_while_the_guests_shard_is_down(shop, monkeypatch):
    shop.buy(guest := shop.new_guest("s2"))
    monkeypatch.setattr(shop.calls["s2"]._dispatcher.store, "read", never_respond)

    assert shop.ids(shop.log_in_after(guest)) == set()


def never_respond(*args, **options):
    return Deferred()


def before_command(shop, shard, kind, action):
    """Call ``action`` once, when a shard is about to propose a command of a kind."""
    dispatcher = shop.calls[shard]._dispatcher
    propose = dispatcher.propose

    async def intercept(command, deadline):
        if isinstance(command, kind):
            dispatcher.propose = propose
            action()
        return await propose(command, deadline)

    dispatcher.propose = intercept


def delete_ada(shop):
    return shop.ask("delete_account", shop.ada, **PASSWORD)


def test_a_join_that_a_deletion_overtakes_leaves_the_order_to_its_guest(shop):
    shop.finish(shop.joined("s2"))
    late = shop.buy(guest := shop.new_guest("s2"))
    before_command(shop, "s2", JoinOrders, lambda: delete_ada(shop))

    shop.log_in_after(guest)

    assert reread(shop, late)["user"] == late["user"]


def test_a_join_outlasts_a_deletion_that_is_refused(shop):
    shop.joined("s2")
    late = shop.buy(guest := shop.new_guest("s2"))
    before_command(shop, "s2", JoinOrders, lambda: code_of(delete_ada, shop))

    shop.log_in_after(guest)

    assert late["id"] in shop.ids()


@pytest.mark.parametrize("is_open", [False, True])
def test_a_deletion_covers_an_order_that_joins_before_its_last_step(shop, is_open):
    shop.finish(shop.joined("s2"))
    late = shop.buy(guest := shop.new_guest("s2"))
    if not is_open:
        shop.finish(late)

    def join_before_last_step():
        before_command(shop, "s1", DeleteAccount, lambda: shop.log_in_after(guest))

    before_command(shop, "s2", DeleteAccount, join_before_last_step)

    if is_open:
        assert code_of(delete_ada, shop) == "conflict"
        assert shop.ids() == {late["id"]}
    else:
        delete_ada(shop)
        assert reread(shop, late)["user"] == "~"


def test_of_two_changes_of_address_the_later_one_reaches_all_shards(shop):
    orders = shop.joined("s1"), shop.joined("s2")
    other = {**NEW, "email": "other@example.com"}

    def change_meanwhile():
        shop.ask("change_account", shop.ada, **other)

    before_command(shop, "s1", ChangeAccount, change_meanwhile)
    shop.ask("change_account", shop.ada, **NEW)

    emails = {reread(shop, order)["contact"]["email"] for order in orders}
    assert emails == {shop.ask("get_account", shop.ada)["email"]} == {NEW["email"]}


def delete_while_lost(shop, monkeypatch):
    with monkeypatch.context() as patch:
        take_down(patch, "s2", reason="account_lost")
        delete_ada(shop)


def forget_shard(shop, monkeypatch):
    """Act as a restore from a time when the account knew only of a third shard."""
    monkeypatch.setattr(account_rules, "names_of", lambda _: ("s3",))


@pytest.mark.parametrize("orphan", [delete_while_lost, forget_shard])
def test_an_order_that_no_account_knows_counts_as_a_guests(shop, monkeypatch, orphan):
    shop.finish(first := shop.joined("s2"))
    unpaid = shop.joined("s2")
    orphan(shop, monkeypatch)

    exported = shop.staff("export_guest", email=EMAIL)["orders"]
    assert {each["id"] for each in exported} == {first["id"], unpaid["id"]}
    assert shop.staff("find_buyers", text=EMAIL)["buyers"]
    assert code_of(shop.staff, "erase_guest", email=EMAIL) == "conflict"
    assert shop.staff("erase_order", order=first["id"]) == {"erased": 1}

    shop.skip(unpaid["pay_by"] - unpaid["placed_at"] + 1)

    assert reread(shop, unpaid)["status"] == "cancelled"
    assert shop.staff("erase_guest", email=EMAIL) == {"erased": 1}


def test_a_reused_username_does_not_get_an_order_that_was_left(shop, monkeypatch):
    """Ada's account is deleted while s2 is lost, so her first order remains there."""
    shop.joined("s2")
    delete_while_lost(shop, monkeypatch)
    shop.run(1)
    shop.ada = shop.log_in("s1", "ada")
    shop.ask("change_account", shop.ada, email=EMAIL, **PASSWORD)

    other = shop.joined("s2")

    assert shop.ids() == {other["id"]}


def test_a_guests_data_leaves_out_the_orders_of_an_account(shop):
    shop.finish(kept := shop.joined("s2"))
    shop.finish(guests := shop.buy_as_guest("s2"))
    shop.joined("s2")  # It is open, but that must not prevent the erasure.

    exported = shop.staff("export_guest", email=EMAIL)["orders"]

    assert [each["id"] for each in exported] == [guests["id"]]
    assert shop.staff("erase_guest", email=EMAIL) == {"erased": 1}
    assert code_of(shop.staff, "erase_order", order=kept["id"]) == "conflict"
    assert reread(shop, kept)["contact"]["email"] == EMAIL
    assert shop.staff("get_account", user=kept["user"])["user"] == "ada"


def test_an_unsettled_exchange_protects_the_orders_on_other_shards(shop, shard):
    shop.finish(elsewhere := shop.joined("s2"))
    shop.finish(order := shop.joined(shard))
    units = {"order": order["id"], "returned": [MUG], "lines": [MUG]}
    free = enter(shop, shop.staff("quote_exchange", **units)["arguments"])
    shop.staff("cancel_order", order=free["id"])

    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "conflict"
    assert "contact" in reread(shop, elsewhere)
