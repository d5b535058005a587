"""The responses of the calls for unsubscribing."""

import msgspec

from cartnet.shop.orders.contacts import fold_email
from cartnet.shop.orders.results import Order


class Unsubscribe(msgspec.Struct, frozen=True):
    """The record that an email address has unsubscribed from marketing.

    :ivar email: The address, in lower case.
    :ivar at: The time at which it unsubscribed.
    :ivar last_number: The shop's last order number at that time. A consent in an order
        with a higher number is valid.
    """

    email: str
    at: int
    last_number: int

    def voids(self, order: Order) -> bool:
        """Return whether an order has this address, and was placed before."""
        email = order.contact.email if order.contact else None
        if not email or order.number is None:
            return False
        return fold_email(email) == self.email and order.number <= self.last_number


class Unsubscribes(msgspec.Struct, frozen=True):
    """A page of unsubscribed addresses.

    :ivar next: The value of ``after`` for the next page, or null on the last one.
    """

    unsubscribes: tuple[Unsubscribe, ...] = ()
    next: str | None = None


class FoundUnsubscribe(msgspec.Struct, frozen=True):
    """An address's record, or None if it has none."""

    unsubscribe: Unsubscribe | None


class SweepResult(msgspec.Struct, frozen=True):
    """The outcome of sweeping one shard.

    :ivar is_done: False if an order with consent is still being placed.
    """

    is_done: bool
