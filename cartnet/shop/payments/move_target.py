"""Checks that the target of ``move_payment`` has a payment.

The target may be on another shard than the cancelled order, so a balancer does this.
"""

from __future__ import annotations

from typing import TYPE_CHECKING

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.shop.api.sender import send
from cartnet.shop.orders.calls import FIND_ORDERS
from cartnet.shop.refunds.history import MOVED

if TYPE_CHECKING:
    from collections.abc import Iterable

    from cartnet.replication.client.interfaces import Client
    from cartnet.shop.orders.results import Order


def needs_check(order: Order, to: int) -> bool:
    """Return whether the shop has yet to link an order's payment to a number.

    A repeated move must succeed even if its target has been cancelled since.
    """
    matched = order.payment.matched_order if order.payment else None
    moves = [each.note for each in order.changes or () if each.what == MOVED]
    return to not in (order.number, matched) and str(to) not in moves


async def check_target(shards: Iterable[Client], number: int, deadline: float) -> None:
    """Refuse a number unless its order is placed and has a payment."""
    search = FIND_ORDERS(numbers=(number,))
    pages = await gather(
        send(shard.call, search, resend=True, deadline=deadline) for shard in shards
    )
    found = [order for page in pages for order in page.orders]
    if not found:
        raise ApiError(
            "conflict",
            f"There is no order {number}. Give the number of the paid copy.",
            {"field": "to", "reason": "target_unknown"},
        )
    if not any(order.status == "placed" and order.payment for order in found):
        raise ApiError(
            "conflict",
            f"Order {number} is unpaid or cancelled. Give the number of the paid copy.",
            {"field": "to", "reason": "target_unpaid"},
        )
