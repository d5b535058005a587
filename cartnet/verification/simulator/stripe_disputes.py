"""The customers' banks, which dispute the payments of the simulated Stripe account."""

from collections import defaultdict
from collections.abc import Callable
from functools import partial
from typing import Final, Literal

from msgspec.structs import replace

from cartnet.base.stripe_api import DisputeEvent, StripeDispute, StripeRefusedError
from cartnet.verification.simulator.world import World
from cartnet.verification.workload.findings import Tally

INQUIRY_PROBABILITY: Final = 0.15
"""The probability that a bank opens an inquiry as soon as a payment is made."""

CHARGEBACK_PROBABILITY: Final = 0.2
"""The probability of a chargeback after a payment, and again just before a refund."""

ESCALATION_PROBABILITY: Final = 0.5
"""The probability that an inquiry becomes a chargeback just after a refund begins."""

ESCALATION_SECONDS: Final = 0.5
"""The longest time until it does. The refund may or may not have ended by then."""

DISPUTE_SECONDS: Final = 3.0
"""The longest time before a bank takes its next step."""

_RESULTS: Final[tuple[Literal["won", "lost"] | None, ...]] = ("won", "lost", None)


class SimulatedDisputes:
    """Opens disputes, and wins them, loses them or leaves them open.

    :ivar by_payment: each payment's disputes by id, oldest first.
    :ivar refunded_in_inquiry: the payments that were refunded during an inquiry. Stripe
        allows any such refund, but the shop should send only a full one.
    :param announce: sends an event to the shop.
    :param later: calls a function after some seconds.
    :param stop_refunds: fails a payment's pending refunds.
    """

    def __init__(
        self,
        world: World,
        tally: Tally,
        announce: Callable[[DisputeEvent], None],
        later: Callable[[Callable[[], object], float], None],
        stop_refunds: Callable[[str], None],
    ) -> None:
        self.by_payment: dict[str, dict[str, StripeDispute]] = defaultdict(dict)
        self.refunded_in_inquiry: set[str] = set()
        self._random = world.random("disputes")
        self._tally = tally
        self._announce = announce
        self._later = later
        self._stop_refunds = stop_refunds

    def of(self, payment: str) -> list[StripeDispute]:
        return [*self.by_payment[payment].values()]

    def on_payment(self, payment: str, total: int) -> None:
        if self._random.random() < INQUIRY_PROBABILITY:
            self.inquire(payment, total)
        elif self._random.random() < CHARGEBACK_PROBABILITY:
            self._after_a_while(partial(self.open, payment, total))

    def on_refund(self, payment: str, total: int) -> bool:
        """Sometimes start a chargeback as a refund arrives, before the shop can know.

        :return: whether an inquiry is about to become a chargeback.
        :raises StripeRefusedError: a chargeback prevents the refund.
        """
        if self._random.random() < CHARGEBACK_PROBABILITY:
            self.open(payment, total)
        standing = [each for each in self.of(payment) if each.status != "won"]
        if not all(each.is_refundable for each in standing):
            raise StripeRefusedError("It has been charged back.", "charge_disputed")
        if not standing:
            return False
        self.refunded_in_inquiry.add(payment)
        if will_escalate := self._random.random() < ESCALATION_PROBABILITY:
            seconds = self._random.uniform(0, ESCALATION_SECONDS)
            self._later(partial(self._escalate, payment, standing[0].id), seconds)
        return will_escalate

    def inquire(self, payment: str, total: int) -> None:
        """Open an inquiry into a payment that staff have not begun to refund."""
        self.open(payment, total, is_inquiry=True)

    def open(self, payment: str, total: int, *, is_inquiry: bool = False) -> None:
        """Open a dispute of all or a part of a payment."""
        name = f"du_{payment}_{len(self.of(payment))}"
        amount = self._random.choice((total, total, total // 3))
        dispute = StripeDispute(name, amount, "open", "fraudulent")
        self._set(
            payment, replace(dispute, is_inquiry=is_inquiry, is_refundable=is_inquiry)
        )
        if result := self._random.choice(_RESULTS):
            self._after_a_while(partial(self._end, payment, name, result))

    def _escalate(self, payment: str, name: str) -> None:
        dispute = self.by_payment[payment][name]
        if dispute.status == "open" and dispute.is_inquiry:
            self._set(payment, replace(dispute, is_inquiry=False, is_refundable=False))
            self._stop_refunds(payment)

    def _end(self, payment: str, name: str, result: Literal["won", "lost"]) -> None:
        if result == "lost":
            self._escalate(payment, name)
        self._set(payment, replace(self.by_payment[payment][name], status=result))

    def _set(self, payment: str, dispute: StripeDispute) -> None:
        self.by_payment[payment][dispute.id] = dispute
        self._tally.faults[f"Stripe dispute {dispute.status}"] += 1
        self._announce(DisputeEvent(payment))

    def _after_a_while(self, action: Callable[[], object]) -> None:
        self._later(action, self._random.uniform(0, DISPUTE_SECONDS))
