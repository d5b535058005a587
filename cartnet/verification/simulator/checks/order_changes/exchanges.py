"""A reference model of how exchanges affect refunds and cancellations."""

from collections import Counter, defaultdict
from collections.abc import Iterator
from typing import Any

from cartnet.verification.price_model import Json
from cartnet.verification.simulator.checks.order_changes.steps import (
    FollowingModel,
    StepModel,
)
from cartnet.verification.simulator.checks.order_model import (
    OrderModel,
    ShardOrdersModel,
)


class ExchangesModel:
    """Predicts which exchanges may begin, and which ones a refund ends."""

    def __init__(self, orders: ShardOrdersModel, following: FollowingModel) -> None:
        self._orders, self._following = orders, following
        self._refunded: defaultdict[str, Counter[str]] = defaultdict(Counter)

    def may_begin(self, new: OrderModel) -> bool:
        """Return whether the buyer is owed, or still has, a new exchange's units."""
        old = self._orders.known[new.follows]
        left = Counter({item: old.unrefunded_units(item) for item, _ in old.lines})
        for name in self._standing(new.follows):
            left -= self._exchanged(name)
        return old.delivery == "shipped" and _count(new.entry["returned"]) <= left

    def blocks(self, kind: str, command: Json) -> bool:
        """Return whether a command has to wait for an exchange."""
        if kind not in ("refund_order", "cancel_order"):
            return False
        ended = list(self._ended_by(command))
        involved = *self._exchanges(command["order"]), *ended
        is_pending = any(self._orders.known[e].purchase is None for e in involved)
        return is_pending or any(name in self._following.steps for name in ended)

    def refund(self, index: int, command: Json) -> None:
        """Follow a refund that has named an exchange, and was not refused."""
        restock = ("restock",) if command.get("restock", True) else ()
        step = StepModel(index, "cancel", command["order"], command["by"], restock)
        self._following.steps |= dict.fromkeys(self._ended_by(command), step)
        self._refunded[command["exchange"]] += _count(command["lines"])

    def limit_restock(self, name: str, cursor: Any) -> None:
        """Keep a new cancellation from restocking units that an exchange took back.

        Whether anything is left to restock is copied from the production tables.
        """
        known = self._orders.known
        order, entries = known[name], [known[e].entry for e in self._exchanges(name)]
        if not entries:
            return
        if not (order.should_restock and all("restock_returned" in e for e in entries)):
            index = (int(name.rpartition("-")[2]),)
            hold = cursor.execute("SELECT 1 FROM holds WHERE log_index = ?", index)
            order.should_restock = False
            order.held_until = 0 if hold.fetchone() else None

    def _exchanges(self, name: str) -> list[str]:
        orders = self._orders.known.items()
        return [e for e, it in orders if it.follows == name and "returned" in it.entry]

    def _standing(self, name: str) -> list[str]:
        return [e for e in self._exchanges(name) if _stands(self._orders.known[e])]

    def _exchanged(self, name: str) -> Counter[str]:
        return _count(self._orders.known[name].entry["returned"]) - self._refunded[name]

    def _ended_by(self, command: Json) -> Iterator[str]:
        name = command.get("exchange", "")
        is_standing = name in self._standing(command["order"])
        if is_standing and _count(command["lines"]) == self._exchanged(name):
            yield from self._free_orders(name)

    def _free_orders(self, name: str) -> Iterator[str]:
        purchase = self._orders.known[name].purchase
        if purchase is None or not purchase.total:
            yield name
            for each in self._standing(name):
                yield from self._free_orders(each)


def _stands(free: OrderModel) -> bool:
    is_gone = free.status == "cancelled" or free.delivery == "returned"
    return not is_gone and any(free.unrefunded_units(item) for item, _ in free.lines)


def _count(lines: list[Json]) -> Counter[str]:
    return Counter({line["item"]: line["quantity"] for line in lines})
