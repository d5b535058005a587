"""Closes a cancelled order's refund, because its payment now pays for another order."""

from __future__ import annotations

from typing import TYPE_CHECKING

from msgspec.structs import replace

from cartnet.replication.objects.commands import CommandRejected
from cartnet.shop.orders.events import changes, record
from cartnet.shop.orders.tables import OrderRow, PaymentRow
from cartnet.shop.refunds.history import MOVED
from cartnet.shop.refunds.rules import STRIPE

if TYPE_CHECKING:
    from cartnet.replication.objects.tables import Tables
    from cartnet.shop.refunds.commands import MovePayment


def move(
    tables: Tables, now: int, order: OrderRow, command: MovePayment
) -> CommandRejected | None:
    """Record the move once. The other order, perhaps on another shard, is not read."""
    number, payment = str(command.to), tables.get(PaymentRow, order.log_index)
    if any((c.what, c.note) == (MOVED, number) for c in changes(tables, order, None)):
        return None
    if payment is not None and payment.provider == STRIPE:
        problem = "A payment through Stripe cannot be moved. Refund it instead."
    elif payment is None or not payment.due or order.refunds:
        problem = (
            "Only a cancelled order's payment can be moved, while all of it is due."
        )
    elif command.to == order.number:
        problem = "That is this order's own number. Give the number of its copy."
    else:
        tables.put(replace(payment, due=0))
        record(tables, now, order, MOVED, command.by, number)
        return None
    return CommandRejected("conflict", problem)
