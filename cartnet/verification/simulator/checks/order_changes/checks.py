"""Checks that shards, inventory and callers agree about each change to an order.

For the manual:

:invariant O12: A swap changes only an order's goods, and does so once for each
    idempotency key. A swap, an addition or a resent confirmation is refused exactly if
    one of its documented reasons applies. No swap stays pending for ever.
:invariant I8: A swap takes its new units from stock and returns its old ones in one
    log entry, once. The order changes if and only if the stock does.
"""

from collections.abc import Iterable
from typing import Any

from cartnet.verification.simulator.checks.effect_times import EffectTimes
from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.order_changes.model import SwapModel, Verdict
from cartnet.verification.simulator.checks.order_changes.stock import (
    StockSwapModel,
    count_net_units,
)
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory


def check_verdicts(verdicts: Iterable[Verdict], tally: Tally) -> None:
    """Check that changes were refused exactly if the model has a reason."""
    for each in verdicts:
        if each.refusal is None:
            check = "O12 no change to an order is accepted against a reason"
            tally.require(check, not each.reasons, each)
            tally.reached[f"{each.call} was accepted"] += 1
        else:
            check = "O12 a change to an order is refused only for a reason that applies"
            tally.require(check, each.refusal in each.reasons | each.doubts, each)
            tally.reached[f"{each.call} was refused with {each.refusal}"] += 1


def check_entry(model: ShardModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check a shard's swaps after the log entry at ``index``."""
    check_verdicts(model.changes.verdicts, tally)
    found = dict(cursor.execute("SELECT swap, state FROM order_swaps"))
    expected = {swap: each.state for swap, each in model.changes.swaps.items()}
    tally.require(
        "P13 O12 each swap begins and ends once, at every index",
        found == expected,
        *("after ", index, ": ", found, " != ", expected),
    )


def check_stock(
    shards: Iterable[ShardModel], inventory: InventoryModel, tally: Tally
) -> None:
    """Check that each swap changed the stock exactly as it changed its order.

    A swap is skipped while its shard has yet to learn the inventory's decision.
    """
    order_swaps = {
        (shard.group_id, swap_id): swap
        for shard in shards
        for swap_id, swap in shard.changes.swaps.items()
    }
    unknown = inventory.swaps.keys() - order_swaps.keys()
    tally.require("P13 I8 stock is swapped only for an order", not unknown, unknown)
    for (group_id, swap_id), swap in order_swaps.items():
        if swap.decision is None:
            continue
        stock_swap = inventory.swaps.get((group_id or "", swap_id))
        tally.require(
            "P13 I8 an order changes exactly as its stock did",
            stock_swap is not None and _is_same_swap(swap, stock_swap),
            *(swap, ", but the inventory has ", stock_swap),
        )


def _is_same_swap(swap: SwapModel, stock_swap: StockSwapModel) -> bool:
    """Return whether a shard and the inventory agree about a decided swap."""
    assert swap.decision is not None
    group_id, order_index = stock_swap.order
    units = count_net_units(swap.command["swaps"]) if swap.state == "done" else {}
    preorder_dates = {
        item["item"]: item["preorder_date"]
        for item in swap.decision.get("items", ())
        if "preorder_date" in item
    }
    return (
        f"{group_id}-{order_index}" == swap.command["order"]
        and stock_swap.decision == swap.decision
        and stock_swap.units == units
        and stock_swap.preorder_dates == preorder_dates
    )


def check_calls(
    history: OperationHistory,
    shards: Iterable[ShardModel],
    inventory: InventoryModel,
    effect_times: EffectTimes,
    tally: Tally,
) -> None:
    """Check that acknowledged swaps were done in time, and refused ones never."""
    done = {
        each.command["key"]: inventory.swaps[shard.group_id or "", swap]
        for shard in shards
        for swap, each in shard.changes.swaps.items()
        if each.state == "done"
    }
    for call in history.operations:
        if call.call != "swap_items" or call.is_repeat or call.outcome == "unknown":
            continue
        stock = done.get(call.key)
        tally.require(
            "O12 S10 exactly the acknowledged swaps are done",
            (stock is not None) == (call.outcome == "ok"),
            *(call, ", but the inventory has ", stock),
        )
        if stock is not None:
            _, applied = effect_times.interval(stock.log_index)
            tally.require(
                "S7 I8 stock is swapped before the swap is acknowledged",
                applied is not None and applied < (call.returned or 0),
                *(call, ", but the stock was swapped at ", applied),
            )
