"""Checks order totals, and that order lists are complete and sorted.

These are invariants O1, O3 and O5.
"""

from collections import defaultdict
from typing import Any, Final

from cartnet.verification.workload.findings import Tally
from cartnet.verification.workload.history import Operation, OperationHistory

IMMUTABLE_FIELDS: Final = (
    "id",
    "lines",
    "total",
    "placed_at",
    "number",
    "shipping",
    "tax",
)
"""The fields of an order that never change, unless a swap changes the lines. The user
is left out because an erasure changes it.
"""

ORDER_CALLS: Final = ("checkout", "create_order")

ERASED_USER: Final = "~"
"""The user of an order whose buyer's data has been erased."""


def immutable_fields(order: dict[str, Any]) -> dict[str, Any]:
    fields = {name: order[name] for name in order if name in IMMUTABLE_FIELDS}
    # A release ends the waiting, and a correction or an erasure changes the texts.
    lines = [{**line, "waiting": None, "texts": None} for line in order["lines"]]
    return {**fields, "lines": lines}


def count_swaps(order: dict[str, Any]) -> int:
    return _count_changes(order, "swapped")


def comparable_fields(*orders: dict[str, Any]) -> list[dict[str, Any]]:
    """Return the fields in which copies of an order must agree, for each copy."""
    swaps_differ = len({*map(count_swaps, orders)}) > 1
    ignored: dict[str, Any] = {"lines": []} if swaps_differ else {}
    return [immutable_fields(order) | ignored for order in orders]


def is_same_order(one: dict[str, Any], other: dict[str, Any]) -> bool:
    """Return whether two copies of an order agree in their immutable fields."""
    corrections = {_count_changes(order, "corrected") for order in (one, other)}
    is_corrected = len(corrections) > 1
    fields, other_fields = comparable_fields(one, other)
    return fields == other_fields and (
        is_corrected or one.get("contact") == other.get("contact")
    )


def _count_changes(order: dict[str, Any], kind: str) -> int:
    return sum(change["what"] == kind for change in order.get("changes", ()))


def is_by_card(order: dict[str, Any]) -> bool:
    return bool(order.get("payment_method", {}).get("id") == "stripe")


def check(history: OperationHistory, tally: Tally) -> None:
    """Check each order list against earlier checkouts and earlier lists.

    A list from a stale read may lack recent orders. It must still be sorted, and the
    orders in it must match earlier responses.

    :raises GuaranteeViolation: a list lacks an order, misreports one, or is not sorted.
    """
    users: dict[str, list[Operation]] = defaultdict(list)
    for operation in history.operations:
        if operation.outcome == "ok" and operation.call in ("checkout", "list_orders"):
            users[operation.user].append(operation)
    for user in sorted(users.keys() - find_keepers(history)):
        _check_user(users[user], tally)


def find_keepers(history: OperationHistory) -> set[str]:
    """Return the users who keep guests' orders. Their lists can lose orders again."""
    return {each.user for each in history.operations if each.call == "keep_order"}


def check_total(checkout: Operation, total: int, tally: Tally) -> None:
    """Check an order's total against the checkout's ``expected_total``, if it had one.

    :raises GuaranteeViolation: the totals differ.
    """
    tally.require(
        "O3 an order's total equals the expected total",
        checkout.args.get("expected_total") in (None, total),
        checkout,
        ", but the total was ",
        total,
    )


def _check_user(operations: list[Operation], tally: Tally) -> None:
    checkouts: dict[str, Operation] = {}
    timeline: list[tuple[int, bool, Operation]] = []
    for each in operations:
        if each.call == "list_orders":
            timeline.append((each.invoked, False, each))
        elif not each.is_repeat:
            checkouts[each.response["id"]] = each
        assert each.returned is not None
        timeline.append((each.returned, True, each))
    known: dict[str, Any] = {}
    placed: dict[str, Any] = {}
    for _, is_return, each in sorted(timeline, key=lambda moment: moment[0]):
        if not is_return:
            _check_complete(each, known, tally)
            continue
        for order in _placed(each):
            tally.require(
                "O1 O2 amounts never change, and only swaps change an order's lines",
                is_same_order(placed.setdefault(order["id"], order), order),
                each,
                ", but it was ",
                placed[order["id"]],
            )
            known[order["id"]] = _newer(order, known.get(order["id"]))
        if each.call == "list_orders":
            _check_sequence(each, checkouts, tally)


def _newer(order: dict[str, Any], known: dict[str, Any] | None) -> dict[str, Any]:
    """Return whichever of two copies of an order has the longer change history."""
    if known is None or len(order.get("changes", [])) > len(known.get("changes", [])):
        return order
    return known


def _placed(operation: Operation) -> list[Any]:
    if operation.call == "checkout":
        return [operation.response]
    rows = operation.response["orders"]
    # An order that staff entered can leave the list when they correct its address.
    own = [order for order in rows if "staff_entry" not in order]
    return [order for order in own if order["status"] != "pending"]


def _check_complete(listed: Operation, known: dict[str, Any], tally: Tally) -> None:
    """Check that a list has every order that was known before it was requested."""
    if listed.stale or "before" in listed.args or listed.response["next"] is not None:
        return
    missing = known.keys() - {order["id"] for order in listed.response["orders"]}
    tally.require(
        "O1 O5 a list has every previously known order",
        not missing,
        listed,
        " lacks ",
        sorted(missing),
    )
    for order in listed.response["orders"]:
        before = known.get(order["id"], {}).get("changes", [])
        tally.require(
            "K4 O2 an order's changes are never undone",
            order.get("changes", [])[: len(before)] == before,
            listed,
            ", but the earlier changes were ",
            before,
        )


def _check_sequence(
    listed: Operation, checkouts: dict[str, Operation], tally: Tally
) -> None:
    """Check that a list has no duplicates and puts newer orders first."""
    names = [order["id"] for order in listed.response["orders"]]
    tally.require("O5 a list has each order once", len({*names}) == len(names), listed)
    above: Operation | None = None
    for checkout in (checkouts[name] for name in names if name in checkouts):
        tally.require(
            "O5 a list begins with the newest order",
            above is None or checkout.invoked < (above.returned or 0),
            listed,
            " has ",
            above,
            " before ",
            checkout,
        )
        if above is None or (checkout.returned or 0) < (above.returned or 0):
            above = checkout
