"""One order's way through two groups: what comes next, and what it came to.

A checkout is decided by one entry in the inventory's log, and so is a return. Each way
has two steps, and each step may be done again by anybody at any time: asking once more
brings the same answer, and finishing once more changes nothing.
"""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, TypeAlias, assert_never

from cartnet.shop.checkout.messages import finishing, returning, taking
from cartnet.shop.machines.commands import (
    Decision,
    ExpireOrder,
    FinishCheckout,
    FinishReturn,
    Lapsed,
    OutOfStock,
    PriceChanged,
    Taken,
)
from cartnet.shop.machines.inventory_commands import Take, TakeBack
from cartnet.shop.machines.results import (
    CheckoutBegun,
    Order,
    Refusal,
    ReturnBegun,
    out_of_stock,
    price_changed,
)

if TYPE_CHECKING:
    from cartnet.config.shop import Terms
    from cartnet.shop.machines.results import Answer


@dataclass(frozen=True)
class Superseded:
    """Another coordinator has finished the order, and its shard's log knows how."""


Outcome: TypeAlias = Order | Refusal | Superseded


class Checkout:
    """One pending order, on its way.

    :ivar decision: the inventory's, once it is known.
    :ivar outcome: what its caller is told, once the shard's log has it.
    """

    def __init__(self, begun: CheckoutBegun, terms: Terms | None = None) -> None:
        """:param terms: the shop's; None where the shard cannot take them yet."""
        self.begun = begun
        self._terms = terms
        self.decision: Decision | None = None
        self.outcome: Outcome | None = None

    def next(self, group_id: str, finished: int) -> Take | FinishCheckout | None:
        """Return the command that comes next: the inventory's, the shard's, or none.

        ``group_id`` is the shard's; all its orders up to ``finished`` are finished.
        """
        if self.outcome is not None:
            return None
        begun = self.begun
        if self.decision is not None:
            return finishing(begun, self.decision, self._terms)
        # An order that is found pending in a read that has been overtaken may be
        # finished by now, and counted in; it does not report itself, all the same.
        return taking(group_id, begun, min(finished, begun.index - 1), self._terms)

    def decided(self, decision: Decision) -> None:
        """The inventory has answered."""
        assert self.decision is None, "an order is decided once"
        self.decision = decision

    def finished(self, answer: Answer) -> None:
        """The shard's log has the decision, from this coordinator or from another."""
        assert self.decision is not None, "what is finished has been decided"
        assert self.outcome is None, "an order is finished once"
        if isinstance(answer, Order | Refusal):
            self.outcome = answer
        else:
            # It was not pending any more: a former proposal of this coordinator was
            # applied though its answer was lost, or another coordinator came first.
            # Both had the same decision, unless the inventory had forgotten it by now.
            self.outcome = outcome_of(self.decision)


class Return:
    """One cancelled order, whose lines go back into stock.

    :ivar outcome: the order as it is then.
    """

    def __init__(self, begun: ReturnBegun, *, found: bool = False) -> None:
        """:param found: by its time alone: it may be to be cancelled first."""
        self.begun = begun
        self.outcome: Outcome | None = None
        self._found = found
        self._returned = False

    def next(self) -> ExpireOrder | TakeBack | FinishReturn | None:
        """Return the command that comes next."""
        if self.outcome is not None:
            return None
        if self._found:
            return ExpireOrder(self.begun.order)
        if self._returned:
            return FinishReturn(self.begun.order)
        return returning(self.begun)

    def returned(self) -> None:
        """The inventory has the lines."""
        self._returned = True

    def finished(self, answer: Answer) -> None:
        """The shard's log has done its step."""
        if self._found and isinstance(answer, ReturnBegun):
            self._found = False
        else:
            self.outcome = answer if isinstance(answer, Order) else Superseded()


def outcome_of(decision: Decision) -> Outcome:
    """Say what a decision means for the caller of an order that is not there."""
    match decision:
        case OutOfStock():
            return out_of_stock(decision)
        case PriceChanged():
            return price_changed(decision)
        case Taken() | Lapsed():
            return Superseded()
        case _:
            assert_never(decision)
