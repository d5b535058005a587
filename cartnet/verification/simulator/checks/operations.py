"""Checks the responses that customers received against the committed logs.

For the manual:

:invariant R6: A command that was acknowledged to a client takes effect exactly once on
    every replica.
:invariant K3: An acknowledged call with an idempotency key took effect exactly once; a
    retry of that call gets a response and has no further effect.
:invariant K4: A customer's device never sees an older version of a cart than it has
    already seen.
:invariant O1: There is at most one order per idempotency key, and an acknowledged order
    exists.
:invariant O5: Orders are listed in the sequence in which their checkouts began.
:invariant A1: An API token allows exactly the calls that its permissions cover.
:invariant W7: If the creation of an account was acknowledged, the account exists and
    records the idempotency key of that request.
"""

from collections.abc import Mapping
from typing import Any

from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.order_model import OrderModel, Purchase
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload import models
from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import Operation, OperationHistory
from cartnet.verification.workload.linearizable import TimedStep
from cartnet.verification.workload.orders import (
    ORDER_CALLS,
    check_total,
    count_swaps,
    find_keepers,
)


def check(
    history: OperationHistory,
    tally: Tally,
    shards: Mapping[str, ShardModel],
    inventory: InventoryModel,
) -> list[TimedStep]:
    """Check that acknowledged operations are in the logs and rejected ones are not.

    :return: a step for the inventory's linearizability check for each allocation that
        no response shows, because the response was lost or came after a swap.
    :raises GuaranteeViolation: a check failed.
    """
    used = {key for model in shards.values() for key in model.keys}
    used |= {("operator", key) for key in inventory.keys}
    orders = {
        name: o for model in shards.values() for name, o in model.orders.known.items()
    }
    begun = {
        name: o for model in shards.values() for name, o in model.orders.begun.items()
    }
    keepers = find_keepers(history)
    acknowledged, steps = set(), []
    for operation in history.operations:
        if operation.call == "list_orders" and operation.outcome == "ok":
            _check_list(
                operation, tally, begun, may_be_merged=operation.user in keepers
            )
        if operation.is_repeat or operation.key is None:
            continue
        if operation.call == "create_account":
            _check_account(operation, tally, shards)
            continue
        key = operation.user, operation.key
        if operation.outcome == "nothing":
            tally.require(
                "S10 a call that failed with a retryable error was not executed",
                key not in used,
                operation,
            )
        elif operation.outcome == "ok":
            tally.require(
                "S1 S6 R6 K3 every acknowledged write is in the log",
                key in used,
                operation,
            )
        if operation.call in ORDER_CALLS and operation.outcome == "ok":
            _check_order(operation, tally, orders)
            acknowledged.add(operation.response["id"])
            if count_swaps(operation.response):
                first = orders[operation.response["id"]].earlier_purchases[0]
                steps.append(_sale_step(operation, first, str(operation)))
    return steps + _unacknowledged_orders(
        history, tally, orders, acknowledged, inventory
    )


def _check_account(
    operation: Operation, tally: Tally, shards: Mapping[str, ShardModel]
) -> None:
    created = {
        name: account[1]
        for name, model in shards.items()
        for accounts in (model.deleted_accounts, model.accounts)
        if (account := accounts.get(operation.user))
    }
    if operation.outcome == "ok":
        tally.require(
            "S1 D1 W7 an acknowledged account exists with its creation key",
            created == {operation.response["shard"]: operation.key},
            operation,
            ", but the shards have ",
            created,
        )
    elif operation.outcome != "unknown":
        tally.require(
            "S10 D1 a rejected account was not created",
            operation.key not in created.values(),
            operation,
            ", but the shards have ",
            created,
        )


def _check_order(
    operation: Operation, tally: Tally, orders: Mapping[str, OrderModel]
) -> None:
    response = operation.response
    order = orders.get(response["id"])
    tally.require(
        "O1 O2 an acknowledged order exists and matches its response",
        order is not None
        and order.request == (operation.user, operation.key)
        and _is_shown(order, response),
        operation,
        ", but ",
        order,
    )
    check_total(operation, response["total"], tally)


def _is_shown(model: OrderModel, order: dict[str, Any]) -> bool:
    """Return whether a response has the lines and amounts that fit its history."""
    if order["status"] != "pending":
        return Purchase.from_json(order) == model.purchase_after(count_swaps(order))
    first = model.purchase_after(0)
    ordered = [line[:2] for line in first.lines] if first else model.lines
    return [(line["item"], line["quantity"]) for line in order["lines"]] == ordered


def _check_list(
    operation: Operation,
    tally: Tally,
    begun: Mapping[str, OrderModel],
    *,
    may_be_merged: bool,
) -> None:
    for order in operation.response["orders"]:
        model = begun.get(order["id"])
        is_kept = may_be_merged and order.get("by_link")
        owner = order["user"] if is_kept else operation.user
        tally.require(
            "O1 O2 listed orders match the log",
            model is not None
            and _was_owned(model, order["user"], owner)
            and _is_shown(model, order),
            operation,
            ", but ",
            order["id"],
            " is ",
            model,
        )
    names = [order["id"] for order in operation.response["orders"]]
    times = [order["placed_at"] or 0 for order in operation.response["orders"]]
    # The list of an account with orders on several shards is sorted by time.
    tally.require(
        "O5 a list begins with the newest order",
        names == [name for name in reversed([*begun]) if name in names]
        or (may_be_merged and times == sorted(times, reverse=True)),
        operation,
    )


def _was_owned(order: OrderModel, shown: str, caller: str) -> bool:
    """Return whether an order has had the owner that a caller's list shows."""
    has_had = shown in (order.present_owner, *order.former_owners)
    return has_had and (shown == caller or shown.startswith("~~"))


def _unacknowledged_orders(
    history: OperationHistory,
    tally: Tally,
    orders: Mapping[str, OrderModel],
    acknowledged: set[str],
    inventory: InventoryModel,
) -> list[TimedStep]:
    unknown = {
        (each.user, each.key): each
        for each in history.operations
        if each.call in ORDER_CALLS and each.outcome == "unknown" and not each.is_repeat
    }
    steps = []
    for number, order in orders.items():
        group_id, _, index = number.rpartition("-")
        allocation = inventory.allocations.get((group_id, int(index)))
        purchase = order.purchase_after(0) or allocation
        if number in acknowledged or purchase is None:
            continue
        operation = unknown.pop(order.request, None)
        tally.require(
            "O1 S10 every order comes from a checkout that was not rejected",
            operation is not None,
            "order ",
            number,
            ": ",
            order,
        )
        assert operation is not None
        check_total(operation, purchase.total, tally)
        steps.append(_sale_step(operation, purchase, f"unacknowledged order {number}"))
    return steps


def _sale_step(operation: Operation, purchase: Purchase, text: str) -> TimedStep:
    lines = [
        {"item": item, "quantity": count, "price": price}
        for item, count, price in purchase.lines
    ]
    step = models.sale_step({"lines": lines}, operation.args)
    return TimedStep(step, operation.invoked, operation.returned, text)
