"""Reconciles a copy of a ``History``, and checks the result."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any

from cartnet.shop.orders.results import decode_entry
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.order_prices import decode_breakdown
from cartnet.shop.refunds import history, restocks
from cartnet.tools.backup.pending_orders import settle_orders
from cartnet.tools.backup.reconcile import after_restore
from cartnet.tools.backup.working_copy import GroupCopy, ShopCopy
from cartnet.verification import table_checks
from cartnet.verification.report import CheckReport
from cartnet.verification.shop_checks import ReplayedGroup
from tests.shop.log_fixture import START
from tests.tools.backup.history import STOCK, stock
from tests.verification.offline.trade import TERMS


def restored(shop: ShopCopy) -> str:
    """Reconcile a copy as a restore does, check it, and return the notes on orders."""
    *notes, review, warning = after_restore(
        shop, TERMS, now=START, made_at=START, feed_name="new"
    )
    assert "do not expire" in review
    assert "invoiced twice" in warning
    assert_clean(shop)
    return "\n".join(notes)


def copied(shop: ShopCopy) -> str:
    """Reconcile a copy as ``cartnet copy`` does, check it, and return the notes."""
    notes = settle_orders(shop, TERMS)
    assert_clean(shop, but="S9")  # The test never fills the username directory.
    return "\n".join(notes)


def assert_clean(shop: ShopCopy, but: str = "") -> None:
    report = CheckReport()
    replayed = {
        name: ReplayedGroup(name, copy.cursor, copy.index, complete=True)
        for name, copy in shop.groups.items()
    }
    table_checks.check(shop.topology, replayed, report)
    for name, section in report.sections.items():
        assert name == but or section.problems == []


def uses(shop: ShopCopy) -> Counter[str]:
    return +Counter(dict(rows(shop.inventory, "SELECT code, used FROM discounts")))


def rows(copy: GroupCopy, query: str) -> list[Any]:
    return list(copy.cursor.execute(query).fetchall())


def orders(shop: ShopCopy) -> Iterator[tuple[GroupCopy, OrderRow]]:
    for shard in shop.shards:
        for order in shard.objects.select(OrderRow, "TRUE"):
            yield shard, order


def assert_follows_the_shards(shop: ShopCopy) -> None:
    """Assert that stock and code counts are those that the shards' orders imply."""
    expected_stock, expected_uses = Counter(dict.fromkeys("ABC", STOCK)), Counter[str]()
    exchanged = defaultdict(Counter)
    for _, order in orders(shop):
        entry = order.staff_entry and decode_entry(order.staff_entry)
        if entry and entry.restock_returned:
            for line in entry.restocked_units:
                exchanged[entry.copied_from][line.item] += line.quantity
    for shard, order in orders(shop):
        assert (order.pending_swap, order.placed_at is None) == (None, False)
        units = Counter({line.item: line.quantity for line in order.lines})
        plans = []
        for refund in history.rows_of(shard.objects, order):
            assert refund.restock != "pending"
            plans += [restocks.plan_of(refund)] if refund.restock else []
        for line in [line for plan in plans for line in plan.sold]:
            units[line.item] -= line.quantity
        is_whole = order.status == "cancelled" and not order.refunds
        if is_whole:
            units.clear()
        expected_stock.subtract(units - exchanged[order.order_id])
        breakdown = decode_breakdown(order.breakdown)
        assert breakdown is not None
        assert order.staff_entry or breakdown.shipping_method.id == "express"
        is_returned = any(plan.returns_code for plan in plans)
        if breakdown.discount_code and units.total() and not is_returned:
            expected_uses[breakdown.discount_code] += 1
    assert stock(shop) == expected_stock
    assert uses(shop) == expected_uses
