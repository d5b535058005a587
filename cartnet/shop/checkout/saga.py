"""The checkout and restock sagas: an order's next step, and its outcome.

A checkout is decided by one entry in the inventory group's log, and so is a restock.
Each saga has two steps, and any coordinator may repeat either step at any time: the
inventory returns the same decision again, and finishing an order again changes nothing.
"""

from dataclasses import dataclass
from typing import assert_never

from cartnet.config.shop import Terms
from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.checkout.commands import (
    Allocated,
    AllocateStock,
    AlreadyFinished,
    Decision,
    FinishCheckout,
    FinishRestock,
    OutOfStock,
    PriceChanged,
    Restock,
)
from cartnet.shop.checkout.messages import (
    allocate_command,
    finish_command,
    restock_command,
)
from cartnet.shop.checkout.rejections import out_of_stock, price_changed
from cartnet.shop.checkout.results import CheckoutBegun, RestockBegun
from cartnet.shop.orders.commands import ExpireOrder
from cartnet.shop.orders.results import Order
from cartnet.shop.pricing.declines import Declined


@dataclass(frozen=True)
class Superseded:
    """The outcome when another coordinator finished the order first.

    The order's real outcome must then be read from the shard.
    """


type SagaOutcome = Order | CommandRejected | Superseded


class CheckoutSaga:
    """The saga of one pending order.

    :ivar decision: The inventory group's decision, once it is known.
    :ivar outcome: The result for the caller, once the shard has applied the decision.
    """

    def __init__(self, begun: CheckoutBegun, terms: Terms) -> None:
        """:param terms: The shop's shipping, tax and payment settings."""
        self.begun = begun
        self._terms = terms
        self.decision: Decision | None = None
        self.outcome: SagaOutcome | None = None

    def next(
        self, group_id: str, finished: int
    ) -> AllocateStock | FinishCheckout | None:
        """Return the next command for the inventory group or the shard; None when done.

        :param group_id: The shard's id.
        :param finished: All orders of the shard up to this log index are finished.
        """
        if self.outcome is not None:
            return None
        begun = self.begun
        if self.decision is not None:
            return finish_command(begun, self.decision, self._terms)
        # If an outdated read found this order pending, `finished` may already include
        # it. An order must never report itself as finished.
        return allocate_command(
            group_id, begun, min(finished, begun.index - 1), self._terms
        )

    def on_decision(self, decision: Decision) -> None:
        """Record the inventory group's decision."""
        assert self.decision is None, "an order is decided once"
        self.decision = decision

    def on_shard_result(self, result: CommandResult) -> None:
        """Record the shard's result. Another coordinator may have finished first."""
        assert self.decision is not None, "the decision comes before the shard's result"
        assert self.outcome is None, "an order is finished once"
        if isinstance(result, Order | CommandRejected):
            self.outcome = result
        else:
            # The order was no longer pending: an earlier proposal was applied although
            # its result was lost, or another coordinator was faster. Both had the same
            # decision, unless the inventory has forgotten it since.
            self.outcome = outcome_of(self.decision)


class RestockSaga:
    """The saga that puts the lines of a cancelled order or a refund back into stock.

    :ivar outcome: The order after the restock.
    """

    def __init__(self, begun: RestockBegun, *, from_scan: bool = False) -> None:
        """:param from_scan: Whether a periodic scan found that the order's hold on
        stock has expired. The order may then have to be cancelled first.
        """
        self.begun = begun
        self.outcome: SagaOutcome | None = None
        self._needs_expiry = from_scan and begun.refund is None
        self._is_restocked = False

    def next(self) -> ExpireOrder | Restock | FinishRestock | None:
        """Return the next command, or None when done."""
        if self.outcome is not None:
            return None
        if self._needs_expiry:
            return ExpireOrder(self.begun.order)
        if self._is_restocked:
            return FinishRestock(self.begun.order, self.begun.refund)
        return restock_command(self.begun)

    def on_restocked(self) -> None:
        """Record that the inventory group has restocked the lines."""
        self._is_restocked = True

    def on_shard_result(self, result: CommandResult) -> None:
        """Record the shard's result for the last command."""
        if self._needs_expiry and result == self.begun:
            self._needs_expiry = False
        else:
            self.outcome = result if isinstance(result, Order) else Superseded()


def outcome_of(decision: Decision) -> SagaOutcome:
    """Return a checkout's outcome, as far as the inventory's decision reveals it.

    If the inventory rejected the order, the outcome is that rejection. In any other
    case the result is :class:`Superseded`, and the outcome must be read from the shard.
    """
    match decision:
        case OutOfStock():
            return out_of_stock(decision)
        case PriceChanged():
            return price_changed(decision)
        case Declined():
            return decision.to_rejection()
        case Allocated() | AlreadyFinished():
            return Superseded()
        case _:
            assert_never(decision)
