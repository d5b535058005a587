"""An account finds its orders on other shards, even if its own copy is older."""

import pytest

from cartnet.shop.accounts.commands import CreateGuest, DeleteAccount
from cartnet.shop.accounts.results import AccountDeleted
from cartnet.shop.accounts.tables import AccountRow
from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.kept_orders.rules import AddOtherShard, JoinOrders
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.results import Choice
from cartnet.verification import table_checks
from cartnet.verification.report import CheckReport
from cartnet.verification.shop_checks import ReplayedGroup
from tests.tools.backup.history import History
from tests.tools.backup.reconciliation import copied, restored


def keep_on_s2(trade):
    """Let Ann, whose account is on s1, take over a guest's order on s2."""
    shard = trade.groups["s2"]
    shard(CreateGuest("~guest", "session"))
    shard(AddToCart("session", None, "A", 1))
    buyer = {"contact": '{"email":"ann@example.org"}', "choice": Choice("DE")}
    begun = shard(BeginCheckout("session", None, None, access_key="key", **buyer))
    trade.finish(begun, trade.allocate(begun))
    ticket = trade.groups["s1"](AddOtherShard("session-of-ann", "s2"))
    shard(JoinOrders(ticket.alias, "ann@example.org", "session", ticket.number))


def accounts(shop):
    return shop.groups["s1"].objects.select(AccountRow, "TRUE ORDER BY username")


def check(shop, *, incomplete="", absent=""):
    """Return the findings of ``cartnet check`` about accounts."""
    report = CheckReport()
    groups = {
        name: ReplayedGroup(name, copy.cursor, copy.index, name != incomplete)
        for name, copy in shop.groups.items()
        if name not in ("lb", absent)  # The history never fills the directory.
    }
    table_checks.check(shop.topology, groups, report)
    return report["S9"].problems, report["S9"].notes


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


def test_check_reports_a_lost_link_until_a_restore_mends_it():
    trade = History()
    before = trade.now
    keep_on_s2(trade)

    with trade.copy(s1=before) as shop:
        [order] = shop.groups["s2"].objects.select(OrderRow, "TRUE")
        name = f"order {order.log_index} of s2 (number {order.number})"
        finding = f"the account ann has lost its link to {name}"
        assert check(shop) == ([finding], [])
        assert check(shop, incomplete="s1") == ([], [finding])
        restored(shop)
        assert check(shop) == ([], [])


def test_check_notes_the_order_of_an_account_that_is_gone():
    trade = History()
    keep_on_s2(trade)

    with trade.copy() as shop:
        assert check(shop, absent="s1") == ([], [])
        # A balancer skips s2 while it is lost, and deletes the account at home.
        deletion = DeleteAccount("ann", fenced_ticket=1)
        assert shop.groups["s1"].apply(deletion) == AccountDeleted(done=True)
        shop.flush()

        problems, [note] = check(shop)
        assert problems == []
        assert "(number 1) belongs to an account that is gone" in note
        assert check(shop, incomplete="s1") == ([], [])
