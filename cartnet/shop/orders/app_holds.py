"""Lets apps and other programs keep an order from being packed and shipped.

Each holder has a hold of its own. It outlasts the holder's key and the order's payment,
and ends when it is released, the holder ships the order, or the order is cancelled.
Releasing never affects the hold of a dispute, a refund or a test payment.
"""

from typing import Final

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.callers import names_of
from cartnet.shop.machines.stored_rejections import stored_rejection
from cartnet.shop.orders.commands import HoldOrder, ReleaseOrder
from cartnet.shop.orders.events import record
from cartnet.shop.orders.fulfilment import (
    APP_CHANGES_MAX,
    CANCELLED,
    CHANGED_TOO_OFTEN,
    is_limited_token,
)
from cartnet.shop.orders.results import HELD, RELEASED
from cartnet.shop.orders.tables import PREORDER_HOLDER, OrderRow

TOO_LATE: Final = stored_rejection(
    "conflict", "This order has been shipped, so it cannot be put on hold."
)


def hold(
    tables: Tables, now: int, order: OrderRow, command: HoldOrder
) -> CommandRejected | None:
    """Add a holder to an unshipped order, which may still be unpaid."""
    assert command.by is not None, "only staff can send this command"
    if order.stage == "cancelled":
        return CANCELLED
    if order.has_left:
        return TOO_LATE
    if command.caller in order.holders:
        return None
    if order.counted_changes >= APP_CHANGES_MAX:
        return CHANGED_TOO_OFTEN
    held = replace(order, held_by="\n".join(map(str, [*order.holders, command.caller])))
    record(tables, now, held, HELD, command.by)
    return None


def release(tables: Tables, now: int, order: OrderRow, command: ReleaseOrder) -> None:
    """Remove holders. The event's note names them, unless a holder removes itself.

    The limit on changes does not apply, or an order could stay on hold for ever. A
    pre-order's hold ends only if it is named, and a token must name any hold but its
    own.
    """
    holder, own = command.holder, command.caller
    ended = [each for each in order.holders if holder in (None, each.name, str(each))]
    if holder is None and is_limited_token(tables, command):
        # A hold from before release 0.9.0 has no kind.
        ended = [each for each in ended if each in (own, own._replace(kind=None))]
    elif holder is None:
        ended = [each for each in ended if not each.name.startswith(PREORDER_HOLDER)]
    elif holder == own.name and own in ended:
        ended = [own]  # Another holder may have the same name.
    if ended:
        note = None if ended == [own] else ", ".join(names_of(ended))
        record(tables, now, order.without_holders(ended), RELEASED, command.by, note)
