"""A restore makes the lookups that a leader would add to an order's allocation."""

import pytest

from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import ChangeItems, SharedChange
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.checkout import allocation, messages
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.checkout.reconciliation import reallocate
from cartnet.shop.checkout.tables import AllocationRow
from cartnet.shop.discounts import once
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.discounts.tables import CodeUseRow
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.results import Choice
from cartnet.shop.tax_table.commands import StagedRate, StageTaxRates, SwitchTaxTable
from cartnet.tools.backup.pending_orders import settle_orders
from tests.tools.backup.history import USERS, History
from tests.tools.backup.reconciliation import copied, restored
from tests.verification.offline.trade import TERMS

ONCE_ONLY = PutDiscount(None, None, "HI", "10", once_per_customer=True, salt="s")


def begin_with_code(trade, user, email="ann@example.org"):
    session, shard = f"session-of-{user}", trade.groups[USERS[user]]
    shard(AddToCart(session, None, "A", 1))
    contact, choice = f'{{"email":"{email}"}}', Choice("DE", discount_code="HI")
    return shard(BeginCheckout(session, None, None, contact=contact, choice=choice))


def allocate_with_code(trade, begun):
    take = messages.allocate_command(begun.order.rpartition("-")[0], begun, 0, TERMS)
    return trade.inventory(
        trade.logs["it"].read(
            lambda tables: allocation.with_lookups(tables, take, None, begun.email)
        )
    )


def buy_with_code(trade, user, email="ann@example.org"):
    begun = begin_with_code(trade, user, email)
    return trade.finish(begun, allocate_with_code(trade, begun))


def orders_with_a_use(shop):
    uses = shop.inventory.objects.select(CodeUseRow, "TRUE")
    return [f"{use.group_id}-{use.order_index}" for use in uses]


@pytest.fixture
def trade():
    trade = History()
    trade.inventory(ONCE_ONLY)
    return trade


def test_pending_order_gets_the_tax_tables_rates(trade):
    rate = StagedRate("DE", None, ("*",), "standard", "10", True, "All")
    trade.inventory(StageTaxRates("batch", (rate,)))
    trade.inventory(SwitchTaxTable(None, None, "batch", 1))
    trade.begin("s1", "ann", {"A": 1})

    with trade.copy() as shop:
        settle_orders(shop, TERMS)
        orders = shop.groups["s1"].objects.select(OrderRow, "TRUE")
        assert [(order.total, order.tax) for order in orders] == [(1199, 109)]


@pytest.mark.parametrize("is_allocation_lost", [False, True])
def test_order_keeps_its_choice(trade, is_allocation_lost):
    change = SharedChange(ids=("A",), text_field=TextField("Grind", choices=("Fine",)))
    trade.inventory(ChangeItems(None, None, (change,)))
    trade.groups["s1"](AddToCart("session-of-ann", None, "A", 1, text="Fine"))
    begun, before = trade.begin("s1", "ann", {}), trade.now
    if is_allocation_lost:
        take = messages.allocate_command("id-of-s1", begun, 0, TERMS)
        take = trade.logs["it"].read(
            lambda t: allocation.with_lookups(t, take, None, None, begun.text_hashes)
        )
        trade.finish(begun, trade.inventory(take))

    with trade.copy(it=before) as shop:
        if is_allocation_lost:
            [placed] = shop.groups["s1"].objects.select(OrderRow, "TRUE")
            reallocate(shop.inventory, shop.groups["s1"], "id-of-s1", placed)
        settle_orders(shop, TERMS)
        [order] = shop.groups["s1"].objects.select(OrderRow, "TRUE")
        [taken] = shop.inventory.objects.select(AllocationRow, "TRUE")
        assert order.lines[0].choice_label == taken.lines[0].choice_label == "Grind"


def test_one_of_two_pending_orders_gets_the_code(trade):
    begin_with_code(trade, "ann")
    begin_with_code(trade, "bob")

    with trade.copy() as shop:
        settle_orders(shop, TERMS)
        assert [shard.count("orders") for shard in shop.shards] == [1, 0]
        assert shop.inventory.count("code_uses") == 1


def test_order_that_the_backup_lacks_gives_its_use_back(trade):
    before, begun = trade.now, begin_with_code(trade, "ann")
    allocate_with_code(trade, begun)

    with trade.copy(s1=before) as shop:
        assert shop.inventory.count("code_uses") == 1
        settle_orders(shop, TERMS)
        assert shop.inventory.objects.select(CodeUseRow, "TRUE") == []


def test_address_cannot_use_the_code_again_after_its_allocation_was_lost(trade):
    before = trade.now
    order = buy_with_code(trade, "ann", "Ann@Example.org")
    begin_with_code(trade, "bob")

    with trade.copy(it=before) as shop:
        restored(shop)
        assert [shard.count("orders") for shard in shop.shards] == [1, 0]
        assert orders_with_a_use(shop) == [order.id]


@pytest.mark.parametrize("reconcile", [restored, copied])
@pytest.mark.parametrize("later_user", [None, "ann", "bob"])
def test_order_whose_refund_is_lost_gets_its_use_back(trade, reconcile, later_user):
    order = trade.pay(buy_with_code(trade, "ann"))
    before = trade.now
    trade.restock(trade.refund(order, {"A": 1}))
    if later_user:
        assert buy_with_code(trade, later_user).id

    with trade.copy(s1=before, s2=before) as shop:
        reconcile(shop)
        assert orders_with_a_use(shop) == [order]


def test_use_passes_from_a_cancelled_order_to_the_next(trade):
    first = buy_with_code(trade, "ann")
    before = trade.now
    trade.restock(trade.cancel(first.id))
    second = buy_with_code(trade, "ann")

    with trade.copy(it=before) as shop:
        restored(shop)
        assert orders_with_a_use(shop) == [second.id]


@pytest.mark.parametrize("is_refunded", [False, True])
def test_lost_allocation_of_a_restocked_order_is_no_use(trade, is_refunded):
    before, order = trade.now, trade.pay(buy_with_code(trade, "ann"))
    trade.restock(trade.refund(order, {"A": 1}) if is_refunded else trade.cancel(order))

    with trade.copy(it=before) as shop:
        restored(shop)
        assert orders_with_a_use(shop) == []


def test_order_from_before_the_limit_gets_no_use():
    trade = History()
    trade.put_code("HI")
    trade.groups["s1"](AddToCart("session-of-ann", None, "B", 1))
    order = trade.pay(buy_with_code(trade, "ann"))
    trade.inventory(ONCE_ONLY)
    before = trade.now
    trade.restock(trade.refund(order, {"A": 1}))

    with trade.copy(s1=before) as shop:
        assert "has lost the refund" in restored(shop)
        assert once.salt_of(shop.inventory.objects, "HI")
        assert orders_with_a_use(shop) == []
