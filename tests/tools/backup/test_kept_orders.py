"""An account finds its orders on other shards, even if its own copy is older."""

from __future__ import annotations

import pytest

from cartnet.shop.accounts.commands import CreateGuest, DeleteAccount
from cartnet.shop.accounts.results import AccountDeleted
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.kept_orders.rules import AddOtherShard, KeepOrder
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.results import Choice
from tests.tools.backup.history import History
from tests.tools.backup.reconciliation import copied, restored


def keep_on_s2(trade):
    """Let Ann, whose account is on s1, keep a guest's order on s2."""
    shard = trade.groups["s2"]
    shard(CreateGuest("~guest", "session"))
    shard(AddToCart("session", None, "A", 1))
    buyer = {"contact": '{"email":"ann@example.org"}', "choice": Choice("DE")}
    begun = shard(BeginCheckout("session", None, None, access_key="key", **buyer))
    order = trade.finish(begun, trade.allocate(begun))
    ticket = trade.groups["s1"](AddOtherShard("session-of-ann", "s2"))
    shard(KeepOrder(order.id, "key", alias=ticket.alias, ticket=ticket.number))


def accounts(shop):
    return shop.groups["s1"].objects.select(AccountRow, "TRUE ORDER BY username")


@pytest.mark.parametrize("reconcile", [restored, copied])
def test_deletion_reaches_an_order_that_was_kept_during_the_backup(reconcile):
    trade = History()
    before = trade.now
    keep_on_s2(trade)

    with trade.copy(s1=before) as shop:
        reconcile(shop)

        [order] = shop.groups["s2"].objects.select(OrderRow, "TRUE")
        home = shop.groups["s1"]
        assert home.apply(DeleteAccount("cat")) == AccountDeleted(done=True)
        refusal = home.apply(DeleteAccount("ann"))
        assert refusal != AccountDeleted(done=True)
        assert list(refusal.details["shards"]) == ["s2"]
        assert refusal.details["alias"] == order.username


def test_account_that_knows_the_shard_is_unchanged():
    trade = History()
    keep_on_s2(trade)

    with trade.copy() as shop:
        before = accounts(shop)
        restored(shop)
        assert accounts(shop) == before
