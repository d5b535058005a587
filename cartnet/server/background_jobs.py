"""Creates the features' background jobs, and those for backups and alerts.

Except for password reset mails, the jobs run only in the process that leads the
inventory group. In a rehearsal, the jobs that only serve the outside do not start, and
the other jobs' mails are discarded.
"""

from collections.abc import Callable, Mapping
from typing import Any

from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment, OutsideAccess
from cartnet.config.configuration import Configuration
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.store import Store
from cartnet.server.alerts import make_alert_job
from cartnet.shop.accounts.handlers import MailLink
from cartnet.shop.api.leader_tasks import LeaderTask, TaskGroup
from cartnet.shop.assembly.features import FEATURES
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.mails.mail_logo import LogoCache
from cartnet.shop.notifications.mails.reset_mail import ResetMailer
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.orders.results import Order
from cartnet.shop.pictures.store import PictureStore
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.shards.clients import ShardClients
from cartnet.shop.shards.follower import ShardMap
from cartnet.supervisor.due_backups import DueBackupsJob
from cartnet.supervisor.health import ProcessHealth
from cartnet.web.woocommerce.webhooks import encode_order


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


class _AlertsOnDemand:
    """Runs the alert job only once there is a stored webhook that could fail."""

    def __init__(self, context: JobContext, health: ProcessHealth) -> None:
        self._context = context
        self._health = health
        self._job: LeaderTask | None = None
        context.on_webhook.append(self._start)

    def _start(self) -> None:
        if self._job is None:
            self._job = make_alert_job(self._context, self._health)
            self._job.on_elected()

    def on_elected(self) -> None:
        """Wait for the first webhook."""

    def on_step_down(self) -> None:
        job, self._job = self._job, None
        if job is not None:
            job.on_step_down()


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
    logos = LogoCache(pictures, environment, logger)
    mailer = Mailer(configuration.mail, reactor, environment, logos)
    return ResetMailer(settings, mailer, environment, logger)


async def _encode_for_app(context: JobContext, order: Order) -> bytes:
    return await encode_order(context, order)


def make_job_context(
    configuration: Configuration,
    settings: SettingsCache,
    pictures: PictureStore,
    reactor: Any,
    environment: Environment,
    clients: Mapping[str, Client],
    store: Store,
    logger: Logger,
    on_fatal_error: Callable[[Failure], None],
    shard_map: ShardMap | None = None,
) -> JobContext:
    """Return the objects that the jobs of one inventory replica share."""
    topology = configuration.topology
    return JobContext(
        configuration,
        settings,
        pictures,
        reactor,
        environment,
        environment.clock,
        configuration.timing.request_timeout,
        logger,
        on_fatal_error,
        store,
        clients[topology.inventory.name],
        ShardClients(topology, clients, shard_map),
        shard_map,
        _encode_for_app,
    )


def make_leader_jobs(context: JobContext, health: ProcessHealth | None) -> LeaderTask:
    """Return the jobs that the inventory's leader runs."""
    configuration = context.configuration
    jobs: list[LeaderTask] = []
    outside: list[LeaderTask] = []
    for feature in FEATURES:
        jobs += [job for make in feature.jobs if (job := make(context))]
        outside += [job for make in feature.outside_jobs if (job := make(context))]
    if health is not None:
        if backups := health.leader_tasks(context):
            outside += [*backups, DueBackupsJob(context, health)]
        if configuration.subscriber_names or configuration.alerts.ping:
            outside.append(make_alert_job(context, health))
        else:
            outside.append(_AlertsOnDemand(context, health))
    return TaskGroup(*jobs, _OutsideJobs(context.environment.outside, *outside))
