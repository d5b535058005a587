"""The state machines store the same rejection messages as the latest release.

Each test log provokes stored rejections, and is applied by both releases. If their
tables differed, a group with members on both releases would diverge.
"""

from __future__ import annotations

import json
import re
import sqlite3
from contextlib import closing
from functools import cache
from pathlib import Path

import pytest

import cartnet.shop
from cartnet.base import versions
from cartnet.base.limits import (
    CART_LINES_MAX,
    ORDER_CHANGES_MAX,
    QUANTITY_MAX,
    SMALL_CATALOGUE_ITEMS_MAX,
    STOCK_MAX,
)
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.carts.commands import AddToCart, CartItem, MergeCart
from cartnet.shop.catalogue.commands import ChangeStock, PutItem
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocatedLine,
    AlreadyFinished,
    BeginCheckout,
    FinishCheckout,
    OutOfStock,
    PriceChanged,
    Shortage,
)
from cartnet.shop.machines.stored_rejections import _REWORDINGS, reword
from cartnet.shop.orders.commands import ConfirmRefund, ExpireOrder, MarkOrder
from cartnet.shop.pricing.declines import Declined
from cartnet.shop.sales.rules import _RUNNING
from cartnet.verification.simulator.release import load
from tests.released import BEFORE_V7, FORMATS, source
from tests.shop.log_fixture import LogFixture

VERSION = FORMATS[BEFORE_V7]
NEWER_CALLS = {
    "books/series.py": 2,
    "carts/rules.py": 3,
    "carts/texts.py": 2,
    "catalogue/bulk_changes.py": 6,
    "catalogue/fields.py": 1,
    "catalogue/import_jobs.py": 2,
    "catalogue/renaming/rename_rules.py": 2,
    "catalogue/renaming/renames.py": 2,
    "catalogue/size.py": 1,
    "confirmations/machine.py": 4,
    "discounts/rules.py": 4,
    "discounts/selection.py": 1,
    "order_numbers/machine.py": 1,
    "orders/app_holds.py": 1,
    "orders/copies.py": 1,
    "orders/corrections.py": 7,
    "orders/fulfilment.py": 5,
    "orders/invoicing.py": 4,
    "pages/rules.py": 2,
    "pricing/declines.py": 1,
    "product_reviews/rules.py": 2,
    "redirects/rules.py": 2,
    "refunds/moves.py": 1,
    "refunds/rules.py": 10,
    "refunds/shipping_hold.py": 1,
    "sales/rules.py": 6,
    "settings/rules.py": 1,
    "staff_orders/additions.py": 4,
    "staff_orders/follow_ups.py": 8,
    "swaps/rejections.py": 6,
    "tax_table/rules.py": 3,
    "webhooks/machine.py": 2,
}
"""The number of calls of ``stored_rejection`` that no log of the release can reach."""

LINES = (AllocatedLine("A", "Item A", 1, 100),)


def cart_log() -> LogFixture:
    shard = LogFixture("shard", version=VERSION)
    ada = shard.log_in("ada")
    shard.do(BeginCheckout(ada, "empty", None))
    shard.do(AddToCart(ada, "unknown", "Z", 1, unknown_item=True))
    shard.do(AddToCart(ada, None, "A", 1))
    shard.do(AddToCart(ada, "quantity", "A", QUANTITY_MAX))
    items = tuple(CartItem(f"i{number}", 1) for number in range(CART_LINES_MAX))
    shard.do(MergeCart(ada, "lines", items))
    shard.do(BeginCheckout(ada, "outdated", None, cart_version=0))
    for key, decision in (
        ("stock", OutOfStock((Shortage("A", 1, 0),))),
        ("price", PriceChanged(100, LINES)),
        ("finished", AlreadyFinished()),
    ):
        begun = shard.do(BeginCheckout(ada, key, None))
        shard.do(FinishCheckout(begun.order, decision))
    return shard


def order_log() -> LogFixture:
    shard = LogFixture("shard", version=VERSION)
    ada = shard.log_in("ada")

    def place(payment_seconds: int) -> str:
        shard.do(AddToCart(ada, None, "A", 1))
        order = shard.do(BeginCheckout(ada, None, None)).order
        decision = Allocated(LINES, 100, shard.time)
        shard.do(FinishCheckout(order, decision, payment_seconds))
        return order

    def pack(order: str, key: str | None) -> None:
        shard.do(MarkOrder(None, key, order, "packed", note="a note", by="boss"))

    unpaid, placed = place(60), place(0)
    pack(unpaid, "unpaid")
    shard.time += 60
    shard.do(ExpireOrder(unpaid))
    pack(unpaid, "cancelled")
    shard.do(ConfirmRefund(None, "refund", unpaid, by="boss"))
    for _ in range(ORDER_CHANGES_MAX):
        pack(placed, None)
    pack(placed, "changes")
    return shard


def stock_log() -> LogFixture:
    inventory = LogFixture("inventory", version=VERSION)
    inventory.do(ChangeStock(None, "unknown", "Z", 1))
    inventory.do(ChangeStock(None, "negative", "A", -101))
    inventory.do(ChangeStock(None, "large", "A", STOCK_MAX))
    return inventory


def full_catalogue_log(version: int, name: str) -> LogFixture:
    inventory = LogFixture("inventory", version=version)
    for number in range(SMALL_CATALOGUE_ITEMS_MAX):
        result = inventory.do(PutItem(None, None, f"i{number}", name, 1, 1))
        if isinstance(result, CommandRejected):
            break
    inventory.do(PutItem(None, "full", "one more", name, 1, 1))
    return inventory


def logs() -> dict[str, tuple[int, LogFixture]]:
    """Return each test log by name, with its format version."""
    old = versions.V4
    return {
        "carts": (VERSION, cart_log()),
        "orders": (VERSION, order_log()),
        "stock": (VERSION, stock_log()),
        "item count": (VERSION, full_catalogue_log(VERSION, "x")),
        "item count before version 5": (old, full_catalogue_log(old, "x")),
        "catalogue size": (VERSION, full_catalogue_log(VERSION, "ไ" * 100)),
    }


@cache
def stored_messages() -> set[str]:
    messages = set()
    for _, group in logs().values():
        cursor = group.replica.cursor
        cursor.execute("SELECT refusal FROM remembered_keys WHERE refusal IS NOT NULL")
        messages |= {json.loads(row[0])["message"] for row in cursor.fetchall()}
    return messages


def released_tables(version: int, group: LogFixture) -> dict[str, list[tuple]]:
    """Apply a group's log with the latest release, and return the tables' rows."""
    module = load(source(BEFORE_V7)).module
    machine = module("shop.machine").machine_for(group.kind)
    with closing(sqlite3.connect(":memory:", isolation_level=None)) as connection:
        cursor = connection.cursor()
        module("shop.layout").create(cursor, machine.kinds)
        tables = module("shop.tables").Tables(cursor)
        module("storage.applying").upgrade(tables, version)
        for index, payload in group.log:
            machine.apply(tables, index, payload)
            tables.flush()
        cursor.execute("SELECT name FROM sqlite_master WHERE type = 'table'")
        return {
            name: sorted(cursor.execute(f"SELECT * FROM {name}"), key=repr)
            for (name,) in cursor.fetchall()
        }


def test_both_releases_store_the_same_rows():
    for name, (version, group) in logs().items():
        for table, rows in released_tables(version, group).items():
            assert group.replica.rows(table) == rows, (name, table)


@pytest.mark.quick
def test_logs_provoke_every_stored_rejection():
    """A new call of ``stored_rejection`` needs a command in one of the logs.

    If only a later format version reaches it, count it in ``NEWER_CALLS`` instead.
    """
    call_count = sum(
        len(re.findall(r"(?<!def )\bstored_rejection\(", path.read_text("utf-8")))
        for path in Path(cartnet.shop.__path__[0]).rglob("*.py")
    )
    assert len(stored_messages()) == call_count - sum(NEWER_CALLS.values())


@pytest.mark.quick
def test_every_rewording_applies_to_a_stored_message():
    reasons = ("region_missing", "payment_method_unavailable")
    newer = [Declined(reason).to_rejection().message for reason in reasons]
    newer.append(_RUNNING.message)
    reworded = {each for each in {*stored_messages(), *newer} if reword(each) != each}
    assert len(reworded) == len(_REWORDINGS)
