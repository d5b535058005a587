"""Assembles the alerts."""

from dataclasses import replace
from typing import Any

from twisted.logger import Logger

from cartnet.base.environment import Environment
from cartnet.config.configuration import Configuration
from cartnet.config.placement import ProcessPlan
from cartnet.shop.jobs.context import JobContext
from cartnet.shop.notifications.sending.mail import Mailer
from cartnet.shop.settings.cache import SettingsCache
from cartnet.supervisor.alerts.disk_watchdog import DiskWatchdog
from cartnet.supervisor.alerts.job import AlertJob
from cartnet.supervisor.alerts.mail import AlertMailer
from cartnet.supervisor.alerts.shop_url import ShopUrlCheck
from cartnet.supervisor.health import ProcessHealth
lazy from cartnet.shop.notifications.ping import Ping, UrlProbe


def make_alert_job(context: JobContext, health: ProcessHealth) -> AlertJob:
    """Return the job with which the inventory's leader mails problems, and pings."""
    configuration, environment = context.configuration, context.environment
    reactor, clock, timeout = context.reactor, context.clock, context.timeout
    store, logger = context.store, context.logger
    mailer = _make_mailer(configuration, context.settings, reactor, environment)
    send_mail = mailer.send if mailer else None
    ping = check_url = None
    if configuration.alerts.ping is not None:
        ping = Ping(configuration.alerts.ping, reactor, clock, logger).send
        if (url := configuration.shop.url) is not None:
            request = UrlProbe(url, reactor, clock).request
            check_url = ShopUrlCheck(url, request, store, clock, timeout, logger).run
    return AlertJob(
        health, store, send_mail, ping, environment, timeout, logger, check_url
    )


def make_disk_watchdog(
    plan: ProcessPlan, reactor: Any, health: ProcessHealth, logger: Logger
) -> DiskWatchdog | None:
    """Return a watchdog for one process of each host that may mail alerts."""
    configuration, topology = plan.configuration, plan.configuration.topology
    group = topology.balancers if configuration.engine else topology.inventory
    first = next((each for each in group.members if plan.is_local(each.address)), None)
    if plan.processes or first is None or first.name not in plan.replicas:
        return None
    mailer = make_watchdog_mailer(configuration, reactor, health.environment)
    if mailer is None:
        return None
    return DiskWatchdog(health, group.name, first.address, mailer.send, logger)


def make_watchdog_mailer(
    configuration: Configuration, reactor: Any, environment: Environment
) -> AlertMailer | None:
    """Return a mailer that works while the saved settings cannot be read."""
    settings = SettingsCache(configuration.shop)
    return _make_mailer(configuration, settings, reactor, environment)


def _make_mailer(
    configuration: Configuration,
    settings: SettingsCache,
    reactor: Any,
    environment: Environment,
) -> AlertMailer | None:
    mail = configuration.mail
    if mail is None or not (to := configuration.alerts.mail or mail.owner):
        return None
    mailer = Mailer(replace(mail, owner=to), reactor, environment)
    return AlertMailer(mailer, to, settings)
