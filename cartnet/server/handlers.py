"""Creates a group's call handlers, for both replicas and PostgreSQL."""

from collections.abc import Callable, Mapping
from typing import Any, assert_never

from twisted.logger import Logger
from twisted.python.failure import Failure

from cartnet.base.environment import Environment
from cartnet.config.configuration import Configuration
from cartnet.replication.client.interfaces import Client
from cartnet.replication.objects.store import Store
from cartnet.replication.replica.interfaces import RequestHandler
from cartnet.shop.accounts.handlers import MailLink
from cartnet.shop.accounts.password_file import PasswordFile
from cartnet.shop.accounts.passwords import Passwords
from cartnet.shop.api.leader_tasks import LeaderTask
from cartnet.shop.assembly.directory_handlers import (
    DirectoryHandlers,
    local_locator,
)
from cartnet.shop.assembly.inventory_handlers import InventoryHandlers
from cartnet.shop.assembly.router import Router
from cartnet.shop.assembly.shard_handlers import ShardHandlers
from cartnet.shop.catalogue.cache import CatalogueCache
from cartnet.shop.checkout.failures import CheckoutFailures
from cartnet.shop.notifications.sending.mail_check import MailChecker
from cartnet.shop.pictures.replica import PictureReplica
from cartnet.shop.search.schema import Index
from cartnet.shop.settings.cache import SettingsCache
from cartnet.shop.shards.follower import ShardMap


def make_handlers(
    store: Store,
    configuration: Configuration,
    reactor: Any,
    environment: Environment,
    clients: Mapping[str, Client],
    catalogue: CatalogueCache,
    settings: SettingsCache,
    passwords: Passwords,
    logger: Logger,
    on_fatal_error: Callable[[Failure], None],
    *,
    reset_mailer: MailLink | None = None,
    leader_jobs: LeaderTask | None = None,
    shard_map: ShardMap | None = None,
    search_index: Index | None = None,
    pictures: PictureReplica | None = None,
    checkout_failures: CheckoutFailures | None = None,
) -> RequestHandler:
    """Create the call handlers of the group that ``store`` belongs to.

    Each kind of group is assembled by a module that is imported only when it is needed,
    to keep the start of a single-replica process short.

    :param clients: a client for every group, by name.
    :param catalogue: the cache from which a balancer serves the catalogue.
    :param settings: this process's copy of the shop's settings.
    :param reset_mailer: sends a shard's password reset mails.
    :param leader_jobs: the jobs that the inventory runs while it is the leader.
    :param shard_map: this process's copy of the shard map; None on PostgreSQL.
    :param search_index: the storage of the inventory's search index.
    :param pictures: an inventory replica's copy of the pictures.
    :param checkout_failures: records the outcomes of the steps of purchases.
    """
    topology, timeout = configuration.topology, configuration.timing.request_timeout
    match store.group.kind:
        case "balancer":
            router = Router(
                topology,
                clients,
                catalogue,
                environment,
                timeout,
                logger,
                local_locator(store, environment.clock),
                settings,
                configuration.can_mail_links,
                shard_map,
                checkout_failures,
            )
            shards = [shard.name for shard in topology.shards]
            return DirectoryHandlers(
                store,
                router,
                shards,
                environment,
                timeout,
                logger,
                on_fatal_error,
                shard_map,
                clients,
            )
        case "shard":
            return ShardHandlers(
                store,
                environment,
                clients[topology.inventory.name],
                passwords,
                timeout,
                logger,
                on_fatal_error,
                settings,
                reset_mailer,
                shard_map,
            )
        case "inventory":
            return InventoryHandlers(
                store,
                environment,
                passwords,
                timeout,
                logger,
                on_fatal_error,
                operator_password=configuration.operator_password,
                first_password=PasswordFile(
                    configuration.operator_password_file, store.name
                ),
                leader_task=leader_jobs,
                receivers=configuration.subscriber_names,
                private_webhooks=configuration.private_webhooks,
                shop=configuration.shop,
                has_stripe=environment.stripe is not None,
                search_index=search_index,
                pictures=pictures,
                mail_checker=_make_mail_checker(
                    configuration, settings, reactor, environment
                ),
            )
        case other:
            assert_never(other)


def _make_mail_checker(
    configuration: Configuration,
    settings: SettingsCache,
    reactor: Any,
    environment: Environment,
) -> MailChecker | None:
    if configuration.mail is None:
        return None
    return MailChecker(configuration.mail, settings, reactor, environment)
