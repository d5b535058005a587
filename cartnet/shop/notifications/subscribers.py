"""Creates the configured subscribers to the order feed, and runs their deliveries."""

from functools import partial

from cartnet.config.notifications import CUSTOMERS, OWNER
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.delivery import FeedSubscriber, SubscriberDelivery
from cartnet.shop.notifications.mails.customer_mail import customer_mail
from cartnet.shop.notifications.mails.mail_logo import LogoCache
from cartnet.shop.notifications.mails.owner_mail import owner_mail
from cartnet.shop.notifications.sending.mail import Mailer, MailSubscriber
from cartnet.shop.notifications.webhook import WebhookSubscriber
from cartnet.shop.orders.feed import OrderFeed
from cartnet.shop.orders.shard_ids import ShardIds


def _make_subscribers(
    context: JobContext, logos: LogoCache
) -> list[FeedSubscriber | MailSubscriber]:
    configuration, settings = context.configuration, context.settings
    subscribers: list[FeedSubscriber | MailSubscriber] = [
        WebhookSubscriber(webhook, context.reactor, context.environment.wall)
        for webhook in configuration.webhooks
    ]
    mail = configuration.mail
    if mail is not None:
        mailer = Mailer(mail, context.reactor, context.environment, logos)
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

    def __init__(self, context: JobContext, logos: LogoCache) -> None:
        self._context = context
        self._subscribers = _make_subscribers(context, logos)
        ids, clock = ShardIds(context.shards, context.shard_map), context.clock
        make_feed = partial(OrderFeed, context.inventory, ids, clock, context.timeout)
        self._feed = make_feed()
        # Only mails may include the orders' private links.
        self._mail_feed = make_feed(with_access_keys=True)
        self._deliveries: list[SubscriberDelivery] = []

    def on_elected(self) -> None:
        """Start delivering order events to each subscriber."""
        assert not self._deliveries, "a leader steps down before it is elected again"
        for subscriber in self._subscribers:
            is_mail = isinstance(subscriber, MailSubscriber)
            feed = self._mail_feed if is_mail else self._feed
            self._deliveries.append(SubscriberDelivery(self._context, subscriber, feed))

    def on_step_down(self) -> None:
        """Stop all deliveries, leaving them to the next leader."""
        deliveries, self._deliveries = self._deliveries, []
        for delivery in deliveries:
            delivery.stop()
        self._feed.stop()
        self._mail_feed.stop()
