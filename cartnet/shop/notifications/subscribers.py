"""Creates the configured subscribers to the order feed, and runs their deliveries."""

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
"""The timeout of the owner's alert. The subscriber cannot be resumed until it ends."""


def receivers(
    configuration: Configuration, reactor: Any, seams: Seams, logger: Logger
) -> list[Receiver | MailReceiver]:
    """Create the webhook and mail subscribers that the configuration lists."""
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
    """Return a function that mails the owner when a subscriber is suspended.

    It makes only one attempt, since the operator's page shows the suspension too.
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
    """Delivers to all subscribers, for as long as this replica leads the inventory."""

    def __init__(
        self,
        receivers: list[Receiver | MailReceiver],
        feed: OrderFeed,
        mail_feed: OrderFeed,
        begin: Callable[..., Delivery],
    ) -> None:
        """:param mail_feed: like ``feed``, but with the orders' private links.
        :param start_delivery: starts a delivery, given a subscriber and a feed as
            ``orders``.
        """
        self._receivers = receivers
        self._feed = feed
        self._mail_feed = mail_feed
        self._begin = begin
        self._deliveries: list[Delivery] = []

    def led(self) -> None:
        """Start a delivery for each subscriber."""
        assert not self._deliveries, "a leader is deposed before it leads again"
        for receiver in self._receivers:
            feed = self._mail_feed if isinstance(receiver, MailReceiver) else self._feed
            self._deliveries.append(self._begin(receiver, orders=feed))

    def deposed(self) -> None:
        """Stop all deliveries, leaving them to the next leader."""
        deliveries, self._deliveries = self._deliveries, []
        for delivery in deliveries:
            delivery.stop()
        self._feed.stop()
        self._mail_feed.stop()
