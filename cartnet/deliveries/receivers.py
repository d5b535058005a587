"""Who gets the feed of orders, by the configuration; and what sends it to them."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from twisted.mail.smtp import SMTPClientError

from cartnet.deliveries.delivery import Delivery, Undelivered, described
from cartnet.deliveries.mail import MailReceiver
from cartnet.deliveries.messages import given_up, to_owner, to_shopper
from cartnet.deliveries.webhook import WebhookReceiver
from cartnet.topology.receivers import CUSTOMERS, OWNER

if TYPE_CHECKING:
    from collections.abc import Callable

    from twisted.logger import Logger

    from cartnet.calls.order_feed import OrderFeed
    from cartnet.deliveries.delivery import GivenUp, Receiver
    from cartnet.seams import Seams
    from cartnet.topology.configuration import Configuration


def receivers(
    configuration: Configuration, reactor: Any, seams: Seams, logger: Logger
) -> list[Receiver]:
    """Make all that the configuration names."""
    found: list[Receiver] = [
        WebhookReceiver(webhook, reactor, seams.wall)
        for webhook in configuration.webhooks
    ]
    mail, shop = configuration.mail, configuration.shop
    if mail is not None:
        write = partial(to_shopper, shop)
        found.append(MailReceiver(CUSTOMERS, write, mail, reactor, seams.clock, logger))
        if mail.owner is not None:
            write = partial(to_owner, shop, mail.owner)
            found.append(MailReceiver(OWNER, write, mail, reactor, seams.clock, logger))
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
        sender = MailReceiver(OWNER, lambda _: None, mail, reactor, seams.clock, logger)
        try:
            await sender.post(message, f"given-up.{at}")
        except (SMTPClientError, UnicodeError, Undelivered) as error:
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
        receivers: list[Receiver],
        orders: OrderFeed,
        begin: Callable[[Receiver], Delivery],
    ) -> None:
        """:param begin: begins a receiver's delivery out of ``orders``."""
        self._receivers = receivers
        self._orders = orders
        self._begin = begin
        self._deliveries: list[Delivery] = []

    def led(self) -> None:
        """Begin."""
        assert not self._deliveries, "a leader is deposed before it leads again"
        self._deliveries = [self._begin(receiver) for receiver in self._receivers]

    def deposed(self) -> None:
        """Leave it to the next leader."""
        deliveries, self._deliveries = self._deliveries, []
        for delivery in deliveries:
            delivery.stop()
        self._orders.stop()
