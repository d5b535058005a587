"""The reference model's rules for a swap in the inventory."""

from collections import Counter
from typing import Final, NamedTuple

from cartnet.verification.price_model import Json
from cartnet.verification.simulator.checks.order_changes.model import (
    Verdict,
    select_true,
)
lazy from cartnet.verification.simulator.checks.inventory_model import InventoryModel

type OrderKey = tuple[str, int]
"""The id of an order's shard, and the log index of its checkout."""

_DIFFERENCES: Final = frozenset({"price_differs", "tax_differs", "shipping_differs"})


class StockSwapModel(NamedTuple):
    """The inventory's decision on a swap.

    :ivar log_index: the index of the inventory's entry that made the decision.
    :ivar units: the units taken from stock, by item. Returned units are negative.
    :ivar preorder_dates: the dates that the new items had at that index.
    """

    log_index: int
    order: OrderKey
    decision: Json
    units: dict[str, int]
    preorder_dates: dict[str, str]


def count_net_units(swaps: list[Json]) -> dict[str, int]:
    """Return the units that swaps take from stock. Returned units are negative."""
    units: Counter[str] = Counter()
    for swap in swaps:
        units.update({swap["to"]: swap["quantity"], swap["item"]: -swap["quantity"]})
    return dict(units)


def judge(model: InventoryModel, command: Json, decision: Json) -> Verdict:
    """Find the reasons for which the inventory must refuse a swap.

    ``stock_record_missing`` is never one of them, because the simulated groups lose no
    data.
    """
    reasons: set[str] = set()
    doubts: set[str] = set()
    for item, wanted in count_net_units(command["swaps"]).items():
        if wanted > model.table.get(item, (0, 0))[1]:
            reasons.add("out_of_stock")
    for swap in command["swaps"]:
        if swap["item"] not in model.table:
            doubts |= _DIFFERENCES  # The model keeps no removed items.
        elif swap["to"] in model.table:
            old, new = (
                model.offers.on_sale(swap[n], model.date) for n in ("item", "to")
            )
            reasons |= _compare(old, new)
    if command.get("any_price"):
        reasons, doubts = reasons - {"price_differs"}, doubts - {"price_differs"}
    refusal = decision.get("reason", "out_of_stock")
    is_done = decision["type"] == "swapped"
    return Verdict("swap_stock", command, None if is_done else refusal, reasons, doubts)


def _compare(old: Json, new: Json) -> set[str]:
    """Return the reasons for which one item cannot take the place of another."""

    def differs(field: str, default: object) -> bool:
        return bool(old.get(field, default) != new.get(field, default))

    return select_true(
        {
            "price_differs": old["price"] != new["price"],
            "tax_differs": differs("tax", "") or differs("tax_class", "standard"),
            "shipping_differs": differs("requires_shipping", default=True),
        }
    )
