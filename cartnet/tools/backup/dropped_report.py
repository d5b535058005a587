"""Describes the changes that a restore leaves out."""

import math
from collections import Counter
from datetime import UTC, datetime
from typing import Final, NamedTuple

from cartnet.base.escapes import one_line
from cartnet.ops.output import count

_TEXT_CHARACTERS_MAX: Final = 20_000
"""The length at which a line of the report is cut."""

STOCK_DIFFERENCE: Final = "stock difference"
"""The only kind of loss that may just be a change that a copy has missed."""


class Loss(NamedTuple):
    """A change that a restore drops.

    :ivar text: The words that follow ``kind`` in the change's line.
    :ivar at: Its time in Unix seconds, if the shop has recorded that.
    :ivar number: The number of its order, if there is one.
    :ivar event: The number of its order event, which sorts the changes of one second.
    """

    kind: str
    text: str
    at: int | None = None
    number: int | None = None
    event: int = 0


def describe_losses(losses: set[Loss]) -> list[str]:
    """Return a summary, a line for each loss, and then a line for each order."""
    if not losses:
        return [
            "This restore drops no orders, payments or shipments.",
            "It drops no refunds, cancellations or other changes of orders either.",
        ]
    ordered = sorted(losses, key=_sort_key)
    lines = [_summarise(ordered)]
    by_number: dict[int, list[str]] = {}
    for loss in ordered:
        time = "time not recorded"
        if loss.at is not None:
            time = f"{datetime.fromtimestamp(loss.at, UTC):%Y-%m-%d %H:%M:%S} UTC"
        text = one_line(loss.text, _TEXT_CHARACTERS_MAX)
        lines.append(f"  {time:23}  {loss.kind} {text}")
        if loss.number is not None:
            by_number.setdefault(loss.number, []).append(loss.kind)
    if by_number:
        lines.append("The same changes by order number:")
        lines += [f"  {n}: {', '.join(by_number[n])}" for n in sorted(by_number)]
    return lines


def _sort_key(loss: Loss) -> tuple[float, int, int, bool, str]:
    """Sort by time, with an order before its changes, and the undated losses last."""
    is_change, line = loss.kind != "order", loss.kind + loss.text
    return loss.at or math.inf, loss.event, loss.number or 0, is_change, line


def _summarise(losses: list[Loss]) -> str:
    kinds = Counter(loss.kind for loss in losses)
    main = [count(kinds.pop(k, 0), k) for k in ("order", "payment", "shipment")]
    others = [count(number, kind) for kind, number in kinds.most_common()]
    also = f" It also drops {_join(others)}." if others else ""
    return f"This restore drops {_join(main)}.{also} Keep this list:"


def _join(words: list[str]) -> str:
    *first, last = words
    return f"{', '.join(first)} and {last}" if first else last
