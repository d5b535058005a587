"""Checks copies, successors and exchanges (guarantees P9 and P10)."""

from typing import Any

from cartnet.verification.order_checks import SUCCESSOR_CHECKS
from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import OperationHistory


def check_entry(model: ShardModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check a shard's successors and exchanges after the log entry at ``index``."""
    sql = "SELECT order_id FROM orders WHERE copied_from NOT NULL AND is_follow_up"
    found = {name for (name,) in cursor.execute(sql)}
    for problem, sql in SUCCESSOR_CHECKS if found else ():
        wrong = cursor.execute(sql).fetchall()
        check = f"P9 no order {problem}, at every index"
        tally.require(check, not wrong, "after ", index, ": ", wrong)
    expected = {name for name, order in model.orders.known.items() if order.follows}
    tally.require(
        "P9 exactly the allowed successors and exchanges begin, at every index",
        found == expected,
        *("after ", index, ": ", sorted(found ^ expected), " ", model.outcome.result),
    )


def check_totals(
    history: OperationHistory, model: InventoryModel, tally: Tally
) -> None:
    """Compare each order that was entered from a complete draft with its original."""
    drafts = []
    exempt = _find_cancelled_exchanges(history)
    additions = {
        each.response["id"]
        for each in history.operations
        if (each.call, each.outcome) == ("create_order", "ok")
        and each.args.get("ships_with")
    }
    swapped = {each.order for each in model.swaps.values() if each.units}
    for each in history.operations:
        if each.outcome != "ok":
            continue
        if each.call == "get_order_copy" and not each.response["missing"]:
            drafts.append(each.response["arguments"].items())
        if each.call == "create_order" and any(d <= each.args.items() for d in drafts):
            old, new = map(_to_key, (each.args["copied_from"], each.response["id"]))
            # The tax terms of a swapped order are those of its first items.
            is_exempt = each.args["copied_from"] in exempt or old in swapped
            # An addition's copy pays today's shipping if it needs a parcel of its own.
            if "shipping_price" not in each.args:
                is_exempt |= each.args["copied_from"] in additions
            if model.tax_terms[old] == model.tax_terms[new] and not is_exempt:
                original, copy = model.allocations[old], model.allocations[new]
                tally.require(
                    "P10 a copy has its original's total and tax",
                    (copy.total, copy.tax or 0) == (original.total, original.tax or 0),
                    *(each, ", but the original is ", original),
                )
                tally.reached["a copy kept a discount"] += "discount" in each.response
            is_paid = {"replaces", "paid"} <= each.args.keys()
            tally.reached["a successor was entered as paid"] += is_paid


def _find_cancelled_exchanges(history: OperationHistory) -> set[str]:
    """Return the ids of the exchanges that may have been cancelled, or have expired.

    A copy of a cancelled exchange is not free, so its total can differ.
    """
    calls = history.operations
    cancelled = {each.args["order"] for each in calls if each.call == "cancel_order"}
    return {
        each.response["id"]
        for each in calls
        if each.call == "create_order" and each.outcome == "ok"
        if each.response["staff_entry"].get("returned")
        if each.response["id"] in cancelled or each.response["status"] == "unpaid"
    }


def _to_key(order: str) -> tuple[str, int]:
    group_id, _, index = order.rpartition("-")
    return group_id, int(index)
