"""Background jobs: invoices, withdrawals, notifications, payments, backups, alerts.

Except for password reset mails, the jobs run only in the process that leads the
inventory group. In a rehearsal, the jobs that only serve the outside do not start, and
the other jobs' mails are discarded.
"""

from __future__ import annotations

from dataclasses import replace
from functools import partial
from typing import TYPE_CHECKING, Any

from cartnet.shop.api.leader_tasks import TaskGroup
from cartnet.shop.books.job import BooksJob
from cartnet.shop.documents.pdf.renderer import PdfRenderer
from cartnet.shop.notifications.document_job import DocumentMailJob
from cartnet.shop.notifications.mails.mail_logo import LogoCache
from cartnet.shop.notifications.notice_job import NoticeJob, Owner
from cartnet.shop.orders.shard_ids import ShardIds
from cartnet.shop.restores.job import ReviewJob
from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.withdrawals.job import WithdrawalsJob

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Environment, OutsideAccess
    from cartnet.config.configuration import Configuration
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.store import Store
    from cartnet.shop.accounts.handlers import MailLink
    from cartnet.shop.api.leader_tasks import LeaderTask
    from cartnet.shop.notifications.mails.mail_layout import MailMessage
    from cartnet.shop.payments.stripe.job import StripeJob
    from cartnet.shop.pictures.store import PictureStore
    from cartnet.shop.settings.cache import SettingsCache
    from cartnet.shop.shards.follower import ShardMap
    from cartnet.shop.withdrawals.job import SendMail
    from cartnet.supervisor.health import ProcessHealth


class _OutsideJobs:
    """Leader tasks that start only if the process may reach the outside."""

    def __init__(self, outside: OutsideAccess, *tasks: LeaderTask) -> None:
        self._outside = outside
        self._tasks = TaskGroup(*tasks)

    def on_elected(self) -> None:
        if self._outside.is_open:
            self._tasks.on_elected()

    def on_step_down(self) -> None:
        self._tasks.on_step_down()


def make_reset_mailer(
    configuration: Configuration,
    settings: SettingsCache,
    pictures: PictureStore,
    reactor: Any,
    environment: Environment,
    logger: Logger,
) -> MailLink | None:
    """Return a callable that mails password reset links, or None if not configured."""
    if configuration.mail is None or not configuration.can_mail_links:
        return None
    # Imported here because they are slow to import.
    from cartnet.shop.notifications.mails.reset_mail import ResetMailer
    from cartnet.shop.notifications.sending.mail import Mailer

    logos = LogoCache(pictures, environment, logger)
    mailer = Mailer(configuration.mail, reactor, environment.clock, logos)
    return ResetMailer(settings, mailer, environment, logger)


def make_leader_jobs(
    configuration: Configuration,
    settings: SettingsCache,
    pictures: PictureStore,
    reactor: Any,
    environment: Environment,
    clients: Mapping[str, Client],
    store: Store,
    logger: Logger,
    on_fatal_error: Callable[[Failure], None],
    *,
    health: ProcessHealth | None,
    shard_map: ShardMap | None = None,
) -> LeaderTask:
    """Return the jobs that the inventory's leader runs."""
    topology, timeout = configuration.topology, configuration.timing.request_timeout
    inventory = clients[topology.inventory.name]
    shards = ShardClients(topology, clients, shard_map)
    clock, ids = environment.clock, ShardIds(shards, shard_map)
    send_mail = _make_mail_sender(configuration, pictures, reactor, environment, logger)
    owner = configuration.mail.owner if configuration.mail else None
    files = configuration.fonts, configuration.shop.translations
    find_logo = partial(LogoCache(pictures, environment, logger).for_document, settings)
    pdfs = partial(PdfRenderer, environment, logger, *files, find_logo)
    jobs: list[LeaderTask] = [
        BooksJob(store, inventory, shards, settings, clock, timeout, logger),
        DocumentMailJob(store, ids, settings, send_mail, pdfs, clock, timeout, logger),
        WithdrawalsJob(
            shards, settings, send_mail, owner, clock, timeout, logger, store
        ),
    ]
    notifications = _make_notification_job(
        configuration,
        settings,
        pictures,
        reactor,
        environment,
        clients,
        store,
        logger,
        on_fatal_error,
        shard_map,
    )
    senders = [] if notifications is None else [notifications]
    review = ReviewJob(store, shards, clock, timeout, logger)
    jobs.append(review)
    recipient = _find_owner(configuration, reactor, environment)
    senders.append(NoticeJob(store, settings, recipient, clock, timeout, logger))
    if environment.stripe is not None:
        cards = _make_stripe_job(configuration, environment, clients, logger, shard_map)
        review.on_loss = cards.read_again
        senders.append(cards)
    if health is not None:
        senders += health.leader_tasks()
        if configuration.subscriber_names or configuration.alerts.ping:
            from cartnet.server.alerts import make_alert_job

            senders.append(
                make_alert_job(
                    configuration, settings, reactor, environment, store, health, logger
                )
            )
    return TaskGroup(*jobs, _OutsideJobs(environment.outside, *senders))


def _find_owner(
    configuration: Configuration, reactor: Any, environment: Environment
) -> Owner | None:
    """Return the recipient of notices. Staff cannot change it, as it is no setting."""
    mail = configuration.mail
    if mail is None or not (to := mail.owner or configuration.alerts.mail):
        return None
    # Imported here because it is slow to import.
    from cartnet.shop.notifications.sending.mail import Mailer

    return Owner(to, Mailer(replace(mail, owner=to), reactor, environment.clock).send)


def _make_mail_sender(
    configuration: Configuration,
    pictures: PictureStore,
    reactor: Any,
    environment: Environment,
    logger: Logger,
) -> SendMail | None:
    if configuration.mail is None:
        return None
    # Imported here because it is slow to import.
    from cartnet.shop.notifications.sending.mail import Mailer

    logos = LogoCache(pictures, environment, logger)
    mailer = Mailer(configuration.mail, reactor, environment.clock, logos)

    async def send(message: MailMessage, message_id: str) -> None:
        if environment.outside.is_open:
            await mailer.send(message, message_id)

    return send


def _make_stripe_job(
    configuration: Configuration,
    environment: Environment,
    clients: Mapping[str, Client],
    logger: Logger,
    shard_map: ShardMap | None,
) -> StripeJob:
    from cartnet.shop.payments.records import PaymentRecords
    from cartnet.shop.payments.stripe.job import StripeJob
    from cartnet.shop.payments.stripe.service import make_stripe_service

    topology = configuration.topology
    shards = ShardClients(topology, clients, shard_map)
    records = PaymentRecords(
        clients[topology.inventory.name],
        ShardIds(shards, shard_map),
        environment.clock,
        configuration.timing.request_timeout,
    )
    service = make_stripe_service(environment, records, configuration.shop.url, logger)
    assert service is not None, "a shop that uses Stripe has a URL"
    return StripeJob(service, records, shards, environment, logger)


def _make_notification_job(
    configuration: Configuration,
    settings: SettingsCache,
    pictures: PictureStore,
    reactor: Any,
    environment: Environment,
    clients: Mapping[str, Client],
    store: Store,
    logger: Logger,
    on_fatal_error: Callable[[Failure], None],
    shard_map: ShardMap | None,
) -> LeaderTask | None:
    """Return the job that delivers order events, or None if nobody subscribes.

    :param clients: a client for every group, by name.
    """
    if not configuration.webhooks and configuration.mail is None:
        return None
    # Imported here because they are slow to import.
    from cartnet.shop.notifications.delivery import SubscriberDelivery
    from cartnet.shop.notifications.subscribers import (
        NotificationJob,
        make_subscribers,
    )
    from cartnet.shop.orders.feed import OrderFeed

    topology, timeout = configuration.topology, configuration.timing.request_timeout
    shards = ShardClients(topology, clients, shard_map)
    inventory, ids = clients[topology.inventory.name], ShardIds(shards, shard_map)
    feed = OrderFeed(inventory, ids, environment.clock, timeout)
    mail_feed = OrderFeed(
        inventory, ids, environment.clock, timeout, with_access_keys=True
    )
    logos = LogoCache(pictures, environment, logger)
    subscribers = make_subscribers(configuration, settings, reactor, environment, logos)
    make_delivery = partial(
        SubscriberDelivery,
        store=store,
        environment=environment,
        request_timeout=timeout,
        logger=logger,
        on_fatal_error=on_fatal_error,
    )
    return NotificationJob(subscribers, feed, mail_feed, make_delivery)
