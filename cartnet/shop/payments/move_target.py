"""Checks that the target of ``move_payment`` can have the same payment.

The target may be on another shard than the cancelled order, so a balancer does this.
"""

from collections.abc import Iterable
from typing import NoReturn

from cartnet.base.errors import ApiError
from cartnet.base.timeouts import gather
from cartnet.replication.client.interfaces import Client
from cartnet.shop.api.sender import send
from cartnet.shop.orders.calls import FIND_ORDERS
from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.orders.links import link_of
from cartnet.shop.orders.results import Order
from cartnet.shop.refunds.history import MOVED


def needs_check(order: Order, to: int) -> bool:
    """Return whether a move to the order number ``to`` needs :func:`check_target`.

    It does not if ``to`` is the order's own number, or the one that its payment was
    matched to or moved to. A repeated move must succeed even if its target has been
    cancelled since.
    """
    matched = order.payment.matched_order if order.payment else None
    moved_to = [each.note for each in order.changes or () if each.what == MOVED]
    return to not in (order.number, matched) and str(to) not in moved_to


async def check_target(
    shards: Iterable[Client], order: Order, number: int, deadline: float
) -> None:
    """Refuse a number unless its order may have been paid with ``order``'s payment."""
    search = FIND_ORDERS(numbers=(number,))
    pages = await gather(
        send(shard.call, search, resend=True, deadline=deadline) for shard in shards
    )
    found = [target for page in pages for target in page.orders]
    if not found:
        _refuse("target_unknown", f"There is no order {number}.")
    paid = [
        target
        for target in found
        if target.is_placed and target.payment
        if order.counts_as_test() or not target.counts_as_test()
    ]
    if not paid:
        _refuse("target_unpaid", f"Order {number} is unpaid, cancelled or a test.")
    if not any(_is_related(order, target) for target in paid):
        _refuse("target_unrelated", f"Order {number} has another buyer and total.")


def _is_related(order: Order, target: Order) -> bool:
    """Return whether a target is an order's copy, or has its total or its buyer."""
    is_copy = (link := link_of(target)) is not None and link.original == order.id
    email = _email_of(order)
    has_same_email = email is not None and email == _email_of(target)
    has_same_buyer = has_same_email or order.user == target.user
    return is_copy or has_same_buyer or order.total == target.total


def _email_of(order: Order) -> str | None:
    email = order.contact.email if order.contact else None
    return fold_email(email) if email else None


def _refuse(reason: str, problem: str) -> NoReturn:
    message = f"{problem} Give the number of the paid copy."
    raise ApiError("conflict", message, {"field": "to", "reason": reason})
