"""Creates the configured subscribers to the order feed, and runs their deliveries."""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from cartnet.config.notifications import CUSTOMERS, OWNER
from cartnet.shop.notifications.mails.mail_texts import (
    customer_mail,
    owner_mail,
)
from cartnet.shop.notifications.sending.mail import Mailer, MailSubscriber
from cartnet.shop.notifications.webhook import WebhookSubscriber

if TYPE_CHECKING:
    from collections.abc import Callable

    from cartnet.base.environment import Environment
    from cartnet.config.configuration import Configuration
    from cartnet.shop.notifications.delivery import (
        FeedSubscriber,
        SubscriberDelivery,
    )
    from cartnet.shop.notifications.mails.mail_logo import LogoCache
    from cartnet.shop.orders.feed import OrderFeed
    from cartnet.shop.settings.cache import SettingsCache


def make_subscribers(
    configuration: Configuration,
    settings: SettingsCache,
    reactor: Any,
    environment: Environment,
    logos: LogoCache,
) -> list[FeedSubscriber | MailSubscriber]:
    subscribers: list[FeedSubscriber | MailSubscriber] = [
        WebhookSubscriber(webhook, reactor, environment.wall)
        for webhook in configuration.webhooks
    ]
    mail = configuration.mail
    if mail is not None:
        mailer = Mailer(mail, reactor, environment.clock, logos)
        compose = partial(customer_mail, settings)
        subscribers.append(
            MailSubscriber(
                CUSTOMERS,
                compose,
                mailer,
                settings.when_loaded,
                is_limited=True,
                client_max=mail.unpaid_per_client,
            )
        )
        if mail.owner is not None:
            compose = partial(owner_mail, settings, mail.owner)
            subscribers.append(
                MailSubscriber(OWNER, compose, mailer, settings.when_loaded)
            )
    return subscribers


class NotificationJob:
    """Delivers order events to subscribers while this replica leads the inventory."""

    def __init__(
        self,
        subscribers: list[FeedSubscriber | MailSubscriber],
        feed: OrderFeed,
        mail_feed: OrderFeed,
        start_delivery: Callable[..., SubscriberDelivery],
    ) -> None:
        """
        :param mail_feed: the order feed for mail subscribers. Unlike ``feed``, it
            includes the orders' private links.
        :param start_delivery: starts a delivery. It is called as
            ``start_delivery(subscriber, orders=feed)``.
        """
        self._subscribers = subscribers
        self._feed = feed
        self._mail_feed = mail_feed
        self._start_delivery = start_delivery
        self._deliveries: list[SubscriberDelivery] = []

    def on_elected(self) -> None:
        """Start delivering order events to each subscriber."""
        assert not self._deliveries, "a leader steps down before it is elected again"
        for subscriber in self._subscribers:
            feed = (
                self._mail_feed
                if isinstance(subscriber, MailSubscriber)
                else self._feed
            )
            self._deliveries.append(self._start_delivery(subscriber, orders=feed))

    def on_step_down(self) -> None:
        """Stop all deliveries, leaving them to the next leader."""
        deliveries, self._deliveries = self._deliveries, []
        for delivery in deliveries:
            delivery.stop()
        self._feed.stop()
        self._mail_feed.stop()
