"""A restore makes refunds, restocks and codes agree, wherever each group was cut."""

import os
from collections import Counter
from collections.abc import Callable, Mapping
from contextlib import closing
from random import Random
from typing import Any
lazy from pathlib import Path

import pytest

from cartnet.base import versions
from cartnet.config.configuration import Configuration
from cartnet.replication.objects import group as groups
from cartnet.shop.checkout.results import RestockBegun
from cartnet.shop.checkout.stock_corrections import shard_id_of
from cartnet.shop.discounts import rules as discounts
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.payments.commands import RecordUnmatchedPayment
from cartnet.shop.payments.tables import UnmatchedPaymentRow
from cartnet.shop.refunds.commands import UpdateRefund
from cartnet.shop.refunds.tables import RefundRow
from cartnet.shop.settings import rules as settings
from cartnet.tools.backup import backup
from cartnet.tools.backup.reconcile import after_recovery
from cartnet.tools.backup.restore import restore
from cartnet.verification.offline import check
from tests.replication.storage.doubles import sqlite
from tests.shop.log_fixture import START
from tests.tools.backup.history import STOCK, History, stock
from tests.tools.backup.reconciliation import (
    assert_follows_the_shards,
    copied,
    orders,
    restored,
    rows,
    uses,
)
from tests.verification.offline.cluster_files import topology
from tests.verification.offline.trade import write_trade_files
lazy from cartnet.tools.backup.working_copy import ShopCopy

pytestmark = pytest.mark.standard


def refunds(shop: ShopCopy) -> set[tuple[Any, ...]]:
    query = "SELECT order_index, refund, amount, status FROM refunds"
    return {
        (shard_id_of(shard), *row)
        for shard in shop.shards
        for row in rows(shard, query)
    }


def check_random_cuts(seed: int) -> None:
    random = Random(seed)
    is_scarce = seed % 4 == 0
    shop_history = History(7 if is_scarce else STOCK)
    shop_history.play(random, 120)
    for is_in_copy_order in (True, False, False):
        cuts = [random.randint(0, shop_history.now) for _ in range(3)]
        if is_in_copy_order:
            cuts.sort()
        for reconcile in (restored, copied) if is_in_copy_order else (restored,):
            with shop_history.copy(s1=cuts[0], s2=cuts[1], it=cuts[2]) as shop:
                _check_reconciliation(shop, reconcile, is_scarce=is_scarce)


def _check_reconciliation(
    shop: ShopCopy, reconcile: Callable[[ShopCopy], str], *, is_scarce: bool
) -> None:
    before = refunds(shop)
    known = {order.order_id for _, order in orders(shop)}
    restocks = rows(
        shop.inventory, "SELECT group_id, order_index, refund FROM partial_returns"
    )
    lost = [
        f"{group}-{index}"
        for group, index, _ in {*restocks} - {refund[:3] for refund in before}
    ]

    notes = reconcile(shop)

    assert refunds(shop) == before, "no money moves because of a restore"
    reported = [line.split()[1] for line in notes.splitlines() if "has lost" in line]
    assert Counter(reported) >= Counter(order for order in lost if order in known)
    if not is_scarce:
        assert_follows_the_shards(shop)


@pytest.mark.parametrize("seed", range(2))
def test_random_cuts(seed: int) -> None:
    """Each group is copied at its own random moment of a random history."""
    check_random_cuts(seed)


@pytest.mark.full
@pytest.mark.parametrize("seed", range(2, 60))
def test_more_random_cuts(seed: int) -> None:
    check_random_cuts(seed)


def trading(*, card: bool = False, units: int = STOCK) -> tuple[History, str]:
    """Return a shop, and its paid order of 3 x A with the code TEN."""
    shop = History(units)
    shop.put_code("TEN", uses=1)
    return shop, shop.pay(shop.buy({"A": 3}, "TEN", card=card), card=card)


def test_lost_order_returns_only_the_remainder() -> None:
    trade, order = trading()
    trade.restock(trade.refund(order, {"A": 1}))

    with trade.copy(s1=0) as shop:
        restored(shop)
        assert (stock(shop)["A"], uses(shop)) == (STOCK, {})
        assert shop.inventory.count("partial_return_lines") == 0


def test_lost_refund_is_undone_even_if_its_units_were_sold() -> None:
    trade, order = trading(units=3)
    paid = trade.now
    trade.restock(trade.refund(order, {"A": 3}))
    begun = trade.begin("s2", "bob", {"A": 2}, "TEN")
    trade.finish(begun, trade.allocate(begun))

    with trade.copy(s1=paid) as shop:
        assert restored(shop) == (
            f"order {order} (number 1: 3 x A) has lost the refund of 3 x A: those items"
            " are taken from stock again; check whether the customer was already"
            " refunded; the stock was short by 2 x A"
        )
        assert (stock(shop)["A"], uses(shop)) == (0, {"TEN": 2})


def test_lost_cancellation_never_sends_money() -> None:
    """A shard lost a cancellation and then took a card payment for the order."""
    trade = History()
    order = trade.buy({"A": 3}, card=True)
    trade.return_stock(RestockBegun(order.id, int(order.id.rpartition("-")[2])))
    trade.pay(order, card=True)

    with trade.copy() as shop:
        assert "has lost its cancellation" in restored(shop)
        assert (refunds(shop), stock(shop)["A"]) == (set(), STOCK - 3)


def test_lost_allocation_keeps_its_code_and_refunds() -> None:
    """A lost code is reported, and its uses count when it is created again."""
    trade, order = trading()
    trade.restock(trade.refund(order, {"A": 1}))

    with trade.copy(it=0) as shop:
        assert restored(shop).splitlines() == [
            f"order {order} (number 1: 3 x A) is kept: its items are taken from stock"
            " again",
            f"order {order} has a refund of 1 x A: it is restocked again"
            " (order number 1)",
            "the discount code TEN is lost: create it again if it is still needed",
        ]
        assert stock(shop)["A"] == STOCK - 2
        assert discounts.find(shop.inventory.objects, "TEN") is None
        again: Any = shop.inventory.apply(
            PutDiscount(None, None, "TEN", "5", by="boss")
        )
        assert again.used == 1


def test_refund_of_a_late_payment_is_no_restock() -> None:
    """An order that was cancelled before any refund has all its stock back."""
    trade = History()
    order = trade.buy({"A": 3}, card=True)
    trade.restock(trade.cancel(order.id))
    trade.pay(order, card=True)
    trade.groups["s1"](UpdateRefund(order.id, 100, "succeeded", reference="re_1"))

    with trade.copy(it=0) as shop:
        assert "is cancelled: its items stay in stock" in restored(shop)
        assert shop.shards[0].objects.select(RefundRow, "TRUE")
        assert stock(shop)["A"] == STOCK


def test_pending_checkouts_respect_the_recounted_limit() -> None:
    """A kept order has the code's last use, so a pending checkout does not get it."""
    trade, order = trading()
    trade.begin("s2", "bob", {"B": 1}, "TEN")

    with trade.copy(it=1) as shop:
        restored(shop)
        assert [each.order_id for _, each in orders(shop)] == [order]
        assert uses(shop) == {"TEN": 1}


def test_unmatched_payment_that_paid_its_order_is_resolved() -> None:
    trade, order = trading()
    for reference in ("paid", "second"):
        trade.inventory(RecordUnmatchedPayment(order, reference, 1, "wrong_amount"))

    with trade.copy() as shop:
        restored(shop)
        due = shop.inventory.objects.select(UnmatchedPaymentRow, "status = 'due'")
        assert [payment.reference for payment in due] == ["second"]


def test_older_processes_stay_shut_out_of_every_group() -> None:
    with History().copy() as shop:
        groups.require_version(shop.inventory.objects, versions.NEWEST)
        restored(shop)
        minimums = {
            groups.minimum_version(each.objects) for each in shop.groups.values()
        }
        assert minimums == {versions.NEWEST}


def test_recovered_settings_replace_lost_ones_in_caches() -> None:
    with History().copy() as shop:
        after_recovery(shop.inventory, START)
        saved = settings.saved(shop.inventory.objects)
        assert saved is not None
        assert saved.version > 1_000
        assert saved.currency == "EUR"


def test_restored_settings_replace_lost_ones_in_caches() -> None:
    with History().copy() as shop:
        restored(shop)
        saved = settings.saved(shop.inventory.objects)
        assert saved is not None
        assert saved.version > 1_000


@pytest.mark.full
def test_backup_keeps_the_newest_tables(tmp_path: Path) -> None:
    source = Configuration(topology(), data=tmp_path / "here")
    target = Configuration(topology(), data=tmp_path / "there")
    source.data.mkdir()
    write_trade_files(source.data)
    file = tmp_path / "shop.backup"

    backup.run(source, file, print, print, credentials=True, files=True)
    restore(target, file, print, os.urandom, 2_000)

    report = check.run(target, print)
    assert report.clean, "\n".join(report.lines())
    unchanged: Mapping[str, str] = {
        "SELECT id, settings FROM settings": "it0",
        "SELECT * FROM discounts": "it0",
        "SELECT * FROM pages": "it0",
        "SELECT * FROM unmatched_payments": "it0",
        "SELECT log_index, session_id, expires_at FROM payment_sessions": "s1r0",
        "SELECT refund, credit, status, history FROM refunds": "s1r0",
    }
    for query, replica in unchanged.items():
        before, after = (
            read(each.data / f"{replica}.db", query) for each in (source, target)
        )
        # The restore adds the columns of later format versions, which are empty.
        width = len(before[0])
        assert [row[:width] for row in after] == before
        assert {value for row in after for value in row[width:]} <= {None, 0}


def read(path: Path, query: str) -> list[Any]:
    with closing(sqlite.connect(path)) as file:
        return sorted(file.execute(query).fetchall())


@pytest.mark.parametrize("is_allocated", [True, False])
def test_order_that_a_dashboard_refund_cancelled_is_restocked_once(
    is_allocated: bool,
) -> None:
    trade = History()
    before = trade.now
    order = trade.buy({"A": 2}, card=True)
    trade.pay(order, card=True)
    trade.groups["s1"](UpdateRefund(order.id, order.total, "succeeded", None, "re_1"))

    with trade.copy(it=trade.now if is_allocated else before) as shop:
        restored(shop)

        assert [row.status for _, row in orders(shop)] == ["cancelled"]
        assert stock(shop)["A"] == STOCK
