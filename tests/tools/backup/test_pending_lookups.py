"""A restore decides a pending checkout with the lookups that a leader would add."""

from __future__ import annotations

import pytest

from cartnet.shop.carts.commands import AddToCart
from cartnet.shop.catalogue.commands import ChangeItems, SharedChange
from cartnet.shop.catalogue.details import TextField
from cartnet.shop.checkout import allocation, messages
from cartnet.shop.checkout.commands import BeginCheckout
from cartnet.shop.checkout.reconcile import reallocate
from cartnet.shop.checkout.tables import AllocationRow
from cartnet.shop.discounts.commands import PutDiscount
from cartnet.shop.discounts.tables import CodeUseRow
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.pricing.results import Choice
from cartnet.shop.tax_table.commands import StagedRate, StageTaxRates, SwitchTaxTable
from cartnet.tools.backup.pending_orders import settle_orders
from tests.tools.backup.history import USERS, History
from tests.verification.offline.trade import TERMS


def begin_with_code(trade, user):
    session, shard = f"session-of-{user}", trade.groups[USERS[user]]
    shard(AddToCart(session, None, "A", 1))
    contact, choice = '{"email":"ann@example.org"}', Choice("DE", discount_code="HI")
    return shard(BeginCheckout(session, None, None, contact=contact, choice=choice))


@pytest.fixture
def trade():
    trade = History()
    trade.inventory(
        PutDiscount(None, None, "HI", "10", once_per_customer=True, salt="s")
    )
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
    take = messages.allocate_command("id-of-s1", begun, 0, TERMS)
    log = trade.logs["it"]
    trade.inventory(
        log.read(
            lambda tables: allocation.with_lookups(tables, take, None, begun.email)
        )
    )

    with trade.copy(s1=before) as shop:
        assert shop.inventory.count("code_uses") == 1
        settle_orders(shop, TERMS)
        assert shop.inventory.objects.select(CodeUseRow, "TRUE") == []
