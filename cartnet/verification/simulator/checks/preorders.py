"""Checks pre-orders, personal texts and choices (guarantee P11)."""

import json
from collections.abc import Iterable
from typing import Any

from cartnet.verification.simulator.checks.inventory_model import InventoryModel
from cartnet.verification.simulator.checks.shard_model import ShardModel
from cartnet.verification.workload.clerks.maker import ITEM
from cartnet.verification.workload.findings import Tally

_WAITING = "SELECT order_id, delivery FROM orders WHERE held_by LIKE '%preorder:%'"
_LINES = """SELECT order_id, log_index, item, preorder_date, texts, choice_label
    FROM orders JOIN order_lines USING (log_index) WHERE placed_at NOT NULL"""


def check_entry(model: ShardModel, cursor: Any, index: int, tally: Tally) -> None:
    """Check a shard's waiting orders after the log entry at ``index``."""
    found = dict(cursor.execute(_WAITING))
    expected = {
        name: None  # The delivery status of an order that is not packed.
        for name, order in model.orders.known.items()
        if any(each.startswith("preorder:") for each in order.holders)
    }
    tally.require(
        "P11 pre-orders wait unpacked until their release, at every index",
        found == expected,
        *("after ", index, ": ", found, " != ", expected),
    )


def check_list(
    listed: dict[str, Any],
    shards: Iterable[ShardModel],
    inventory: InventoryModel,
    tally: Tally,
) -> None:
    """Check an idle shop's waiting units, and the number that is expected to arrive."""
    if listed["missing_shards"] or "next" in listed:
        return
    orders = {name: it for model in shards for name, it in model.orders.known.items()}
    waiting = {
        name: order.unrefunded_units(ITEM)
        for name, order in orders.items()
        if f"preorder:{ITEM}" in order.holders
    }
    unpacked = [
        order.unrefunded_units(ITEM)
        for order in orders.values()
        if ITEM in dict(order.lines)
        and order.status in ("unpaid", "placed")
        and order.delivery is None
    ]
    expected = on_hand = None
    if inventory.offers.items.get(ITEM, {}).get("preorder_date"):
        expected = inventory.table[ITEM][1] + sum(waiting.values())
        on_hand = inventory.table[ITEM][1] + sum(unpacked)
    found = {each["id"]: each["units"] for each in listed["orders"]}
    tally.require(
        "P11 the expected units are the stock and all waiting units",
        (found, listed.get("expected")) == (waiting, expected),
        *(listed, " != ", waiting, " and ", expected),
    )
    tally.require(
        "P11 the units on hand are the stock and all unpacked units",
        listed.get("expected_on_hand") == on_hand,
        *(listed, " != ", on_hand),
    )


def check_lines(
    model: ShardModel, inventory: InventoryModel, cursor: Any, tally: Tally
) -> None:
    """Compare each line with the item that was sold, and the texts that were sent."""
    for name, index, item, date, stored, label in cursor.execute(_LINES).fetchall():
        order, key = model.orders.known[name], (model.group_id or "", index)
        texts = {each["text"]: each["quantity"] for each in json.loads(stored or "[]")}
        sent: dict[str, int] = {} if order.is_erased else order.texts.get(item, {})
        promised = inventory.preorder_dates.get((key, item))
        if order.earlier_purchases:  # Invariant I8 covers the dates that swaps give.
            promised = order.preorder_dates.get(item)
        found, expected = (date, texts, label), (promised, sent, order.labels.get(item))
        tally.require(
            "P11 a line keeps its date and its texts",
            found == expected,
            *(name, ": ", found, " != ", expected),
        )
        if date and texts and not order.entry:
            tally.reached["a shopper pre-ordered with a text"] += 1


def check_choices(model: ShardModel, inventory: InventoryModel, tally: Tally) -> None:
    """Compare the texts of each checkout with its items' lists at that moment."""
    for name, order in model.orders.known.items():
        key = model.group_id or "", int(name.rpartition("-")[2])
        for item, label in order.first_labels.items():
            field = inventory.text_fields.get((key, item), {})
            choices, texts = field.get("choices"), order.first_texts.get(item, set())
            is_chosen = choices and texts <= {*choices}
            tally.require(
                "P11 a shopper orders only listed choices, and only those get a label",
                (is_chosen or not choices or order.entry is not None)
                and label == (field["label"] if is_chosen else None),
                *(name, ": ", texts, " as ", label, " for ", field),
            )
            if label and texts and not order.entry:
                tally.reached["a shopper ordered a choice"] += 1
