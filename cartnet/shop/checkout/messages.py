"""What two groups tell each other about an order, whoever passes it on."""

from __future__ import annotations

from typing import TYPE_CHECKING

import msgspec

from cartnet.shop.machines.commands import Decision, FinishCheckout
from cartnet.shop.machines.inventory_commands import Take, TakeBack

if TYPE_CHECKING:
    from cartnet.config.shop import Terms
    from cartnet.shop.machines.results import CheckoutBegun, ReturnBegun


def taking(
    group_id: str, begun: CheckoutBegun, finished: int, terms: Terms | None
) -> Take:
    """Return what the inventory is asked for a pending order.

    :param group_id: the shard's, all of whose orders up to ``finished`` are finished.
    :param terms: the shop's; None where the shard cannot take them yet.
    """
    take = Take(group_id, begun.index, begun.lines, begun.expected_total, finished)
    if terms is None:
        return take
    return msgspec.structs.replace(
        take,
        numbered=True,
        shipping=terms.shipping,
        shipping_free_from=terms.shipping_free_from,
        tax=terms.tax,
    )


def finishing(
    begun: CheckoutBegun, decision: Decision, terms: Terms | None
) -> FinishCheckout:
    """Return what the shard is told of the inventory's decision."""
    payment_seconds = 0 if terms is None else terms.payment_seconds
    return FinishCheckout(begun.order, decision, payment_seconds)


def returning(begun: ReturnBegun) -> TakeBack:
    """Return what the inventory is asked for a cancelled order."""
    return TakeBack(begun.order.rpartition("-")[0], begun.index)
