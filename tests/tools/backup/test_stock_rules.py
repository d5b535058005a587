"""Every feature that moves stock has rules that correct it after a restore.

The maps name those rules, or say why none is needed. A new feature fails these tests
until it is listed.
"""

import ast
import inspect
from pathlib import Path

import pytest

import cartnet
from cartnet.shop.assembly.machines import machine_for
from cartnet.shop.checkout import reconciliation as checkouts
from cartnet.shop.refunds import reconciliation as refunds
from cartnet.shop.staff_orders import reconciliation as staff_orders
from cartnet.shop.swaps import reconciliation as swaps
from cartnet.tools.backup import pending_orders, reconcile

TOP = Path(cartnet.__path__[0])
CATALOGUE = "cartnet.shop.catalogue.rules"
MOVES = {f"{CATALOGUE}.sell", f"{CATALOGUE}.restock"}
ADVICE = 'See "A feature that moves stock" in docs/developer/extending.md.'

ALLOCATIONS = (
    checkouts.undo_lost_orders,
    checkouts.undo_later_allocations,
    checkouts.repeat_lost_allocations,
    checkouts.finish_checkouts,
)
PARTIAL_RESTOCKS = (refunds.undo_lost_restocks, refunds.finish_restocks)
WHOLE_RESTOCKS = (
    *PARTIAL_RESTOCKS,
    refunds.repeat_lost_restocks,
    refunds.cancel_restocked_orders,
)
SWAPS = (swaps.correct_swaps, swaps.finish_swaps)
EXCHANGES = (staff_orders.correct_exchanges,)

RULES_BY_FUNCTION = {
    "shop/checkout/allocation.py:decide": (*ALLOCATIONS, *EXCHANGES),
    "shop/checkout/restocks.py:_restock_order": WHOLE_RESTOCKS,
    "shop/checkout/restocks.py:_restock_refund": PARTIAL_RESTOCKS,
    "shop/checkout/stock_corrections.py:move_units": "It is part of the rules.",
    "shop/swaps/stock.py:decide": SWAPS,
}
"""The functions that sell or restock units."""

RULES_BY_TABLE = {
    "AllocationRow": ALLOCATIONS,
    "CodeUseRow": (checkouts.repeat_code_uses,),
    "ExchangeRestockRow": EXCHANGES,
    "IdempotencyKeyRow": "It stores the result of a call, and moves no stock.",
    "PartialRestockRow": PARTIAL_RESTOCKS,
    "RejectedAllocationRow": "It moves no stock, and settle_orders deletes it.",
    "RequestCursorRow": "It records a job's progress, and moves no stock.",
    "RestockRow": WHOLE_RESTOCKS,
    "StockSwapRow": SWAPS,
}
"""The inventory's tables whose rows refer to an order in a shard."""


def names_used(source):
    """Yield the top-level definitions' names, each with a full name that it uses."""
    module, imports = ast.parse(source), {}
    for node in ast.walk(module):
        if isinstance(node, ast.ImportFrom):
            for each in node.names:
                imports[each.asname or each.name] = f"{node.module}.{each.name}"
        elif isinstance(node, ast.Import):
            imports |= {each.asname: each.name for each in node.names if each.asname}
    for definition in module.body:
        for node in ast.walk(definition):
            if isinstance(node, ast.Name | ast.Attribute):
                first, *rest = ast.unparse(node).split(".")
                name = ".".join([imports.get(first, first), *rest])
                yield getattr(definition, "name", "<module>"), name


def find_movers(source):
    if "cartnet.shop.catalogue" not in source or not (
        "sell" in source or "restock" in source
    ):
        return set()  # Parsing every module would take seconds.
    return {user for user, name in names_used(source) if name in MOVES}


def test_each_function_that_moves_stock_is_listed():
    found = {
        f"{path.relative_to(TOP)}:{function}"
        for path in TOP.rglob("*.py")
        for function in find_movers(path.read_text())
    }
    assert found == RULES_BY_FUNCTION.keys(), ADVICE


def test_each_table_that_refers_to_an_order_is_listed():
    kinds = machine_for("inventory").kinds
    found = {kind.__name__ for kind in kinds if "order_index" in kind.__struct_fields__}
    assert found == RULES_BY_TABLE.keys(), ADVICE


def test_a_restore_runs_each_rule():
    entries = [*RULES_BY_FUNCTION.values(), *RULES_BY_TABLE.values()]
    rules = {rule for each in entries if not isinstance(each, str) for rule in each}
    used = {
        name
        for module in (pending_orders, reconcile)
        for _, name in names_used(inspect.getsource(module))
    }
    unused = {f"{rule.__module__}.{rule.__name__}" for rule in rules} - used
    assert unused == set(), ADVICE


@pytest.mark.parametrize(
    ("imported", "function"),
    [
        ("from cartnet.shop.catalogue import rules", "rules.sell"),
        ("from cartnet.shop.catalogue import rules as items", "items.restock"),
        (f"from {CATALOGUE} import sell", "sell"),
        (f"import {CATALOGUE} as items", "items.sell"),
    ],
)
def test_a_new_feature_is_found_however_it_imports(imported, function):
    assert find_movers(f"{imported}\ndef lend(): {function}()") == {"lend"}
