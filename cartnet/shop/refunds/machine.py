"""The part of a shard's state machine that updates refunds and disputes."""

from typing import Final

from cartnet.replication.objects.machine import CommandResult
from cartnet.replication.objects.tables import Tables
from cartnet.shop.machines.machine import Part
from cartnet.shop.machines.results import NoResult
from cartnet.shop.orders import invoicing
from cartnet.shop.orders import rules as orders
from cartnet.shop.orders.fulfilment import SWAPPING
from cartnet.shop.refunds import dispute_reports, shipping_hold, stripe_reports
from cartnet.shop.refunds.commands import (
    UpdateDispute,
    UpdateRefund,
    UpdateShippingHold,
)
from cartnet.shop.refunds.tables import DisputeRow, RefundRow


def _update(
    tables: Tables, index: int, now: int, command: UpdateRefund
) -> CommandResult | None:
    order = orders.by_id(tables, command.order)
    if order is None:
        return None
    if order.pending_swap is not None:
        return SWAPPING
    stripe_reports.apply(tables, index, now, order, command)
    changed = orders.reload(tables, order)
    result: CommandResult
    if changed.return_plan == order.return_plan:
        result = orders.to_response(tables, changed)
    else:  # The refund has cancelled the order, whose goods now go back into stock.
        result = orders.response_or_saga(tables, changed)
    return invoicing.write_due(tables, index, now, order, result)


def _update_hold(
    tables: Tables, index: int, now: int, command: UpdateShippingHold
) -> CommandResult | None:
    order = orders.by_id(tables, command.order)
    if order is None:
        return None
    if order.pending_swap is not None:
        return SWAPPING
    shipping_hold.update(tables, now, order, is_refunding=command.is_refunding)
    return None


def _update_dispute(
    tables: Tables, index: int, now: int, command: UpdateDispute
) -> CommandResult | None:
    order = orders.by_id(tables, command.order)
    if order is None:
        return None
    if order.pending_swap is not None:
        return SWAPPING
    dispute_reports.apply(tables, index, now, order, command)
    return invoicing.write_due(tables, index, now, order, NoResult())


# The package ``orders`` applies RefundOrder, like staff's other changes to an order.
SHARD: Final = Part((RefundRow, DisputeRow), (_update, _update_hold, _update_dispute))
