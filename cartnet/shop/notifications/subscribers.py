"""Who gets the feed of orders, by the configuration; and what sends it to them."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any, Final

from twisted.internet.defer import Deferred
from twisted.internet.defer import TimeoutError as TimedOut

from cartnet.config.notifications import CUSTOMERS, OWNER
from cartnet.shop.notifications.errors import MailRejected, Undelivered, described
from cartnet.shop.notifications.mail import Mailer, MailReceiver
from cartnet.shop.notifications.mail_texts import given_up, to_owner, to_shopper
from cartnet.shop.notifications.webhook import WebhookReceiver

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.logger import Logger

    from cartnet.base.environment import Seams
    from cartnet.config.configuration import Configuration
    from cartnet.shop.notifications.delivery import Delivery, GivenUp, Receiver
    from cartnet.shop.orders.feed import OrderFeed

WARNING_SECONDS_MAX: Final = 60.0
"""A stopped receiver cannot be resumed while the owner is being told about it."""


def receivers(
    configuration: Configuration, reactor: Any, seams: Seams, logger: Logger
) -> list[Receiver | MailReceiver]:
    """Make all that the configuration names."""
    found: list[Receiver | MailReceiver] = [
        WebhookReceiver(webhook, reactor, seams.wall)
        for webhook in configuration.webhooks
    ]
    mail, shop = configuration.mail, configuration.shop
    if mail is not None:
        mailer = Mailer(mail, reactor, seams.clock)
        found.append(MailReceiver(CUSTOMERS, partial(to_shopper, shop), mailer))
        if mail.owner is not None:
            write = partial(to_owner, shop, mail.owner)
            found.append(MailReceiver(OWNER, write, mailer))
    return found


def warning(
    configuration: Configuration, reactor: Any, seams: Seams, logger: Logger
) -> GivenUp:
    """Return what writes to the owner of a receiver that is given up, and why.

    One try: the page of the programs has it as well.
    """
    mail, shop = configuration.mail, configuration.shop

    async def warn(receiver: str, why: str) -> None:
        if mail is None or mail.owner is None:
            return
        at = int(seams.wall())
        message = given_up(shop, mail.owner, receiver, why, at)
        sending = Mailer(mail, reactor, seams.clock).send(message, f"given-up.{at}")
        try:
            await Deferred.fromCoroutine(sending).addTimeout(
                WARNING_SECONDS_MAX, seams.clock
            )
        except (MailRejected, Undelivered, TimedOut) as error:
            logger.warn(
                "the owner is not told that {receiver} is given up: {why}",
                receiver=receiver,
                why=described(error),
            )

    return warn


class Deliveries:
    """Sends to all receivers, for as long as this replica leads the inventory."""

    def __init__(
        self,
        receivers: list[Receiver | MailReceiver],
        feed: OrderFeed,
        mail_feed: OrderFeed,
        begin: Callable[..., Delivery],
    ) -> None:
        """
        :param mail_feed: like ``feed``, but with the orders' private links.
        :param begin: takes a receiver and a feed as ``orders``, and begins delivery.
        """
        self._receivers = receivers
        self._feed = feed
        self._mail_feed = mail_feed
        self._begin = begin
        self._deliveries: list[Delivery] = []

    def led(self) -> None:
        """Begin."""
        assert not self._deliveries, "a leader is deposed before it leads again"
        for receiver in self._receivers:
            feed = self._mail_feed if isinstance(receiver, MailReceiver) else self._feed
            self._deliveries.append(self._begin(receiver, orders=feed))

    def deposed(self) -> None:
        """Leave it to the next leader."""
        deliveries, self._deliveries = self._deliveries, []
        for delivery in deliveries:
            delivery.stop()
        self._feed.stop()
        self._mail_feed.stop()
