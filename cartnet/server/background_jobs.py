"""Background jobs: webhooks, mail and scheduled backups.

Apart from password reset mails, these run in one process at a time: the inventory's
leader.
"""

from __future__ import annotations

from functools import partial
from typing import TYPE_CHECKING, Any

from cartnet.shop.api.leader_tasks import Together

if TYPE_CHECKING:
    from collections.abc import Callable, Mapping

    from twisted.logger import Logger
    from twisted.python.failure import Failure

    from cartnet.base.environment import Seams
    from cartnet.config.configuration import Configuration
    from cartnet.ops.backups.schedule import Schedule
    from cartnet.replication.client.interfaces import Client
    from cartnet.replication.objects.store import Store
    from cartnet.shop.accounts.handlers import MailLink
    from cartnet.shop.api.leader_tasks import Leading
    from cartnet.shop.api.missing_shards import ShardCheck


def link_mail(
    configuration: Configuration, reactor: Any, seams: Seams, logger: Logger
) -> MailLink | None:
    """Return the sender of password reset mails, or None if it is not configured."""
    if configuration.mail is None or not configuration.mails_links:
        return None
    # Imported here because it is slow to import.
    from cartnet.shop.notifications.reset_mail import LinkMail

    return LinkMail(configuration.shop, configuration.mail, reactor, seams, logger)


def beside_inventory(
    configuration: Configuration,
    reactor: Any,
    seams: Seams,
    clients: Mapping[str, Client],
    store: Store,
    logger: Logger,
    broken: Callable[[Failure], None],
    *,
    schedule: Schedule | None,
    shard_check: ShardCheck | None = None,
) -> Leading | None:
    """Return the jobs that the inventory's leader runs, or None if there are none."""
    parts: list[Leading] = []
    telling = _deliveries(
        configuration, reactor, seams, clients, store, logger, broken, shard_check
    )
    if telling is not None:
        parts.append(telling)
    if schedule is not None:
        parts.append(schedule.leader_task())
    return Together(*parts) if parts else None


def _deliveries(
    configuration: Configuration,
    reactor: Any,
    seams: Seams,
    clients: Mapping[str, Client],
    store: Store,
    logger: Logger,
    broken: Callable[[Failure], None],
    shard_check: ShardCheck | None,
) -> Leading | None:
    """Return the job that delivers order events, or None if nobody subscribes.

    :param clients: a client for every group, by name.
    """
    if not configuration.webhooks and configuration.mail is None:
        return None
    # Imported here because they are slow to import.
    from cartnet.shop.notifications.delivery import Delivery
    from cartnet.shop.notifications.subscribers import Deliveries, receivers, warning
    from cartnet.shop.orders.feed import OrderFeed
    from cartnet.shop.orders.shard_ids import ShardIds

    topology, timeout = configuration.topology, configuration.timing.request_timeout
    shards = {shard.name: clients[shard.name] for shard in topology.shards}
    inventory, ids = clients[topology.inventory.name], ShardIds(shards, shard_check)
    feed = OrderFeed(inventory, ids, seams.clock, timeout)
    mail_feed = OrderFeed(inventory, ids, seams.clock, timeout, with_access_keys=True)
    found = receivers(configuration, reactor, seams, logger)
    begin = partial(
        Delivery,
        store=store,
        seams=seams,
        request_timeout=timeout,
        logger=logger,
        broken=broken,
        given_up=warning(configuration, reactor, seams, logger),
    )
    return Deliveries(found, feed, mail_feed, begin)
