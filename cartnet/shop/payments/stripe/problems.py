"""Remembers the mistakes in the ``[stripe]`` section that a process has run into."""

from typing import Final

from twisted.logger import Logger

# The permissions of a restricted key, worded for the owner.
READ_DISPUTES: Final = "read disputes"
READ_EVENTS: Final = "read events"
READ_PAYMENTS: Final = "read PaymentIntents"
READ_REFUNDS: Final = "read refunds"
READ_SESSIONS: Final = "read Checkout Sessions"
WRITE_REFUNDS: Final = "write refunds"
WRITE_SESSIONS: Final = "write Checkout Sessions"

_NEW_KEY: Final = (
    "Customers cannot pay by card, and refunds wait. Copy a valid key from Stripe's"
    " dashboard to [stripe] secret_key on every host, and restart."
)
EXPIRED_KEY: Final = f"Stripe's secret key has expired. {_NEW_KEY}"
INVALID_KEY: Final = f"Stripe does not accept the secret key. {_NEW_KEY}"

REJECTED_WEBHOOK: Final = (
    "The signature of the latest webhook request could not be verified, so payments and"
    " refunds may show up to ten minutes late. If Stripe's dashboard lists failed"
    " deliveries, copy the endpoint's signing secret to [stripe] webhook_secret on"
    " every host, check the hosts' clocks, and restart."
)


def missing_permission(permission: str) -> str:
    return (
        f"Stripe's secret key may not {permission}. Give the key that permission in"
        " Stripe's dashboard."
    )


def stops_sales(refusal: str) -> bool:
    """Return whether a refusal of the key keeps customers from paying by card."""
    unneeded = (READ_DISPUTES, READ_EVENTS, READ_PAYMENTS, READ_REFUNDS, WRITE_REFUNDS)
    return refusal not in map(missing_permission, unneeded)


class Problems:
    """The current Stripe configuration problems, worded for the shop's owner.

    A problem is logged when it begins. It lasts until a request of the kind that failed
    succeeds.
    """

    def __init__(self, logger: Logger) -> None:
        self._logger = logger
        self._by_subject: dict[str, str] = {}

    def report(self, subject: str, problem: str) -> None:
        if self._by_subject.get(subject) != problem:
            self._by_subject[subject] = problem
            self._logger.error("{problem}", problem=problem)

    def clear(self, subject: str) -> None:
        self._by_subject.pop(subject, None)

    def describe(self) -> tuple[str, ...]:
        return tuple(self._by_subject.values())
