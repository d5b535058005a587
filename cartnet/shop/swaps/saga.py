"""The saga of a swap: its next step, and its outcome.

Any coordinator may repeat either step at any time: the inventory returns the same
decision again, and finishing a swap again only returns its outcome.
"""

from cartnet.replication.objects.commands import CommandRejected
from cartnet.replication.objects.machine import CommandResult
from cartnet.shop.checkout.saga import SagaOutcome, Superseded
from cartnet.shop.orders.results import Order
from cartnet.shop.swaps.commands import FinishSwap, SwapBegun, SwapDecision, SwapStock
from cartnet.shop.swaps.messages import finish_command, stock_command


class SwapSaga:
    """The saga of one pending swap.

    :ivar decision: The inventory group's decision, once it is known.
    :ivar outcome: The result for the caller, once the shard has applied the decision.
    """

    def __init__(self, begun: SwapBegun) -> None:
        self.begun = begun
        self.decision: SwapDecision | None = None
        self.outcome: SagaOutcome | None = None

    def next(self) -> SwapStock | FinishSwap:
        """Return the next command for the inventory group or the shard."""
        if self.decision is None:
            return stock_command(self.begun)
        return finish_command(self.begun, self.decision)

    def on_shard_result(self, result: CommandResult) -> None:
        """Record the shard's result. Another coordinator may have finished first."""
        if isinstance(result, Order | CommandRejected):
            self.outcome = result
        else:
            self.outcome = Superseded()
