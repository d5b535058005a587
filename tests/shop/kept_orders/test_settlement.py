"""The orders that release 0.14.0 gave to an account for their link are settled once."""

import pytest

from cartnet.shop.customers import deletion
from cartnet.shop.kept_orders.old_transfers import KeepOrder
from cartnet.shop.kept_orders.rules import AddOtherShard
from cartnet.shop.kept_orders.settlement_job import PAUSE_SECONDS, SettlementJob
from cartnet.shop.sessions.tokens import hash_token
from tests.shop.crossings.backups import back_up, restore
from tests.shop.kept_orders.shop import EMAIL, PASSWORD
from tests.shop.refusals import code_of
from tests.shop.staff_orders.entries import MUG, enter, link, reread

pytestmark = pytest.mark.standard


def propose(shop, shard, command):
    return shop.wait(shop.groups[shard].members[f"{shard}r0"].propose(command))


def transfer_by_link(shop, shard):
    """Give Ada a guest's order, and an addition without an address, as 0.14.0 did."""
    order = shop.buy_as_guest(shard)
    added = {"lines": [MUG], "copied_from": order["id"], "ships_with": order["id"]}
    owner = {"session": hash_token(shop.ada)}
    if shard != "s1":
        ticket = propose(shop, "s1", AddOtherShard(owner["session"], shard))
        owner = {"alias": ticket.alias, "ticket": ticket.number}
    propose(shop, shard, KeepOrder(**link(shop, order), **owner))
    return order, enter(shop, added, address=order["address"])


def settle(shop):
    job = SettlementJob(shop.job_context(shop.logged))
    job.on_elected()
    shop.run(PAUSE_SECONDS / 2)
    job.on_step_down()


def by_link(shop):
    return [o.get("by_link") for o in shop.ask("list_orders", shop.ada)["orders"]]


def test_an_order_with_the_accounts_address_keeps_all_rights(shop, shard):
    order, _ = transfer_by_link(shop, shard)

    settle(shop)

    assert by_link(shop) == [None, None]
    shop.ask("change_account", shop.ada, email="new@example.com", **PASSWORD)
    assert reread(shop, order)["contact"]["email"] == "new@example.com"


@pytest.mark.parametrize("email", ["", "other@example.com"])
def test_any_other_order_returns_to_a_guest_and_stays_listed(shop, shard, email):
    order, _ = transfer_by_link(shop, shard)
    private = link(shop, order)
    shop.ask("change_account", shop.ada, email=email, **PASSWORD)

    settle(shop)
    shop.ask("change_account", shop.ada, email=EMAIL, **PASSWORD)
    settle(shop)

    assert by_link(shop) == [True, True]
    assert code_of(shop.ask, "cancel_order", shop.ada, order=order["id"]) == "not_found"
    shop.ask("delete_account", shop.ada, **PASSWORD)
    assert shop.ask("view_order", **private)["contact"]["email"] == EMAIL


def test_a_restore_does_not_settle_an_order_again(shop, shard, tmp_path):
    transfer_by_link(shop, shard)
    shop.ask("change_account", shop.ada, email="other@example.com", **PASSWORD)
    backup = back_up(shop, tmp_path)
    settle(shop)
    shop.ask("change_account", shop.ada, email=EMAIL, **PASSWORD)

    restore(shop, backup)
    shop.ada = shop.log_in_after(None)
    settle(shop)

    assert by_link(shop) == [True, True]


def test_no_deletion_erases_an_order_before_it_is_settled(shop, shard):
    orders = transfer_by_link(shop, shard)
    for order in reversed(orders):
        shop.staff("cancel_order", order=order["id"])

    assert code_of(shop.ask, "delete_account", shop.ada, **PASSWORD) == "unavailable"
    assert "contact" in reread(shop, orders[0])
    settle(shop)
    shop.ask("delete_account", shop.ada, **PASSWORD)
    assert "contact" not in reread(shop, orders[0])


def test_an_order_that_the_older_release_erased_stays_erased(shop, shard, monkeypatch):
    orders = transfer_by_link(shop, shard)
    for order in reversed(orders):
        shop.staff("cancel_order", order=order["id"])
    with monkeypatch.context() as older:
        older.setattr(deletion, "has_unsettled_orders", lambda tables, username: False)
        shop.ask("delete_account", shop.ada, **PASSWORD)

    settle(shop)

    assert [reread(shop, order)["user"] for order in orders] == ["~", "~"]
