"""Builds the commands that pass between a shard and the inventory group.

Both storage engines (Raft replicas and PostgreSQL) use them.
"""

from typing import Any

import msgspec

from cartnet.config.shop import Terms
from cartnet.shop.checkout.commands import (
    AllocateStock,
    Decision,
    FinishCheckout,
    Restock,
)
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.swaps.commands import SwapStock


def allocate_command(
    group_id: str, begun: CheckoutBegun, finished: int, terms: Terms | None
) -> AllocateStock:
    """Build the command that asks the inventory group for a pending order's stock.

    :param group_id: The shard's id.
    :param finished: All orders of the shard up to this log index are finished.
    :param terms: The shop's shipping, tax and payment settings; None if the shard's
        format version predates them.
    """
    command = AllocateStock(
        group_id, begun.index, begun.lines, begun.expected_total, finished
    )
    if terms is None:
        return command
    return msgspec.structs.replace(
        command,
        numbered=True,
        shipping=terms.shipping,
        shipping_free_from=terms.shipping_free_from,
        tax=terms.tax,
        itemised=begun.itemised,
        choice=begun.choice,
        expected_delivery=begun.expected_delivery,
    )


def finish_command(
    begun: CheckoutBegun, decision: Decision, terms: Terms | None
) -> FinishCheckout:
    """Build the shard's command that applies the inventory's decision on an order."""
    payment_seconds = 0 if terms is None else terms.payment_seconds
    return FinishCheckout(begun.order, decision, payment_seconds)


def restock_command(begun: RestockBegun) -> Restock:
    """Build the command that asks the inventory group to restock an order's lines."""
    group_id = begun.order.rpartition("-")[0]
    return Restock(group_id, begun.index, begun.refund, begun.lines, begun.returns_code)


def call_arguments(command: AllocateStock | Restock | SwapStock) -> dict[str, Any]:
    """Return the arguments of the call that makes the inventory propose a command."""
    fields = msgspec.to_builtins(command).items()
    return {name: value for name, value in fields if name != "do" and value is not None}
