"""A reference model of swaps, additions and resent confirmations in one shard."""

import json
from collections import Counter
from dataclasses import dataclass
from typing import Any, Final, NamedTuple

from cartnet.base.limits import ADDITIONS_MAX, ORDER_SWAPS_MAX, RESENDS_MAX
from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.orders.fulfilment import APP_CHANGES_MAX
from cartnet.shop.orders.invoicing import INVOICES_MAX
from cartnet.verification.price_model import Json
from cartnet.verification.simulator.checks.log_model import Outcome
from cartnet.verification.simulator.checks.order_model import (
    OrderModel,
    ShardOrdersModel,
)

_DOCUMENTS: Final = """SELECT COUNT(*) FROM documents
    WHERE order_index = (SELECT log_index FROM orders WHERE order_id = ?)"""

_Lines = list[tuple[str, int, int]]


class Verdict(NamedTuple):
    """The production code's decision on a change, and the model's reasons against it.

    :ivar refusal: the reason that the production code gave, or None if it accepted.
    :ivar reasons: the reasons for which the change must be refused.
    :ivar doubts: further reasons that may apply, and that the model cannot decide.
    """

    call: str
    command: Json
    refusal: str | None
    reasons: set[str]
    doubts: set[str]


@dataclass
class SwapModel:
    """One swap that a shard has begun.

    :ivar command: the command that began it.
    :ivar decision: the inventory's decision; None while the swap is pending.
    """

    command: Json
    decision: Json | None = None

    @property
    def state(self) -> str:
        if self.decision is None:
            return "pending"
        return "done" if self.decision["type"] == "swapped" else "refused"


class OrderChangesModel:
    """Applies the commands that change unshipped orders to a shard's orders.

    The model follows the production code's refusals, and notes a verdict on each.

    :ivar swaps: the swaps that have begun, by the log index of their first command.
    :ivar verdicts: the verdicts on the last entry.
    """

    def __init__(self, orders: ShardOrdersModel) -> None:
        self.swaps: dict[int, SwapModel] = {}
        self.verdicts: list[Verdict] = []
        self._orders = orders

    def begin_swap(self, index: int, command: Json, outcome: Outcome) -> None:
        order, result = self._orders.known[command["order"]], outcome.result
        (documents,) = outcome.cursor.execute(
            _DOCUMENTS, (command["order"],)
        ).fetchone()
        _, reasons = _rewrite_lines(order, command)
        conditions = {
            "cancelled": order.status == "cancelled",
            "shipped": self._was_shipped(command["order"]),
            "erased": order.is_erased,
            "has_refunds": order.has_refunds,
            "too_large": len(order.earlier_purchases) >= ORDER_SWAPS_MAX,
            "held": any(
                holder != command["by"] and not holder.startswith("preorder:")
                for holder in order.holders
            ),
        }
        doubts = {
            "disputed": order.payment and order.payment.provider,
            "refunding": order.payment and order.payment.provider,
            # The model does not know the tax rates of the lines that would merge.
            "line_exists": any(e["to"] in dict(order.lines) for e in command["swaps"]),
            "texts_unclear": any(order.texts.values()) or "old_texts" in command,
            "too_large": order.changes >= APP_CHANGES_MAX or documents >= INVOICES_MAX,
        }
        reasons |= select_true(conditions)
        if self._judge("swap_items", command, result, reasons, select_true(doubts)):
            self.swaps[index], order.pending_swap = SwapModel(command), index

    def finish_swap(self, date: int, order: str, swap: int, decision: Json) -> None:
        model = self._orders.known[order]
        if model.pending_swap != swap:
            return
        begun = self.swaps[swap]
        model.pending_swap, begun.decision = None, decision
        if begun.state != "done":
            return
        assert model.purchase is not None, "only a placed order can be swapped"
        arrivals = {each["item"]: each for each in decision["items"]}
        lines, _ = _rewrite_lines(model, begun.command)
        _move_texts(model, begun.command, arrivals)
        model.earlier_purchases.append(model.purchase)
        model.purchase = model.purchase._replace(lines=lines)
        model.lines = [line[:2] for line in lines]
        _update_preorders(model, begun.command, arrivals)
        model.delivery = None
        by, note = begun.command["by"], begun.command.get("note")
        self._orders.record(order, date, "swapped", by, note)

    def may_add(self, command: Json, result: object) -> bool:
        """Note a verdict on an addition, and return whether it was accepted."""
        name = command["entry"]["copied_from"]
        original = self._orders.known[name]
        additions = [
            each
            for each in self._orders.known.values()
            if each.ships_with == name and each.status != "cancelled"
        ]
        conditions = {
            "cancelled": original.status == "cancelled",
            "shipped": original.delivery == "shipped",
            "is_addition": original.ships_with,
            "too_large": len(additions) >= ADDITIONS_MAX,
        }
        reasons = select_true(conditions)
        return self._judge("an addition", command, result, reasons, set())

    def resend(self, date: int, command: Json, result: object) -> None:
        name = command["order"]
        order = self._orders.known[name]
        sent = sum(
            (event.order, event.what) == (name, "confirmation_resent")
            for event in self._orders.events
        )
        conditions = {
            "cancelled": order.status == "cancelled",
            "erased": order.is_erased,
            "no_email": not order.has_email,
            "too_large": sent >= RESENDS_MAX,
        }
        reasons = select_true(conditions)
        doubts = select_true({"too_large": order.changes >= APP_CHANGES_MAX})
        if self._judge("resend_confirmation", command, result, reasons, doubts):
            self._orders.record(name, date, "confirmation_resent", command["by"], None)

    def _was_shipped(self, order: str) -> bool:
        """Return whether an order was ever shipped, even if staff have reopened it."""
        events = self._orders.events
        return any((each.order, each.delivery) == (order, "shipped") for each in events)

    def _judge(
        self,
        call: str,
        command: Json,
        result: object,
        reasons: set[str],
        doubts: set[str],
    ) -> bool:
        """Note a verdict. Return whether the production code accepted the command."""
        refusal = None
        if isinstance(result, CommandRejected):
            refusal = result.details.get("reason", result.code)
        self.verdicts.append(Verdict(call, command, refusal, reasons, doubts))
        return refusal is None


def select_true(conditions: dict[str, Any]) -> set[str]:
    """Return the names of the conditions that hold."""
    return {name for name, holds in conditions.items() if holds}


def _rewrite_lines(order: OrderModel, command: Json) -> tuple[_Lines, set[str]]:
    """Return an order's lines after a swap, and the reasons that make it impossible."""
    assert order.purchase is not None, "only a placed order can be swapped"
    items = [item for item, _, _ in order.purchase.lines]
    prices = {item: price for item, _, price in order.purchase.lines}
    units, reasons = Counter(dict(order.lines)), set()
    for swap in command["swaps"]:
        old, new, quantity = swap["item"], swap["to"], swap["quantity"]
        if old not in prices:
            reasons.add("not_found")
            continue
        if quantity > units[old]:
            reasons.add("too_many_units")
        if prices.setdefault(new, prices[old]) != prices[old]:
            reasons.add("line_exists")
        units.update({old: -quantity, new: quantity})
        if new not in items:  # A whole line keeps its place, and a part comes last.
            items.insert(len(items) if units[old] else items.index(old), new)
    return [(item, units[item], prices[item]) for item in items if units[item]], reasons


def _move_texts(order: OrderModel, command: Json, arrivals: dict[str, Json]) -> None:
    """Move the personal texts of swapped units, if it is clear which units have them.

    The workload never gives new texts. It only asks for none to be carried over.
    """
    units, labels = Counter(dict(order.lines)), order.labels
    texts = order.texts = {item: Counter(each) for item, each in order.texts.items()}
    swaps = command["swaps"]
    old_texts = command.get("old_texts") or [None] * len(swaps)
    for swap, given, named in zip(swaps, command["texts"], old_texts, strict=True):
        old, new, quantity = swap["item"], swap["to"], swap["quantity"]
        kept, moved = texts.get(old, Counter()), Counter[str]()
        if quantity == units[old]:
            moved = kept
        elif named:
            moved.update({each["text"]: each["quantity"] for each in json.loads(named)})
        elif [*kept.values()] == [units[old]]:
            moved = Counter(dict.fromkeys(kept, quantity))
        units[old] -= quantity
        texts[old] = kept - moved
        if choices := arrivals[new].get("choices"):
            fits = moved.keys() <= {*choices}
        else:
            length_max = (
                0 if labels.get(old) else arrivals[new].get("text_max_length", 0)
            )
            fits = all(len(text) <= length_max for text in moved)
        carried = moved if given is None and fits else Counter()
        label, own = arrivals[new].get("choice_label"), labels.get(new)
        is_typed = (carried and not label) or (texts.get(new) and not own)
        labels[new] = None if is_typed else label or own
        texts[new] = texts.get(new, Counter()) + carried
        if not units[old]:
            labels.pop(old, None)


def _update_preorders(
    order: OrderModel, command: Json, arrivals: dict[str, Json]
) -> None:
    """Update an order's dates and holders, once its lines have been rewritten."""
    dates = order.preorder_dates
    awaited = {
        item: each["preorder_date"]
        for item, each in arrivals.items()
        if "preorder_date" in each
    }
    changed = {swap[side] for swap in command["swaps"] for side in ("item", "to")}
    if not (awaited or changed & dates.keys()):
        return
    gone = dates.keys() - dict(order.lines).keys()
    holders = [*(f"preorder:{item}" for item in awaited), *order.holders]
    ended = {f"preorder:{item}" for item in gone}
    order.holders = [each for each in dict.fromkeys(holders) if each not in ended]
    # An item's delays count only if it stays in the order and gains no units.
    staying = dates.keys() - gone - arrivals.keys()
    known = {item: order.known_dates[item] for item in staying}
    order.promise(
        {item: d for item, d in (dates | awaited).items() if item not in gone}
    )
    order.known_dates |= known
    order.mailed_delays &= staying
    if order.mailed_delays:  # The swap's mail gives the day that follows from them.
        order.told_day = max(own for own, *_ in order.known_dates.values())
