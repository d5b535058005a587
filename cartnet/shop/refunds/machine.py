"""The part of a shard's state machine that updates refunds and disputes."""

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.order_rule import SWAP, order_rule
from cartnet.shop.orders.tables import OrderRow
from cartnet.shop.refunds import dispute_reports, shipping_hold, stripe_reports
from cartnet.shop.refunds.commands import (
    UpdateDispute,
    UpdateRefund,
    UpdateShippingHold,
)
from cartnet.shop.refunds.tables import DisputeRow, RefundRow


@order_rule(waits_for=SWAP, keyed=False, writes_documents=True, if_missing=None)
def _update(
    tables: Tables, index: int, now: int, order: OrderRow, command: UpdateRefund
) -> CommandResult:
    stripe_reports.apply(tables, index, now, order, command)
    changed = orders.reload(tables, order)
    if changed.return_plan == order.return_plan:
        return orders.to_response(tables, changed)
    # The refund has cancelled the order, whose goods now go back into stock.
    return orders.response_or_saga(tables, changed)


@order_rule(waits_for=SWAP, keyed=False, writes_documents=False, if_missing=None)
def _update_hold(
    tables: Tables, index: int, now: int, order: OrderRow, command: UpdateShippingHold
) -> None:
    shipping_hold.update(tables, now, order, is_refunding=command.is_refunding)


@order_rule(waits_for=SWAP, keyed=False, writes_documents=True, if_missing=None)
def _update_dispute(
    tables: Tables, index: int, now: int, order: OrderRow, command: UpdateDispute
) -> None:
    dispute_reports.apply(tables, index, now, order, command)


# The package ``orders`` applies RefundOrder, like staff's other changes to an order.
SHARD: Final = Part((RefundRow, DisputeRow), (_update, _update_hold, _update_dispute))
